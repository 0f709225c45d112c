// What the page shows without Python: the whole tour, a lesson's text and first picture, or a picture
// of a cluster. raftviz.web.film records them. xterm.js is too large to wait for.
import { Projector } from "./projector.js";
import { parsed } from "./storage.js";
import { Themes } from "./themes.js";

const at = (id) => document.getElementById(id);
const TOUR = "tour";
const OTHER_CONTENT = ["play", "logs", "replay", "question", "quiz", "homework"]; // they override "lesson"
// The id of the button that each key presses during the tour.
const TOUR_KEYS = {
  n: "continue", ArrowRight: "continue", PageDown: "continue",
  N: "back", ArrowLeft: "back", PageUp: "back",
  s: "replay", L: "lessons", ";": "terms",
};
const BUTTON_KEYS = ["Enter", " "]; // They continue, unless a button or a link has the focus.

async function download(film) {
  const { body } = await fetch(`${film}.film`);
  return new Response(body.pipeThrough(new DecompressionStream("deflate"))).json();
}

// Return a film's content. If it cannot be loaded, report that, and return an empty one.
function contentOf(film) {
  return download(film).catch((error) => {
    guard.report([`${film}.film`], `Cannot load ${film}.film: ${error.message}`);
    return {};
  });
}

async function scenesOf(film, lesson) {
  const lessons = await contentOf(film);
  return Object.hasOwn(lessons, lesson) ? lessons[lesson] : [];
}

// Return the index of the step that the explorer will open, or -1 if only the explorer can tell.
// This mirrors raftviz.web.address. "resumed" is the id of the step in the saved progress.
function firstStep(scenes, query, resumed) {
  if (!scenes.length) return -1;
  const find = (wanted) => scenes.findIndex(({ id }) => id && id === wanted);
  const step = query.get("step") ?? "0";
  if (!/^[0-9]{1,9}$/.test(step)) return find(step);
  if (Number(step)) {
    const wanted = Math.min(Number(step), scenes.filter(({ number }) => number).length);
    return scenes.findIndex(({ number }) => number === wanted);
  }
  const keepsProgress = !query.has("class") || query.get("lesson") === TOUR;
  return keepsProgress ? Math.max(0, find(resumed)) : 0;
}

// Return a scene whose question offers no choices.
function withoutChoices(scene) {
  const prompt = scene.sheet.prompt.filter(({ letter }) => !letter);
  return { ...scene, sheet: { ...scene.sheet, prompt } };
}

export class Opening {
  step = 0; // the tour's step on screen, from 1; 0 outside the tour
  guess; // the letter that the reader has chosen in a lesson's question
  onstep; // called when the tour's step has changed
  ontheme; // called when the reader has chosen a theme by key
  onfinish; // called when the reader continues beyond the tour's ending
  #sheet = new SheetView(at("opening-sheet"), (letter) => this.#choose(letter));
  #projector = new Projector(at("film"), (share) => this.#showProgress(share), (colour) => this.#themes.translate(colour));
  #themes;
  #scenes = [];
  #scene;
  #screen; // the class of screen for which the scenes were recorded
  #done = new Set(); // the ids of the tour's scenes that the reader has seen

  // The step that counts as the tour's ending, at which the live cluster takes over.
  get ending() {
    return this.#scenes.length;
  }

  // The columns and rows of the tour's picture; undefined outside the tour.
  get grid() {
    return this.step ? this.#scenes[0].frames[0][1].size : undefined;
  }

  // The tour's progress, for Page.save_scenes. A finished tour opens at its start again.
  get seen() {
    return JSON.stringify({ at: this.#scene.id ?? "", done: [...this.#done] });
  }

  // The name of the theme in which the films play.
  get theme() {
    return this.#themes.name;
  }

  set theme(name) {
    this.#themes.select(name);
    this.#projector.repaint();
  }

  // Show the first scene of a link. "kept" has the stored files, and "screen" is "desktop" or "phone".
  // "place" is where a reload or Back returns to, if anywhere.
  async open(address, kept, screen, place) {
    this.#screen = screen;
    const query = new URLSearchParams(address);
    const lesson = OTHER_CONTENT.some((name) => query.has(name)) ? null : query.get("lesson");
    const film = lesson === TOUR ? TOUR : "lessons";
    const themes = contentOf("themes");
    if (lesson) this.#scenes = await scenesOf(`${film}-${screen}`, lesson);
    this.#themes = new Themes(await themes, kept.settings);
    const unsaved = lesson === TOUR ? parsed(kept.scenes) : undefined;
    const progress = unsaved ?? parsed(kept.progress)?.lessons?.[lesson];
    const former = this.#scenes.findIndex(({ id }) => id && id === place?.step);
    const first = former < 0 ? firstStep(this.#scenes, query, progress?.at) : former;
    at("loading").className = first < 0 ? "cluster" : film;
    if (first < 0) {
      const [picture = {}] = await scenesOf("cluster", "");
      this.#play(picture);
    } else if (lesson === TOUR) {
      if (Array.isArray(unsaved?.done)) this.#done = new Set(unsaved.done);
      this.#takeInput();
      this.go(place?.hasTourEnded ? this.ending : first + 1);
    } else {
      const scene = this.#scenes[first];
      const isAnswered = !query.has("class") && progress?.answers?.[scene.id] !== undefined;
      this.#play(isAnswered ? withoutChoices(scene) : scene);
    }
  }

  // Change to the tour's film for another class of screen, as after turning a tablet.
  async changeScreen(screen) {
    if (!this.step || screen === this.#screen) return;
    this.#screen = screen;
    const { [TOUR]: scenes } = await download(`${TOUR}-${screen}`).catch(() => ({})); // Offline, the present film stays.
    if (!this.step || !scenes) return;
    this.#scenes = scenes;
    this.#play(scenes[this.step - 1]);
  }

  // Play a step of the tour from its start.
  go(step) {
    this.step = step;
    document.body.classList.add("touring");
    document.body.classList.toggle("ending", step === this.ending);
    at("loading").hidden = false;
    at("back").disabled = step === 1;
    at("replay").disabled = at("continue").disabled = step === this.ending;
    at("continue").textContent = "Continue";
    this.#play(this.#scenes[step - 1]);
    if (this.#scene.id) this.#done.add(this.#scene.id);
    this.onstep?.();
  }

  // Stop for good, and keep only a faint picture as the background of a last message.
  close() {
    this.#projector.stop();
    this.step = 0;
    document.body.classList.remove("touring", "ending");
    at("opening-sheet").hidden = true;
    at("loading").className = "cluster";
  }

  #takeInput() {
    at("back").onclick = () => this.go(this.step - 1);
    at("replay").onclick = () => this.go(this.step);
    at("continue").onclick = () => (this.step < this.ending ? this.go(this.step + 1) : this.onfinish());
    at("film").onclick = () => this.step && at("continue").click();
    onkeydown = (event) => {
      const { key, target, ctrlKey, metaKey, altKey } = event;
      const hasKeys = this.step && !at("loading").hidden && !document.querySelector("dialog[open]");
      const button = BUTTON_KEYS.includes(key) && target === document.body ? "continue" : TOUR_KEYS[key];
      const theme = this.#themes.byKey[key];
      if (!hasKeys || !(button || theme) || ctrlKey || metaKey || altKey) return;
      event.preventDefault();
      if (button) at(button).click();
      else this.#chooseTheme(theme);
    };
  }

  #chooseTheme(name) {
    this.theme = name;
    this.ontheme?.();
  }

  #play(scene) {
    const { sheet, frames = [] } = (this.#scene = scene);
    if (sheet) this.#sheet.show(sheet);
    at("opening-sheet").hidden = !sheet;
    at("film").hidden = !frames.length;
    this.#projector.play(frames);
  }

  #showProgress(share) {
    const hasEnded = share === 1;
    at("played").value = share;
    at("playing").textContent = hasEnded ? "■ ended" : "► playing";
    at("continue").classList.toggle("main", hasEnded);
  }

  // Mark a choice. The explorer records it when it takes over.
  #choose(letter) {
    this.guess = letter;
    const { sheet } = this.#scene;
    const prompt = sheet.prompt.map((block) => (block.letter === letter ? { ...block, mark: "guessed" } : block));
    this.#sheet.show({ ...sheet, prompt });
  }
}
