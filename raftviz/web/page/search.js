// The dialog of the search and the glossary. raftviz.web.search_dialog decides what it lists.

// Return the handler of its state. "button" makes the element of a control, and "onchoose" is called
// before a result opens.
export function search(dialog, button, act, onchoose) {
  const text = (tag, textContent) => Object.assign(document.createElement(tag), { textContent });
  const field = dialog.querySelector("input");
  const results = dialog.querySelector("div");
  field.oninput = () => act("search", field.value);
  field.onkeydown = ({ key }) => {
    if (key === "Enter") results.focus(); // This closes a touch keyboard.
  };
  results.addEventListener("click", ({ target }) => {
    if (!target.matches("button")) return;
    dialog.close();
    onchoose();
  }, { capture: true });

  function entry({ title, source, text: body, warning, control }) {
    const name = text("dt", `${title} `);
    name.append(text("small", source));
    const description = text("dd", body);
    const offer = description.appendChild(text("p", warning));
    if (control) offer.append(button(control));
    return [name, description];
  }

  function group({ heading, entries }) {
    const list = text("dl", "");
    list.append(...entries.flatMap(entry));
    return heading ? [text("h3", heading), list] : [list];
  }

  return ({ groups, note, opens }) => {
    if (opens && dialog.open) return;
    results.replaceChildren(text("p", note), ...groups.flatMap(group));
    if (opens) {
      field.value = "";
      dialog.showModal();
      if (matchMedia("(pointer: fine)").matches) field.focus(); // A touch keyboard would cover the text.
    }
    results.scrollTop = 0;
  };
}
