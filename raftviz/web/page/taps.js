// Keeps the rest of a double tap or a double click from pressing what the first tap has put under the finger.
// Safari on a phone does not count taps, so their times and places decide.
const DOUBLE_TAP = 400; // the milliseconds after a tap in which another one belongs to it
const SAME_PLACE = 32; // the CSS pixels that a finger may move between the two

// A button that is replaced by one with the same name and label is still the same to the reader.
const identityOf = (element) => (element.matches("button, a") ? `${element.name} ${element.textContent}` : element);

export function ignoreDoubleTaps() {
  let first;
  addEventListener("click", (event) => {
    const { detail, timeStamp, screenX: x, screenY: y } = event;
    if (!detail) return; // a key or a script
    const target = event.target.closest("button, a") ?? event.target;
    const isSecond = first && timeStamp - first.timeStamp < DOUBLE_TAP && Math.hypot(x - first.x, y - first.y) < SAME_PLACE;
    const isNew = target.matches("button, a, dialog") && identityOf(target) !== first?.identity;
    // A lesson's next gets another meaning with each press, even if Python has yet to change its label.
    if (isSecond && (isNew || target.matches("#steps [name=next]"))) {
      event.preventDefault();
      event.stopPropagation();
    } else {
      first = { timeStamp, x, y, identity: identityOf(target) };
    }
  }, { capture: true });
}
