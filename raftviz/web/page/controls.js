// The HTML controls: the list of lessons, the search, the lesson, the invitation and the keys.
// raftviz.web.controls describes their state.
import { menu } from "./menu.js";
import { search } from "./search.js";

const MAX_EXAMPLES = 2; // More would not fit above a phone's keyboard.
const at = (id) => document.getElementById(id);

export const opensTab = ({ ctrlKey, metaKey, shiftKey }) => ctrlKey || metaKey || shiftKey;

function element(tag, text, properties = {}) {
  return Object.assign(document.createElement(tag), { textContent: text }, properties);
}

// Below a lesson on a phone, only the task's buttons may begin another row. The menu has the keys that do not fit.
function fitKeys() {
  const keys = [...at("keys").querySelectorAll("button:not([name=actions])")];
  for (const key of keys) key.hidden = false;
  if (at("sheet").hidden || !document.body.matches(".stacked:not(.touring)")) return;
  const lastNeeded = keys.findLast((key) => key.matches(".main, .command, [name=moves]")) ?? keys[0];
  const surplus = keys.filter((key) => key.offsetTop < lastNeeded.offsetTop); // Further rows are above.
  for (const key of surplus) key.hidden = true;
}

// Return the handlers of the state's parts, by name. "act" sends an action and its argument to Python,
// and "focusPicture" gives the keyboard back to the terminal. "visit" handles a click on a link to this page,
// and "leaveFilm" uncovers the explorer.
export function controls(act, focusPicture, visit, leaveFilm) {
  const sheet = new SheetView(at("sheet"), (letter) => act("answer", letter));
  const [form, field] = [at("command"), at("command").querySelector("input")];
  // A lesson's next gets another meaning with each press, even if Python has yet to change its label.
  // Of the keys, only those that move through time are meant to be pressed in quick succession.
  const singleKeys = "#keys button:not([name=next], [name=back], [name=step], [name=event], [name=before])";
  ignoreDoubleTaps(`#steps [name=next], #hand-in, #warning button, #invitation button, ${singleKeys}`);
  // The text log opens at its newest line, and returns there when its size changes.
  new ResizeObserver(() => (at("words").scrollTop = at("words").scrollHeight)).observe(at("words"));

  // The field shows the syntax of its command, and the examples that agree with most of its words.
  let syntaxes = new Map();
  function showSyntax() {
    const words = field.value.replace(/^:/, "").trim().split(/\s+/);
    const [syntax, examples] = syntaxes.get(words[0]) ?? ["", []];
    const shared = (example) => example.split(" ").filter((word) => words.includes(word)).length;
    const nearest = [...examples].sort((a, b) => shared(b) - shared(a)).slice(0, MAX_EXAMPLES);
    at("syntax").hidden = !syntax;
    at("syntax").firstElementChild.textContent = syntax;
    at("syntax").lastElementChild.textContent = `For example: ${nearest.join(" · ")}`;
  }
  field.oninput = showSyntax;
  function edit(text) {
    at("menu").close();
    at("advice").hidden = true;
    form.hidden = false;
    field.value = text;
    showSyntax();
    field.focus();
  }
  function run(text) {
    act("enter", text);
    form.reset();
  }
  form.onsubmit = (event) => {
    event.preventDefault();
    run(field.value.replace(/^:/, ""));
  };
  // The field would join the rows of a table. raftviz.commands.syntax.tables reads these escapes.
  field.onpaste = (event) => {
    const text = event.clipboardData.getData("text").replace(/\r\n?/g, "\n").trimEnd();
    const typed = field.value.slice(0, field.selectionStart);
    const space = /logs$/i.test(typed) ? " " : "";
    if (!text.includes("\n") || !/^\s*:?logs\s/i.test(typed + space + text)) return;
    event.preventDefault();
    const table = typed ? space + text : text.trimStart();
    const folded = table.replaceAll("\\", "\\\\").replaceAll("\n", "\\n").replaceAll("\t", "\\t");
    field.setRangeText(folded, field.selectionStart, field.selectionEnd, "end");
  };
  form.onreset = () => {
    form.hidden = true;
    focusPicture();
  };
  form.onkeydown = ({ key }) => {
    if (key === "Escape") form.reset();
  };
  // The keys keep working after a click on a button or on the text, unless the click selects text.
  at("touch").onclick = ({ detail }) => {
    if (detail && form.hidden && !String(getSelection())) focusPicture();
  };
  at("menu").onclose = at("search").onclose = () => form.hidden && focusPicture();

  const propertiesOf = ([label, action, argument, isPrimary, isEnabled]) => ({
    textContent: label,
    name: argument,
    className: [isPrimary && "main", label.startsWith(":") && "command"].filter(Boolean).join(" "),
    disabled: !isEnabled,
    onclick: () => (action === "edit" ? edit(argument) : act(action, argument)),
  });
  const buttonOf = (control) => element("button", "", propertiesOf(control));
  // The same keys keep their elements, because a browser drops a click whose button is replaced while it is down.
  function showKeys(list) {
    const [keys, wanted] = [[...at("keys").children], list.map(propertiesOf)];
    const areSame = keys.length === wanted.length && keys.every((key, place) => key.name === wanted[place].name);
    if (areSame) keys.forEach((key, place) => Object.assign(key, wanted[place]));
    else at("keys").replaceChildren(...list.map(buttonOf));
    fitKeys();
  }
  new ResizeObserver(() => requestAnimationFrame(fitKeys)).observe(at("touch"));
  const [offered, tour, dismiss] = at("invitation").querySelectorAll("button");
  tour.onclick = () => act("press", "lessons");
  dismiss.onclick = () => act("dismiss", "");
  at("lessons").onclick = () => act("list", "");
  at("terms").onclick = () => act("press", "glossary");
  at("suggestion").onclick = visit;
  at("close-lesson").onclick = () => act("run", "lesson off");

  const handIn = element("button", "Hand-in", { id: "hand-in", title: "Download the file to hand in", hidden: true });
  handIn.onclick = () => act("download", "");
  at("share").before(handIn);

  const classMode = element("input", "", { type: "checkbox", id: "class-mode" });
  let awaitedRefreshes = 0; // Such a list may arrive after a lesson was chosen, and must not reopen the dialog.
  classMode.onchange = () => {
    awaitedRefreshes++;
    act("class", classMode.checked ? "on" : "off");
    act("list", ""); // The links change.
  };
  const rows = element("div", ""), label = element("label", " Class mode, for a projector");
  label.prepend(classMode);
  at("list").append(label, rows);

  // "Stay" has the focus, because the keys that follow a mistyped q often include Enter.
  const leaving = element("dialog", "", { id: "quit", ariaLabel: "Quit" }), answers = element("form", "", { method: "dialog" });
  answers.append(element("h2", "Quit the explorer?"), element("button", "Stay", { className: "main" }));
  answers.append(element("button", "Quit", { onclick: () => act("quit", "") }));
  document.body.appendChild(leaving).append(answers);

  // A row is a link, so that it can be copied or opened in a tab. A plain click on a lesson keeps the running lab.
  function row({ kind, name, title, minutes, mark = "", place, query }, needsNewLab) {
    query ??= `?${kind}${name && "="}${encodeURIComponent(name)}`;
    const link = element("a", "", { href: `${query}${classMode.checked ? "&class" : ""}` });
    link.dataset.place = place || "";
    link.append(element("span", title), element("b", mark), element("small", minutes ? `${minutes} min` : ""));
    link.onclick = (event) => {
      const keepsLab = kind === "lesson" && name !== "tour" && !needsNewLab;
      if (!keepsLab || opensTab(event)) return visit(event);
      event.preventDefault();
      at("list").close();
      act("run", `lesson ${name}`);
    };
    const item = element("li", "");
    item.append(link);
    return item;
  }

  return {
    ...menu(at("menu"), buttonOf, act),
    advice({ text, reason, nearest }) {
      edit(text);
      const [problem, offer] = at("advice").children;
      problem.textContent = reason;
      Object.assign(offer, { textContent: `Run: ${nearest}`, hidden: !nearest, onclick: () => run(nearest) });
      at("advice").hidden = false;
    },
    syntax: (byName) => (syntaxes = new Map(Object.entries(byName))),
    search: search(at("search"), buttonOf, act, leaveFilm),
    list({ groups, inClass, problem, suggestion, isOpen, needsNewLab }) {
      const list = at("list");
      at("problem").hidden = !problem;
      at("problem").textContent = `This link does not work: ${problem}`;
      Object.assign(at("suggestion"), { hidden: !suggestion, href: suggestion ?? "", textContent: `Did you mean ${suggestion}?` });
      at("close-lesson").hidden = !isOpen;
      classMode.checked = inClass;
      rows.replaceChildren();
      for (const [heading, group] of Object.entries(groups)) {
        rows.append(element("h3", heading), element("ol", ""));
        rows.lastChild.append(...group.map((one) => row(one, needsNewLab)));
      }
      if (awaitedRefreshes) return void awaitedRefreshes--;
      if (list.open) return;
      list.showModal();
      const unfinished = rows.querySelectorAll("a")[Object.values(groups).flat().findIndex(({ mark }) => mark !== "✓")];
      (suggestion ? at("suggestion") : unfinished)?.focus();
    },
    // The picture's last row has the notice too, but a phone may hide the picture, and cuts off a file's name.
    notice({ text, namesFile }) {
      at("notice").textContent = text;
      at("notice").classList.toggle("names-file", namesFile);
    },
    quit: () => leaving.open || leaving.showModal(),
    // The cells are changed in place, so that a screen reader keeps its position in the table.
    logs(lines) {
      const table = at("logs");
      table.hidden = !lines.length;
      while (table.rows.length > lines.length) table.deleteRow(-1);
      lines.forEach((texts, y) => {
        const row = table.rows[y] ?? table.insertRow();
        while (row.cells.length > texts.length) row.deleteCell(-1);
        texts.forEach((text, x) => {
          const cell = row.cells[x] ?? row.appendChild(x && y ? element("td", "") : element("th", "", { scope: y ? "row" : "col" }));
          if (cell.textContent !== text) cell.textContent = text;
        });
      });
    },
    sheet(value) {
      at("sheet").hidden = !value;
      if (value) sheet.show(value, !document.body.matches(".stacked, .touring"));
      at("sheet").classList.toggle("is-ending", Boolean(value?.isEnding));
      at("sheet").classList.toggle("asks-on-paper", Boolean(value) && at("sheet").matches(":has(pre):has(button.choice)"));
    },
    isTextOnly: (is) => document.body.classList.toggle("text-only", is),
    invitation(offer) {
      at("invitation").hidden = !offer;
      if (!offer) return;
      at("invitation").querySelector("p").textContent = offer.sentence;
      Object.assign(offered, propertiesOf(offer.action));
      tour.hidden = offer.isLast; // The action then leads there.
      dismiss.textContent = offer.isLast ? "Free play" : "Dismiss";
    },
    keys: showKeys,
    steps: (list) => at("steps").replaceChildren(...list.map(buttonOf)),
  };
}
