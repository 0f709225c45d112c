// The files in localStorage, which all tabs share. raftviz.web.storage is the other end.
const PREFIX = "raftviz "; // precedes the name of each file
const PROBE = "raftviz-probe";

function stored() {
  try {
    const ours = Object.entries(localStorage).filter(([key]) => key.startsWith(PREFIX));
    return Object.fromEntries(ours.map(([key, text]) => [key.slice(PREFIX.length), text]));
  } catch {
    return {}; // Storage is disabled.
  }
}

// Return the parsed text of a stored file, or undefined if it is missing or damaged.
export function parsed(text) {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

export class Files {
  texts = stored(); // by name, including the unsaved ones
  unsaved = new Set(); // the names of the files that the browser has refused; they last as long as the tab
  onchange; // takes the name and text of a file that Python must read again, and whether it must repeat its save
  #lastSeen = stored();

  constructor() {
    // A tab that the browser has suspended gets no storage events.
    for (const event of ["storage", "pageshow", "visibilitychange"]) addEventListener(event, () => this.refresh());
  }

  get canSave() {
    try {
      localStorage.setItem(PROBE, PROBE);
      localStorage.removeItem(PROBE);
      return true;
    } catch {
      return false;
    }
  }

  // Report what other tabs have changed.
  refresh() {
    const [before, now] = [this.#lastSeen, stored()];
    this.#lastSeen = now;
    for (const name of Object.keys({ ...before, ...now })) {
      if (before[name] === now[name]) continue;
      this.texts[name] = now[name] ?? "";
      this.unsaved.delete(name);
      this.onchange?.(name, this.texts[name], false);
    }
  }

  // Store a text that Python has derived from "base", unless that would undo another tab's save.
  saveIfUnchanged(name, text, base) {
    this.refresh();
    const present = this.texts[name] ?? "";
    if (present === base) this.#write(name, text);
    else this.onchange(name, present, true);
  }

  // Store a text of the page's own.
  save(name, text) {
    this.#write(name, text);
    this.onchange?.(name, text, false);
  }

  #write(name, text) {
    this.texts[name] = text;
    try {
      localStorage.setItem(PREFIX + name, text);
      this.#lastSeen[name] = text;
      this.unsaved.delete(name);
    } catch {
      this.unsaved.add(name); // Storage is disabled or full.
    }
  }
}
