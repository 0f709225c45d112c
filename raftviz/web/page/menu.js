// The dialog of the menus. raftviz.web.menus decides which one is open, and what it offers.

// Return the handlers of the menu's state. "button" makes the element of a control.
export function menu(dialog, button, act) {
  const part = (selector) => dialog.querySelector(selector);
  const text = (tag, textContent) => Object.assign(document.createElement(tag), { textContent });
  let isWanted = false; // whether Python has a menu open

  dialog.addEventListener("close", () => isWanted && !dialog.open && act("close", ""));
  dialog.addEventListener("click", ({ target }) => target === dialog && dialog.close()); // a click on the backdrop

  // A row's key chooses it, as in the terminal's menus.
  dialog.onkeydown = (event) => {
    const keycap = [...dialog.querySelectorAll("kbd")].find(({ textContent }) => textContent === event.key);
    if (!keycap || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    keycap.parentElement.click();
  };

  function row([control, command, keycap]) {
    const made = button(control);
    made.append(text("kbd", keycap), text("code", command));
    return made;
  }

  function group([heading, rows]) {
    const section = text("section", "");
    if (heading) section.append(text("h3", heading));
    section.append(...rows.map(row));
    return section;
  }

  function field([name, value, remark]) {
    const description = text("dd", `${value} `);
    description.append(text("small", remark));
    return [text("dt", name), description];
  }

  return {
    menu(value) {
      const opens = !isWanted;
      isWanted = Boolean(value);
      if (!value) return dialog.close();
      const focused = part(":focus")?.name;
      part("h2").textContent = value.title;
      part("nav").replaceChildren(...value.tabs.map(button));
      part("dl").replaceChildren(...(value.fields ?? []).flatMap(field));
      part(".rows").replaceChildren(...Object.entries(value.groups).map(group));
      if (opens) dialog.showModal();
      // Enter takes the default row, as on the terminal's command line, unless the reader has moved on.
      const kept = focused && !opens ? part(`[name="${CSS.escape(focused)}"]`) : null;
      (kept ?? part(".rows .main"))?.focus();
    },
    menuNotes: (notes) => part(".notes").replaceChildren(...notes.map((note) => text("p", note))),
    serverState: (state) => (part("pre").textContent = state),
  };
}
