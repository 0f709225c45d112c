// The form that precedes homework: the student's ID, and a hand-in to continue from.
// The ID stays out of the address bar, from which links are copied. raftviz.web.start checks both.
import { parsed } from "./storage.js";

const LINK = "homework"; // begins the name of each stored file that holds the link of an opened homework
const MAX_UPLOAD = 2 * 1024 * 1024; // bytes; more than a hand-in may have, so Python refuses a cut file

const at = (id) => document.getElementById(id);

// Return the ID that a hand-in states, or undefined if the file is none.
function studentOf(bytes) {
  const student = parsed(new TextDecoder().decode(bytes))?.student;
  return typeof student === "string" ? student : undefined;
}

const codeOf = (address) => new URLSearchParams(address).get("homework")?.trim().toLowerCase() ?? "";
const titleOf = (address) => `Homework ${codeOf(address).split(".")[0]}`;

export class SignIn {
  #files;
  #dialog = at("sign-in");
  #fields = this.#dialog.querySelector("form").elements;
  #problem = this.#dialog.querySelector("[role=alert]");
  #query;
  #student; // the ID of the open homework, if any
  #start;
  #visit;
  #download;
  #upload; // a promise of the chosen file's bytes
  #suggested; // the ID that the form took from that file
  #isRequired = false; // whether nothing is open or on its way, so that the form must stay

  // "start" takes the query string with the ID, and the bytes of a chosen file or a place to return to.
  // "visit" handles a click on a link to this page, and "download" offers a file with a name and a text.
  constructor(files, start, visit, download) {
    this.#files = files;
    this.#start = start;
    this.#visit = visit;
    this.#download = download;
    const { upload, cancel } = this.#fields;
    this.#dialog.onsubmit = () => this.#submit();
    this.#dialog.addEventListener("close", () => this.#isRequired && this.#ask());
    upload.onchange = () => this.#read(upload.files[0]);
    cancel.onclick = () => this.#dialog.close();
    at("student").onclick = () => {
      this.#reset();
      this.#ask();
    };
  }

  // Open the homework of a link. A reload or Back passes the former ID and place.
  open(address, student, place) {
    this.#query = new URLSearchParams(address);
    this.#dialog.querySelector("h2").textContent = titleOf(address);
    this.#isRequired = true;
    this.#reset();
    this.#fields.student.value = student ?? this.#query.get("student") ?? "";
    if (this.#fields.student.value) this.#submit(place);
    else this.#ask();
  }

  // Forget the open homework, as the reader goes elsewhere.
  close() {
    this.#isRequired = false;
    this.#student = undefined;
    at("student").hidden = this.#fields.cancel.hidden = true;
    at("saved").replaceChildren();
  }

  // Let the list of lessons lead back to each opened homework, except that of the link on screen.
  offerReturn(linkOnScreen) {
    const stored = Object.entries(this.#files.texts).filter(([name]) => name.split(" ")[0] === LINK);
    const byCode = new Map(stored.map(([, link]) => [codeOf(link), `?${new URLSearchParams(link)}`]));
    const links = [...byCode.values()].filter(codeOf).sort();
    const offers = links.filter((link) => codeOf(link) !== codeOf(linkOnScreen)).map((link) => {
      const sharesTitle = links.some((other) => other !== link && titleOf(other) === titleOf(link));
      const title = sharesTitle ? `Homework ${codeOf(link)}` : titleOf(link);
      return Object.assign(document.createElement("a"), { href: link, textContent: `Continue: ${title}`, onclick: this.#visit });
    });
    at("return").replaceChildren(...offers);
  }

  // Take Python's verdict on the form.
  checked({ problem, file }) {
    if (problem) {
      const remedy = this.#upload ? " To continue from a file, choose one again." : "";
      this.#problem.textContent = `Cannot start: ${problem}.${remedy}`;
      this.#forgetUpload();
      this.#isRequired = this.#student === undefined;
      this.#ask();
    } else {
      this.#student = this.#query.get("student");
      if (file) this.#rememberLink();
      else this.#offerDownloads();
      at("student").hidden = this.#fields.cancel.hidden = !file;
    }
  }

  #rememberLink() {
    const query = new URLSearchParams(this.#query);
    query.delete("student");
    this.#files.save(`${LINK} ${codeOf(query)}`, `?${query}`);
  }

  // The link does not work, so no explorer offers the work that this browser has saved for it.
  #offerDownloads() {
    const buttons = this.#begunHandIns.map(({ name, text, student, items }) => {
      const textContent = `Download the hand-in of ${student} (${items.length} answered)`;
      return Object.assign(document.createElement("button"), { textContent, onclick: () => this.#download({ name, text }) });
    });
    at("saved").replaceChildren(...buttons);
  }

  #ask() {
    const { canSave } = this.#files;
    [at("saves").hidden, at("cannot-save").hidden] = [!canSave, canSave];
    at("known").replaceChildren(...this.#begunHandIns.map((handIn) => this.#offer(handIn)));
    if (!this.#dialog.open) this.#dialog.showModal();
  }

  // The hand-ins of this homework that have answers in this browser.
  get #begunHandIns() {
    const code = codeOf(this.#query);
    const files = Object.entries(this.#files.texts).map(([name, text]) => ({ ...parsed(text), name, text }));
    return files.filter((file) => file.assignment === code && file.items?.length);
  }

  #offer({ student, items }) {
    const button = document.createElement("button");
    button.type = "button";
    button.textContent = `Continue as ${student} (${items.length} answered)`;
    button.onclick = () => {
      this.#fields.student.value = student;
      this.#dialog.querySelector("form").requestSubmit();
    };
    return button;
  }

  // Show the open homework's ID, without what a cancelled attempt has left in the form.
  #reset() {
    this.#forgetUpload();
    this.#fields.student.value = this.#student ?? "";
    this.#problem.textContent = "";
  }

  #forgetUpload() {
    this.#withdrawSuggestion();
    this.#fields.upload.value = "";
    this.#upload = undefined;
  }

  // Remove an ID that came from a file, so that nobody starts under that of a wrong file.
  #withdrawSuggestion() {
    const { student } = this.#fields;
    if (student.value === this.#suggested) student.value = "";
    this.#suggested = undefined;
  }

  // Read a chosen file, and fill in its ID unless one has been typed.
  async #read(file) {
    this.#upload = file?.slice(0, MAX_UPLOAD).arrayBuffer().then((buffer) => new Uint8Array(buffer));
    const student = studentOf(await this.#upload);
    this.#withdrawSuggestion();
    if (student && !this.#fields.student.value) this.#fields.student.value = this.#suggested = student;
  }

  async #submit(place) {
    this.#isRequired = false;
    this.#query.set("student", this.#fields.student.value);
    try {
      this.#start(`?${this.#query}`, { upload: await this.#upload, place });
    } catch (error) {
      this.checked({ problem: `the file cannot be read: ${error.message}` });
    }
  }
}
