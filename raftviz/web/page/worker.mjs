// Python runs here, beside the page, and takes turns with what the page says.
import { explorer } from "./python.mjs";

const MOST_UNDRAWN = 2; // pictures that the page has not drawn yet: then Python waits
const FIRST_TRIES = 8; // to reach a teacher's cluster: a whole class comes at the same moment
const here = new URL("./", import.meta.url).href;
const turns = new MessageChannel(); // setTimeout would wait for 4 ms each time
let page, size, timer, drawing = "", undrawn = 0, asked = false;

function ask() {
  if (asked || undrawn > MOST_UNDRAWN) return;
  asked = true;
  turns.port2.postMessage(null);
}

// A visitor gets the last line; the console has all.
function fail(error) {
  console.error(error);
  const why = String(error.message ?? error).trim().split("\n").at(-1);
  postMessage({ over: `The page cannot go on: ${why}` });
}

turns.port1.onmessage = () => {
  asked = false;
  clearTimeout(timer);
  if (!page) return;
  let wait;
  try {
    wait = page.turn();
  } catch (error) {
    fail(error);
    return;
  }
  if (drawing) {
    postMessage({ draw: drawing });
    drawing = "";
    undrawn += 1;
  }
  if (wait < 0) postMessage({ over: "" });
  else if (wait === 0) ask();
  else timer = setTimeout(ask, wait);
};

// What is seldom needed comes when Python first asks for it, which cannot wait for an answer.
function fetchNow(name) {
  const request = new XMLHttpRequest();
  request.open("GET", here + name, false);
  request.responseType = "arraybuffer";
  request.send();
  return new Uint8Array(request.status === 200 ? request.response : 0);
}

// The cluster of a teacher, who has sent this page; and what the class is asked.
// Once it was there, it is tried for ever: a teacher may begin anew.
function watch(tries = FIRST_TRIES) {
  const line = new WebSocket(here.replace("http", "ws"));
  line.binaryType = "arraybuffer";
  line.onopen = () => {
    tries = Infinity;
    postMessage({ about: "This is the teacher's cluster. Look around: nobody else notices." });
  };
  line.onmessage = ({ data }) => {
    if (typeof data === "string") {
      postMessage({ asked: JSON.parse(data).ask });
      return;
    }
    try {
      if (!page.heard(new Uint8Array(data))) line.close();
    } catch (error) {
      line.onclose = null;
      line.close();
      fail(error);
    }
  };
  line.onclose = () => {
    if (tries <= 1) {
      postMessage({ over: "Nobody shows a cluster here, or the room is full. Ask for the link of the class, or load the page again." });
      page = undefined;
      return;
    }
    page.lost();
    postMessage({ about: "Nothing comes from the teacher's cluster. Trying again …" });
    setTimeout(watch, 1000 + 2000 * Math.random(), tries - 1); // not all at the same moment
  };
}

async function start({ address, kept }) {
  const python = await explorer(() => postMessage({ stage: 1 }));
  postMessage({ stage: 2 });
  python.pyimport("raftviz.web.more").find_in(fetchNow);
  const draw = (text) => (drawing += text);
  const say = (say) => postMessage({ say });
  const keep = (keep) => postMessage({ keep });
  const download = (name, text) => postMessage({ download: { name, text } });
  const { Page } = python.pyimport("raftviz.web.start");
  page = Page(address, ...size, draw, say, ask, keep, kept, download);
  if (address === "?watch") watch();
  ask();
}

onmessage = ({ data }) => {
  if (data.start) {
    start(data.start).catch(fail);
  } else if (data.drawn) {
    undrawn -= 1;
    ask();
  } else if (page && data.share) {
    postMessage({ address: page.address() });
  } else if (page && data.typed !== undefined) {
    page.typed(data.typed);
  } else if (data.resized) {
    size = data.resized; // also while Python loads
    page?.resized(...size);
  }
};
