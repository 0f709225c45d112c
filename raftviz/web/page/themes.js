// The theme of the page and of its films while the explorer is covered.
// raftviz.tui.recorder.film_colours provides each theme's colours.
const DEFAULT = "dark";
const SAVED = /^theme = "([a-z-]+)"/m; // as the explorer writes its settings
const MID_GREY = 128;

// Set the colours of the page's text and background.
export function colourPage({ ink, ground }) {
  const root = document.documentElement;
  root.style.setProperty("--ink", ink);
  root.style.setProperty("--ground", ground);
  root.classList.toggle("light", parseInt(ground.slice(1, 3), 16) > MID_GREY);
}

export class Themes {
  name; // that of the current theme
  #themes;

  // "themes" is the content of themes.film, and "settings" the text of the stored settings.
  constructor(themes, settings = "") {
    this.#themes = themes;
    this.select(SAVED.exec(settings)?.[1] ?? DEFAULT);
  }

  // The theme that each key leads to, as in the explorer.
  get byKey() {
    const names = Object.keys(this.#themes);
    const next = names[(names.indexOf(this.name) + 1) % names.length];
    return { l: this.name === "light" ? "dark" : "light", "*": next };
  }

  select(name) {
    this.name = name;
    if (this.#current) colourPage(this.#current);
  }

  // Return the current theme's replacement for a colour of a film.
  translate(colour) {
    return this.#current?.colours[colour] ?? colour;
  }

  get #current() {
    return Object.hasOwn(this.#themes, this.name) ? this.#themes[this.name] : undefined;
  }
}
