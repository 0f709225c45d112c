// Python with the explorer imported. The first visit keeps its memory as it is after the imports,
// and later ones begin with it: that takes half the time.
import createPython from "./pyodide.asm.mjs";
import { loadPyodide } from "./pyodide.mjs";

const HOME = "/home/visitor";
const here = new URL("./", import.meta.url).href;
const keeps = "caches" in globalThis; // Browsers keep nothing for pages that come without TLS.

const load = (memory) =>
  loadPyodide({
    indexURL: here,
    stdLibURL: `${here}python.zip`,
    env: { HOME, TERM: "xterm-256color", COLORTERM: "truecolor", TEXTUAL_COLOR_SYSTEM: "truecolor" },
    _makeSnapshot: keeps && !memory,
    _loadSnapshot: memory?.bytes,
    async createPyodideModule(settings) {
      const made = await createPython(settings);
      if (memory && memory.program !== (await program(made))) throw new Error("the page has changed");
      if (memory) made.growMemory((await memory.bytes).byteLength); // Pyodide's issue 6254: it does not
      return made;
    },
  });

// Memory fits only the very archive that was imported from: this is its SHA-256.
async function program({ FS }) {
  const archive = FS.readdir("/lib").find((name) => name.endsWith(".zip"));
  return new Uint8Array(await crypto.subtle.digest("SHA-256", FS.readFile(`/lib/${archive}`))).join();
}

async function keep(python) {
  const memory = python.makeMemorySnapshot();
  const headers = { program: await program(python) };
  await (await caches.open("raftviz")).put("memory", new Response(memory, { headers }));
}

async function restored() {
  const kept = await (await caches.open("raftviz")).match("memory");
  if (!kept) return undefined;
  const python = await load({ program: kept.headers.get("program"), bytes: kept.arrayBuffer() });
  python.pyimport("random").seed(); // Else all visits would have the same chances.
  return python;
}

// "loaded" is called when Python is there, and the explorer is not.
async function imported(loaded) {
  const python = await load();
  loaded();
  const garbage = python.pyimport("gc");
  garbage.disable(); // What is loaded is no garbage: to look for some takes a while.
  python.pyimport("raftviz.web.imports").hasten();
  python.pyimport("raftviz.web.start");
  garbage.freeze();
  garbage.enable();
  garbage.set_threshold(10_000); // as on a terminal
  if (keeps) keep(python).catch((error) => console.info("The next visit takes as long:", error.message));
  return python;
}

export async function explorer(loaded) {
  try {
    const python = keeps && (await restored());
    if (python) return python;
  } catch (error) {
    console.info("Python starts anew:", error.message);
  }
  return imported(loaded);
}
