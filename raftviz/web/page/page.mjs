// The main thread: hosts the terminal, forwards input to the worker, and logs events as text.
import { FitAddon } from "./addon-fit.mjs";
import { Terminal } from "./xterm.mjs";

const MAX_SENTENCES = 200; // in the text log
const PROGRESS_KEY = "raftviz lessons"; // in localStorage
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

function storedProgress() {
  try {
    return localStorage.getItem(PROGRESS_KEY) ?? "";
  } catch {
    return ""; // Storage is disabled.
  }
}

// The handlers of the worker's messages, by key.
const handlers = {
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
    if (words.children.length > MAX_SENTENCES) words.firstChild.remove();
    item.scrollIntoView({ block: "nearest" });
  },
  keep(text) {
    try {
      localStorage.setItem(PROGRESS_KEY, text);
    } catch {
      // Storage is disabled.
    }
  },
  download({ name, text }) {
    const link = document.createElement("a");
    link.download = name;
    link.href = URL.createObjectURL(new Blob([text]));
    link.click();
    setTimeout(URL.revokeObjectURL, 60_000, link.href);
  },
  address(query) {
    if (query === undefined) return; // The explorer shows why there is no link.
    // Also put the link in the address bar, in case the clipboard is not available.
    history.replaceState(null, "", query || location.pathname);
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
  for (const [what, value] of Object.entries(data)) handlers[what](value);
};
worker.onerror = (event) => handlers.over(`The page cannot run here: ${event.message ?? "its files are missing"}`);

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
// The terminal captures every key except Shift+Tab, so that keyboard users can leave it.
terminal.attachCustomKeyEventHandler(({ key, shiftKey }) => key !== "Tab" || !shiftKey);
terminal.textarea.setAttribute("aria-label", "Keys for the cluster");

// A tablet would open its keyboard at every touch, so a button toggles the keyboard instead.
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
  start: { address: location.search || (document.documentElement.dataset.opens ?? ""), kept: storedProgress() },
});
