// Shows a lesson's sheet as HTML, for the web explorer and for the guests' page.
//
// raftviz.presenter.sheet_json describes the input. Its text is untrusted: it only ever becomes
// text nodes, inside elements from a fixed list, and the address of a link to a web page.
class SheetView {
  static #TAGS = new Set("p em strong s code pre ul ol li blockquote h3 br hr table thead tbody tr th td".split(" "));
  static #VERDICTS = { right: "✓", wrong: "×" };
  static #RIGHT_TO_LEFT = new Set("Adlm Arab Hebr Mand Nkoo Rohg Syrc Thaa".split(" ")); // scripts
  static #MARGIN = 4; // CSS pixels above a block that has been scrolled to

  #root;
  #choose;
  #shown;
  #step;
  #blocks = new Set();

  // "choose" takes the letter of an answer. Without it, a poll shows the choices until their verdict.
  constructor(root, choose) {
    [this.#root, this.#choose] = [root, choose];
    root.classList.add("sheet");
  }

  // Give a lesson's language to elements with its text. In a language that runs from right to left,
  // an element without a letter of its script has one of raftviz's own sentences, which are English.
  static setLanguage(elements, language) {
    const letters = SheetView.#rightToLeftLetters(language);
    for (const element of elements) {
      const isRightToLeft = Boolean(letters?.test(element.textContent));
      element.lang = language && (isRightToLeft || !letters) ? language : "en";
      element.dir = isRightToLeft ? "rtl" : "ltr";
    }
  }

  static #rightToLeftLetters(language) {
    try {
      const { script } = new Intl.Locale(language).maximize();
      return SheetView.#RIGHT_TO_LEFT.has(script) ? new RegExp(`\\p{Script=${script}}`, "u") : null;
    } catch {
      return null; // The lesson states no language, or one that the browser rejects.
    }
  }

  // Show a sheet, and scroll to what the reader should read next.
  // With "keepsPinned", the step's narrative and question stay at the top, and nothing is folded above them.
  // Beside a poll, it means that the vote is open, and so the poll shows the question.
  show(whole, keepsPinned = false) {
    const sheet = keepsPinned ? SheetView.#pinnedFirst(whole) : whole;
    const json = JSON.stringify(sheet);
    if (json === this.#shown) return; // Replacing the elements would clear the reader's selection.
    this.#shown = json;
    const { title, step, steps, folded, premise, prompt, isClosed } = sheet;
    const isOpen = ({ kind, mark }) => kind === "choice" && (mark === "open" || mark === "guessed");
    const isAsking = prompt.some(isOpen);
    const isInPoll = (block) => block.kind === "question" ? keepsPinned : isOpen(block) || (isAsking && prompt.includes(block));
    const blocks = [...premise, ...prompt].filter((block) => this.#choose || !isInPoll(block));
    const elements = blocks.map((block) => this.#block(block, isAsking && isOpen(block) && !isClosed));
    const startsWithNarrative = keepsPinned && sheet.pinned[0]?.kind === "text";
    if (startsWithNarrative && sheet.isNarrativePast) elements[0].classList.add("past");
    const heading = SheetView.#element("h2", [title]);
    if (step) heading.append(Object.assign(SheetView.#element("small", [`${step} of ${steps}`]), { lang: "en", dir: "ltr" }));
    const earlier = SheetView.#element("details", []);
    earlier.append(SheetView.#element("summary", ["Earlier in this step"]), ...folded.map((block) => this.#block(block, false)));
    earlier.hidden = !folded.length;
    earlier.open = this.#step === `${step} ${title}` && this.#root.querySelector("details").open;
    this.#root.classList.toggle("closed", Boolean(isClosed));
    this.#root.replaceChildren(heading, earlier, ...elements);
    SheetView.setLanguage(this.#root.querySelectorAll("h2, .text, .question, .choice, .task, .hint"), sheet.language);
    const keys = blocks.map((block) => JSON.stringify(block));
    const added = elements.filter((_, index) => !this.#blocks.has(keys[index]));
    this.#scroll(added, this.#step !== `${step} ${title}`);
    [this.#step, this.#blocks] = [`${step} ${title}`, new Set(keys)];
  }

  static #pinnedFirst(sheet) {
    const { pinned, premise, prompt } = sheet;
    if (!pinned.length) return sheet;
    const keys = new Set(pinned.map((block) => JSON.stringify(block)));
    const isUnpinned = (block) => !keys.has(JSON.stringify(block));
    return { ...sheet, folded: [], premise: [...pinned, ...premise.filter(isUnpinned)], prompt: prompt.filter(isUnpinned) };
  }

  // A new step or question starts at the top, or at its verdict. Later, the first added block
  // scrolls into view, unless only remarks were added.
  #scroll(added, isNewStep) {
    const root = this.#root;
    const isNewQuestion = added.some((block) => block.matches("button.open"));
    const scrollTo = (block) => (root.scrollTop = block ? block.offsetTop - SheetView.#MARGIN : 0);
    if (!isNewStep && added.some((block) => block.matches(".guessed"))) return; // The choices stay under the finger.
    if (isNewQuestion) root.scrollTop = 0;
    else if (isNewStep) scrollTo(added.find((block) => block.matches(".right, .wrong")));
    else if (added.some((block) => !block.matches(".remark"))) scrollTo(added[0]);
  }

  #block({ kind, nodes, letter, mark }, isOpen) {
    const text = SheetView.#element("div", nodes);
    if (kind !== "choice") return Object.assign(text, { className: kind });
    const choice = SheetView.#element(isOpen ? "button" : "div", []);
    choice.append(SheetView.#element("b", [`${SheetView.#VERDICTS[mark] ?? ""} ${letter}`.trim()]), text);
    if (mark === "guessed") choice.append(SheetView.#element("small", ["guess"]));
    choice.className = `choice ${mark}`;
    if (isOpen) choice.onclick = () => this.#choose(letter);
    return choice;
  }

  // A link opens in a new tab, because leaving this one would end its cluster.
  static #link(address, nodes) {
    const link = SheetView.#element("a", nodes);
    if (/^https?:\/\//i.test(address)) Object.assign(link, { href: address, target: "_blank", rel: "noopener noreferrer" });
    return link;
  }

  static #element(tag, nodes) {
    const element = document.createElement(tag);
    for (const node of nodes) {
      if (typeof node === "string") element.append(node);
      else if (node[0] === "a") element.append(SheetView.#link(node[1], node.slice(2)));
      else element.append(SheetView.#element(SheetView.#TAGS.has(node[0]) ? node[0] : "span", node.slice(1)));
    }
    return element;
  }
}
