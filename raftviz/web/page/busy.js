// Says that Python is at work when it is slow to answer the reader. Python cannot say so itself,
// because it draws nothing during a long call, such as an import or the first search.
const DELAY = 300; // the milliseconds without a frame after which the sign appears

export class BusySign {
  #sign;
  #label;
  #timer;
  #awaited = 0; // the number of the latest input
  #isWaiting = false;

  constructor(sign) {
    this.#sign = sign;
  }

  // Note an input for Python, and return its number.
  expect(label = "Working …") {
    this.#label = label;
    if (this.#sign.textContent) this.#show();
    if (!this.#isWaiting) this.#startTimer();
    this.#isWaiting = true;
    return ++this.#awaited;
  }

  // Python has drawn a frame, but may not have come to the input yet.
  noteFrame() {
    if (!this.#isWaiting) return;
    this.#hide();
    this.#startTimer();
  }

  // Python has done all that the inputs up to this number require. By default, that is all of them.
  finish(input = this.#awaited) {
    if (input !== this.#awaited) return;
    this.#isWaiting = false;
    this.#hide();
  }

  #startTimer() {
    this.#timer = setTimeout(() => this.#show(), DELAY);
  }

  #show() {
    const front = document.querySelector("dialog[open]") ?? document.body; // A dialog covers all else.
    front.append(this.#sign);
    this.#sign.textContent = this.#label;
  }

  #hide() {
    clearTimeout(this.#timer);
    this.#sign.textContent = "";
  }
}
