// The main thread: hosts the terminal, forwards input to the worker, and logs events as text.
import { BusySign } from "./busy.js";
import { controls, opensTab } from "./controls.js";
import { SignIn } from "./homework.js";
import { Opening } from "./opening.js";
import { Files } from "./storage.js";
import { colourPage } from "./themes.js";
import { Warning } from "./warning.js";

const MAX_SENTENCES = 200; // in the text log
// A phone, an upright tablet or a narrow window: the lesson is HTML, stacked under the picture.
const STACKED = matchMedia(`(max-width: 560px), (orientation: portrait) and (max-width: 840px),
  (pointer: coarse) and (orientation: portrait), (pointer: coarse) and (max-height: 480px)`);
const LESSON_GRID = [82, 32]; // the columns and rows of a lesson's picture on a laptop, as in its film
const PYTHON_FILES = ["pyodide-lock.json", "python.zip.gz", "pyodide.asm.wasm.gz"];
const HOST_TIMEOUT = 2000; // the milliseconds after which a silent host counts as unreachable
const STAGES = ["Loading Python …", "Loading the explorer …", "Starting the servers …"];
const CLUSTER = "#cluster";
const FREE_PLAY = `./${CLUSTER}`; // the address of a live cluster
const REPLAYING = "Returning to your cluster …";
const PAUSED = "This view is paused, because it could give away the answer to this step. It continues by itself.";

const at = (id) => document.getElementById(id);
const opening = new Opening();
const files = new Files();
const warning = new Warning(files);
const busy = new BusySign(at("busy"));
let held = []; // the explorer's output while the opening covers it; null afterwards
const unsaid = []; // its sentences for the log in that time
let colours; // its theme
let drawnSize; // the columns and rows for which it has drawn
let isReading = false; // whether it has a lesson open for one reader, and not for a projector
let latestVisit = 0; // counts the requests to open an address
let openVisit; // the request that the explorer has answered
let isRunning = false; // whether the explorer has started, and has not ended
let isTraversing; // whether the latest navigation was Back or Forward; undefined if the browser does not say
let announceTerminal;
const terminalIsReady = new Promise((resolve) => (announceTerminal = resolve));
const act = (action, argument) => ask({ act: [action, argument] }, action === "search" ? "Searching …" : undefined);

// Send Python the reader's input. "label" is what the page says if the answer is slow.
function ask(message, label) {
  const input = isRunning ? busy.expect(label) : undefined;
  worker.postMessage({ ...message, input });
}

// Have Python open a query string, once the terminal is set up. "upload" is a hand-in to continue,
// and "place" what notePlace has kept.
async function start(address, { upload, place = null }) {
  await terminalIsReady;
  const request = { address, upload, place: JSON.stringify(place), visit: latestVisit, theme: opening.theme };
  ask({ start: request }, isFreePlay(place) ? REPLAYING : undefined);
}

const isFreePlay = (place) => place?.run !== undefined; // raftviz.web.free_play describes such a place

const isHomework = (address) => new URLSearchParams(address).has("homework");
const isRecording = (address) => new URLSearchParams(address).has("replay");

// Return the query string of the history's current entry. Free play has moved on from the address bar's.
function currentAddress() {
  if (isFreePlay(history.state)) return "";
  const siteDefault = location.hash === CLUSTER ? "" : document.documentElement.dataset.opens;
  return history.state?.link ?? (location.search || siteDefault || "");
}

// Open the history's current entry, at the place where the reader has left it.
function openCurrentEntry() {
  const place = history.state;
  latestVisit += 1;
  at("new").hidden = !isFreePlay(place);
  warning.noteLostRun("");
  if (isHomework(currentAddress())) signIn.open(currentAddress(), place?.student, place);
  else start(currentAddress(), { place });
}

// Note the reader's place in the history, for a reload and for Back. Page._place describes it.
function notePlace(place) {
  if (openVisit !== latestVisit) return; // The place belongs to the entry that the reader has left.
  at("new").hidden = !isFreePlay(place);
  if (isFreePlay(place)) return noteRun(place);
  const hasContent = history.state?.link || isFreePlay(history.state);
  const isOtherContent = place && hasContent && place.link !== history.state.link;
  if (isOtherContent) history.pushState(place, "", place.link);
  else history.replaceState(withToursEnding(place), "", place?.link);
}

// Free play after a lesson or a recording gets an entry of its own, or their link would open that run.
function noteRun(place) {
  try {
    if (history.state?.link || isRecording(currentAddress())) history.pushState({ ...place, origin: "" }, "", FREE_PLAY);
    else history.replaceState({ ...place, origin: originOfRun() }, "");
    warning.isRunUnsaved = false;
  } catch {
    warning.isRunUnsaved = true;
  }
  warning.update();
}

// Return the query string from which free play began. Copy link puts another into the address bar.
const originOfRun = () => history.state?.origin ?? location.search;

// Start the run's link again. The new cluster gets an entry of its own, so that Back returns to the former one.
function startNewCluster() {
  history.pushState(null, "", originOfRun() || FREE_PLAY);
  if (isRunning) terminal.focus();
  onpopstate();
}

// Add to a place whether the tour has ended. Its saved progress cannot tell, because a later visit begins anew.
const withToursEnding = (place) => (opening.step ? { ...place, hasTourEnded: opening.step === opening.ending } : place);

// Whether the reader had gone beyond a step's beginning, which is all that a lesson's film shows of it.
function isPastFilm(place) {
  const state = place?.state;
  return state && (state.is_finished || state.has_result || state.guess !== null || state.disclosure !== "OPENING");
}

const isHostReachable = () => fetch("icon.svg", { cache: "no-store", signal: AbortSignal.timeout(HOST_TIMEOUT) }).then(() => true, () => false);

// Follow a link to this page without loading it again, which would need the network. If the host answers,
// a load still starts the tour's film, and restores the header after a class.
async function visit(event) {
  const { href, search } = event.currentTarget;
  const query = new URLSearchParams(search);
  if (opensTab(event) || !isRunning) return;
  event.preventDefault();
  const prefersLoad = address === "?watch" || query.get("lesson") === "tour";
  if (prefersLoad && (await isHostReachable())) return location.assign(href);
  history.pushState(null, "", href);
  reopen();
}

// Stop the tour's film, if it plays. The explorer takes over as soon as it is ready.
function leaveFilm() {
  opening.close();
  worker.postMessage({ follow: held ? 0 : undefined });
  fit();
}

// Replace the explorer with one for the address bar's link.
function reopen() {
  at("touch").inert = true; // The explorer that these controls belong to is about to quit.
  signIn.close();
  for (const dialog of document.querySelectorAll("dialog[open]")) dialog.close();
  leaveFilm();
  openCurrentEntry();
}

// Ctrl-U and Ctrl-P are the explorer's wherever the focus is. The terminal sends its own keys.
function takeShortcut(event) {
  const { key, target, ctrlKey, altKey, shiftKey } = event;
  if (!ctrlKey || altKey || shiftKey || !["u", "p"].includes(key) || target === terminal.textarea) return;
  event.preventDefault();
  if (key === "p") {
    at("terms").click();
  } else if (target.matches("input:read-write")) {
    target.value = ""; // as on the terminal's command line
    target.dispatchEvent(new Event("input"));
  } else if (!held && !document.querySelector("dialog[open]:not(#menu)")) {
    act("press", "undo");
  }
}

const screenClass = () => (STACKED.matches ? "phone" : "desktop");

// Replace the opening with the explorer, once that has been painted.
function takeOver() {
  fit(); // The explorer's buttons may just have taken rows from the terminal.
  const [columns, rows] = drawnSize;
  if (columns !== terminal.cols || rows !== terminal.rows) return; // Python reports again after each fit.
  const output = held.join("");
  held = null;
  worker.postMessage({ follow: undefined });
  if (opening.guess) act("answer", opening.guess);
  opening.guess = undefined;
  screen.write(output, () => requestAnimationFrame(() => held || uncover()));
}

function uncover() {
  if (opening.step) offerOnward();
  else opening.close();
  if (colours) parts.colours(colours);
  at("loading").hidden = true;
  at("screen").inert = at("touch").inert = false;
  for (const button of document.querySelectorAll("header button")) button.disabled = false;
  const input = document.querySelector("#command:not([hidden]) input") ?? terminal;
  if (!document.querySelector("dialog[open]")) input.focus();
  for (const sentence of unsaid.splice(0)) handlers.say(sentence);
}

// At the tour's ending, Continue stands for the explorer's own button that leads on.
function offerOnward() {
  const onward = at("steps").firstChild;
  at("continue").textContent = onward.textContent;
  at("continue").disabled = false;
  opening.onfinish = () => {
    onward.click();
    terminal.focus();
  };
}

// Note the tour's step, and have the explorer follow it behind the film.
function followTour() {
  held ??= [];
  unsaid.length = 0;
  at("screen").querySelector(":focus")?.blur(); // An inert element keeps the keys until the next frame.
  at("screen").inert = at("touch").inert = true;
  files.save("scenes", opening.seen);
  worker.postMessage({ follow: opening.step, seen: opening.seen });
}

// A reload continues the tour, so the address must not lead back to the step that it opened.
function noteToursPlace() {
  if (isFreePlay(history.state)) return; // The tour gets a new entry once the explorer has followed.
  const query = new URLSearchParams(location.search);
  query.delete("step");
  history.replaceState(withToursEnding(history.state), "", `?${query}`);
}

function fit() {
  const isWideLesson = isReading && !STACKED.matches && !opening.step;
  document.body.classList.toggle("wide-lesson", isWideLesson);
  const grid = isWideLesson ? LESSON_GRID : opening.grid;
  const isPictureOnly = STACKED.matches || grid !== undefined;
  worker.postMessage({ resized: [...screen.fit(isPictureOnly, grid), isPictureOnly] });
}

// Lay the page out for the present class of screen.
function adapt() {
  document.body.classList.toggle("stacked", STACKED.matches);
  fit();
  opening.changeScreen(screenClass()).then(fit);
}

// The handlers of the parts of the controls' state, by name.
const parts = {
  ...controls(act, () => terminal.focus(), visit, leaveFilm),
  isReading(is) {
    isReading = is;
    fit();
  },
  drawnSize: (size) => (drawnSize = size),
  // The explorer has reached this step of the tour; 0 if it shows something else.
  ready(step) {
    isRunning = true;
    if (!held && openVisit === latestVisit) at("touch").inert = false;
    at("lessons").disabled = at("terms").disabled = at("share").disabled = false;
    if (opening.step && !step) {
      opening.close();
      fit();
    }
    const isLive = !opening.step || step === opening.ending;
    if (!held && !isLive) opening.go(step); // The reader has gone back from the ending.
    else if (held && isLive && (!opening.step || opening.step === step)) takeOver();
  },
  place: notePlace,
  lostRun: (text) => warning.noteLostRun(text),
  homework(open) {
    at("hand-in").hidden = !open;
    at("class-mode").parentElement.hidden = Boolean(open); // Homework has no class mode.
    warning.homework = open;
    warning.update();
  },
  isTouring: (is) => (at("skip").hidden = !is),
  colours([ink, ground]) {
    colours = [ink, ground];
    if (held) return; // The opening decides the theme, and the explorer may lag behind.
    colourPage({ ink, ground });
    screen.setColours({ ink, ground });
  },
  theme(name) {
    if (!held) opening.theme = name;
  },
  inClass: (is) => document.body.classList.toggle("in-class", is),
};

// The handlers of the worker's messages, by key.
const handlers = {
  stage(number) {
    const isReplaying = number === STAGES.length - 1 && isFreePlay(history.state);
    at("stage").textContent = isReplaying ? REPLAYING : STAGES[number];
    at("progress").value = number + 1;
  },
  opened: (visit) => (openVisit = visit),
  rested: (input) => busy.finish(input),
  draw(text) {
    busy.noteFrame();
    const drawn = () => worker.postMessage({ drawn: true });
    if (held?.push(text)) drawn();
    else screen.write(text, drawn);
  },
  show(changes) {
    const changed = JSON.parse(changes);
    if (changed.search) busy.finish(); // Python goes on to build the index, while the reader reads.
    if (changed.list) signIn.offerReturn(history.state?.link);
    for (const [name, value] of Object.entries(changed)) parts[name](value);
  },
  say(sentence) {
    if (at("screen").inert) return unsaid.push(sentence);
    const item = document.createElement("li");
    item.textContent = sentence;
    const words = at("words");
    words.append(item);
    if (words.children.length > MAX_SENTENCES) words.firstChild.remove();
    if (words.classList.contains("shown")) words.scrollTop = words.scrollHeight;
  },
  keep({ name, text, base }) {
    files.saveIfUnchanged(name, text, base);
    warning.update();
  },
  checked: (verdict) => signIn.checked(verdict),
  download({ name, text }) {
    const link = document.createElement("a");
    link.download = name;
    link.href = URL.createObjectURL(new Blob([text]));
    link.click();
    warning.noteDownload(text);
    setTimeout(URL.revokeObjectURL, 60_000, link.href);
  },
  address(query) {
    if (query === undefined) return; // The explorer shows why there is no link.
    // Also put the link in the address bar, in case the clipboard is not available.
    history.replaceState(history.state, "", query || location.pathname);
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
    const open = question && question.votes === undefined;
    at("class").textContent = open ? `Vote: ${question.text}` : "Back to the class";
  },
  paused(is) {
    const sentence = is ? PAUSED : "";
    if (at("paused").textContent !== sentence) at("paused").textContent = sentence; // A screen reader would repeat it.
  },
  ended() {
    at("about").textContent = "You can still look at its past, or take a lesson.";
    at("class").textContent = "The class has ended.";
    at("class").removeAttribute("href");
  },
  // Python cannot start. The opening stays, so that the tour can still be watched.
  failed(why) {
    guard.report([...guard.SCRIPTS, ...PYTHON_FILES], `The page cannot run here: ${why}`);
  },
  fetched({ name, size }) {
    if (size < FILE_SIZES[name]) guard.report([name], `Cannot load ${name}: the download broke off`);
  },
  over(why) {
    isRunning = false;
    busy.finish();
    at("lessons").disabled = at("terms").disabled = at("student").disabled = true;
    opening.close();
    at("loading").hidden = false;
    at("progress").hidden = true;
    at("stage").textContent = why || "You have left the explorer. Load the page again to come back.";
  },
};

// Chrome keeps an entry's state if its address is entered again. The link gets an entry of its own instead.
const isEnteredAgain = history.state && performance.getEntriesByType("navigation")[0]?.type === "navigate";
if (isEnteredAgain) history.pushState(null, "");
// For an address with a fragment, it loads nothing, and keeps the state too.
globalThis.navigation?.addEventListener("navigate", ({ navigationType }) => (isTraversing = navigationType === "traverse"));
const isFirstVisit = !history.state && !currentAddress() && !location.hash && !Object.keys(files.texts).length;
if (isFirstVisit) history.replaceState(null, "", "?lesson=tour"); // A reload continues it.
const address = currentAddress();
const signIn = new SignIn(files, start, visit, handlers.download);
openCurrentEntry();
onpopstate = () => {
  if (history.state && isTraversing === false) history.pushState(null, "");
  if (isRunning) reopen();
  else location.reload();
};
at("new").onclick = startNewCluster;
document.body.classList.toggle("stacked", STACKED.matches);
parts.inClass(new URLSearchParams(address).has("class"));
at("skip").hidden = new URLSearchParams(address).get("lesson") !== "tour";
at("skip").onclick = (event) => {
  files.save("tour", "skipped");
  visit(event);
};
// The opening comes first, because Python's files would leave it little bandwidth.
await opening.open(isPastFilm(history.state) ? "" : address, files.texts, screenClass(), history.state);

const worker = new Worker(new URL("./worker.js", import.meta.url), { type: "module" });
const send = (typed, madeAt) => ask({ typed, madeAt });
worker.onmessage = ({ data }) => {
  for (const [what, value] of Object.entries(data)) handlers[what](value);
};
worker.onerror = (event) => handlers.failed(event.message ?? "its worker does not start");
files.onchange = (name, text, isRefusal) => worker.postMessage({ stored: { name, text, isRefusal } });
for (const [name, text] of Object.entries(files.texts)) files.onchange(name, text, false);
if (opening.step) followTour();
else worker.postMessage({ follow: 0 });
opening.ontheme = () => worker.postMessage({ theme: opening.theme });
opening.onstep = () => {
  noteToursPlace();
  followTour();
};

const { Screen } = await import("./screen.js");
const screen = new Screen(at("screen"), send);
const terminal = (globalThis.terminal = screen.terminal); // Tests read its cells.
new ResizeObserver(fit).observe(at("screen"));
addEventListener("keydown", takeShortcut);
STACKED.onchange = adapt;
at("list").onclose = at("sign-in").onclose = () => terminal.focus();
at("share").onclick = () => {
  ask({ share: true });
  terminal.focus();
};
at("in-words").onclick = ({ target }) => {
  target.setAttribute("aria-expanded", at("words").classList.toggle("shown"));
  terminal.focus();
};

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
adapt();
announceTerminal();
