// The page: draws the terminal, hands on what is typed, and tells in words what happens.
import { FitAddon } from "./addon-fit.mjs";
import { Terminal } from "./xterm.mjs";

const MOST_WORDS = 200; // sentences that are kept
const KEPT = "raftviz lessons"; // how far one is in the lessons
const STAGES = ["Loading Python …", "Loading the explorer …", "Starting the servers …"];

const at = (id) => document.getElementById(id);
const terminal = new Terminal({
  fontFamily: '"DejaVu Sans Mono", Menlo, Consolas, "Liberation Mono", monospace',
  fontSize: innerWidth < 420 ? 9 : innerWidth < 900 ? 11 : 14,
  scrollback: 0,
  theme: { background: "#101418" },
});
const fit = new FitAddon();
terminal.loadAddon(fit);
terminal.open(at("screen"));
fit.fit();

function remembered() {
  try {
    return localStorage.getItem(KEPT) ?? "";
  } catch {
    return ""; // This browser keeps nothing.
  }
}

const hear = {
  stage(number) {
    at("stage").textContent = STAGES[number];
    at("progress").value = number + 1;
  },
  draw(text) {
    at("loading").hidden = true;
    at("loading").style.display = "none";
    terminal.write(text, () => worker.postMessage({ drawn: true }));
  },
  say(sentence) {
    const item = document.createElement("li");
    item.textContent = sentence;
    const words = at("words");
    words.append(item);
    if (words.children.length > MOST_WORDS) words.firstChild.remove();
    item.scrollIntoView({ block: "nearest" });
  },
  keep(text) {
    try {
      localStorage.setItem(KEPT, text);
    } catch {
      // This browser keeps nothing.
    }
  },
  download({ name, text }) {
    const link = document.createElement("a");
    link.download = name;
    link.href = URL.createObjectURL(new Blob([text]));
    link.click();
    setTimeout(URL.revokeObjectURL, 60_000, link.href);
  },
  address(asked) {
    if (asked === undefined) return; // The explorer says why there is none.
    // The address bar has it, too, where a page may not write into the clipboard.
    history.replaceState(null, "", asked || location.pathname);
    const label = (text) => (at("share").textContent = text);
    navigator.clipboard?.writeText(location.href).then(() => label("Copied"), () => label("See above"));
    setTimeout(label, 2000, "Copy link");
  },
  about(text) {
    at("about").textContent = text;
    at("share").hidden = true;
    at("class").hidden = false;
  },
  asked(question) {
    const open = question && question.answer === undefined;
    at("class").textContent = open ? `Vote: ${question.text}` : "Back to the class";
  },
  over(why) {
    at("loading").style.display = "";
    at("loading").hidden = false;
    at("progress").hidden = true;
    at("stage").textContent = why || "You have left the explorer. Load the page again to come back.";
  },
};

const worker = new Worker(new URL("./worker.mjs", import.meta.url), { type: "module" });
worker.onmessage = ({ data }) => {
  for (const [what, value] of Object.entries(data)) hear[what](value);
};
worker.onerror = (event) => hear.over(`The page cannot run here: ${event.message ?? "its files are missing"}`);

const send = (typed) => worker.postMessage({ typed });
terminal.onData(send);
terminal.onBinary(send);
terminal.onResize(({ cols, rows }) => worker.postMessage({ resized: [cols, rows] }));
new ResizeObserver(() => fit.fit()).observe(at("screen"));
at("share").onclick = () => {
  worker.postMessage({ share: true });
  terminal.focus();
};
at("in-words").onclick = ({ target }) => {
  target.setAttribute("aria-expanded", at("words").classList.toggle("shown"));
  terminal.focus();
};
// The terminal takes all keys but one, so that nobody is caught in it.
terminal.attachCustomKeyEventHandler(({ key, shiftKey }) => key !== "Tab" || !shiftKey);
terminal.textarea.setAttribute("aria-label", "Keys for the cluster");

// A tablet would open its keyboard at each touch: there it comes, and goes, with a button.
if (matchMedia("(pointer: coarse)").matches) {
  const { textarea } = terminal;
  textarea.inputMode = "none";
  at("leave").hidden = at("keyboard").hidden = false;
  at("leave").onclick = () => send("\x1b");
  at("keyboard").onclick = ({ target }) => {
    const wanted = textarea.inputMode === "none";
    textarea.inputMode = wanted ? "text" : "none";
    target.setAttribute("aria-pressed", wanted);
    terminal.blur();
    terminal.focus();
  };
}
terminal.focus();
worker.postMessage({ resized: [terminal.cols, terminal.rows] });
worker.postMessage({
  start: { address: location.search || (document.documentElement.dataset.opens ?? ""), kept: remembered() },
});
