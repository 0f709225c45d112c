// Keeps the rest of a double tap or a double click from pressing what the first tap has put under the finger,
// for the web explorer and for the guests' page. "once" selects the buttons that a double tap never repeats.
// Safari on a phone does not count taps, so their times and places decide.
function ignoreDoubleTaps(once) {
  const DOUBLE_TAP = 400; // the milliseconds after a tap in which another one belongs to it
  const SAME_PLACE = 32; // the CSS pixels that a finger may move between the two
  let first;

  // A button that is replaced by one with the same name and label is still the same to the reader.
  const identityOf = (element) => (element.matches("button, a") ? `${element.name} ${element.textContent}` : element);
  const targetOf = ({ target }) => target.closest("button, a") ?? target;

  function isStray(event) {
    const { detail, timeStamp, screenX: x, screenY: y } = event;
    if (!detail || !first) return false; // A key or a script has no detail.
    const isSecond = timeStamp - first.timeStamp < DOUBLE_TAP && Math.hypot(x - first.x, y - first.y) < SAME_PLACE;
    const target = targetOf(event);
    const isNew = target.matches("button, a, dialog, canvas") && identityOf(target) !== first.identity;
    return isSecond && (isNew || target.matches(once));
  }

  function ignore(event) {
    event.preventDefault();
    event.stopPropagation();
  }

  // The explorer's picture acts on a press, before there is a click.
  addEventListener("mousedown", (event) => isStray(event) && ignore(event), { capture: true });
  addEventListener("click", (event) => {
    const { detail, timeStamp, screenX: x, screenY: y } = event;
    if (isStray(event)) ignore(event);
    else if (detail) first = { timeStamp, x, y, identity: identityOf(targetOf(event)) };
  }, { capture: true });
}
