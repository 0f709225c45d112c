// The line below the header that warns of work that is not saved, or that the latest download lacks.
import { parsed } from "./storage.js";

const at = (id) => document.getElementById(id);

export class Warning {
  homework; // the open homework, as raftviz.web.controls describes it
  isRunUnsaved = false; // whether the browser has refused to keep free play in its history
  #lostRun = "";
  #files;
  #downloads = new Set(); // the texts that this tab has offered as downloads

  constructor(files) {
    this.#files = files;
    at("warning").lastChild.onclick = () => at("hand-in").click();
    for (const press of ["click", "keydown"]) addEventListener(press, () => this.#lostRun && this.noteLostRun(""), true);
  }

  // Say why free play could not be restored, until the reader's next press.
  noteLostRun(text) {
    this.#lostRun = text;
    this.update();
  }

  noteDownload(text) {
    this.#downloads.add(text);
    this.update();
  }

  update() {
    const [sentence, download] = at("warning").children;
    const text = this.#lostRun || this.#text;
    if (sentence.textContent !== text) sentence.textContent = text; // A screen reader would repeat it.
    at("warning").hidden = !text;
    download.hidden = !this.homework;
    // The mere presence of a handler delays every navigation.
    onbeforeunload = this.#wouldLoseAnswers ? (event) => event.preventDefault() : null;
  }

  get #text() {
    const { unsaved } = this.#files;
    if (this.isRunUnsaved) return "This browser cannot save your cluster. Use Copy link before you reload.";
    if (!this.homework) return unsaved.has("progress") ? "This browser cannot save your progress." : "";
    if (unsaved.has(this.homework.file)) return "This browser cannot save your answers. Download them before you leave.";
    return this.homework.isDownloadOutdated ? "Your last download is out of date." : "";
  }

  get #wouldLoseAnswers() {
    const { unsaved, texts } = this.#files;
    return [...unsaved].some((name) => parsed(texts[name])?.items?.length && !this.#downloads.has(texts[name]));
  }
}
