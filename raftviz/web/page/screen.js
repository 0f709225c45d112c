// The terminal: xterm.js parses the explorer's output and encodes keys, and a canvas shows the cells.
//
// The DOM renderer of xterm.js leaves gaps between block elements and rebuilds whole rows for every
// frame. Its element is therefore outside the viewport, where it does not render.
import { fittingCell } from "./projector.js";
import { useRichWidths } from "./widths.js";
import { Terminal } from "./xterm.js";

const WANTED = { columns: 120, rows: 30 }; // on a desktop, unless the type would be too small
const LEAST = { columns: 80, rows: 24 }; // on a desktop, however small the type
const LEGIBLE = 9; // the width of a comfortably legible cell, in CSS pixels
const PICTURE = { columns: 54, rows: 22 }; // the least that the picture alone needs
const PICTURE_CELL = 10; // the largest width of its cells, in CSS pixels
const WHEEL_STEP = 40; // CSS pixels of scrolling per wheel report
const CURSOR_MODE = 25;
const COMMAND_C = "\x1b[99;9u"; // in the kitty keyboard protocol; xterm.js has no encoding for it
const RIGHT_BUTTON = 2;

// Return the width and height of a cell, in device pixels, for an area of that many device pixels.
function cellSize(width, height, isPictureOnly) {
  const fitting = ({ columns, rows }) => Math.min(width / columns, height / rows / 2);
  const wanted = isPictureOnly
    ? Math.min(fitting(PICTURE), PICTURE_CELL * devicePixelRatio)
    : Math.min(Math.max(fitting(WANTED), LEGIBLE * devicePixelRatio), fitting(LEAST));
  const cell = Math.max(2, Math.floor(wanted));
  const tallest = isPictureOnly ? 0 : Math.floor(Math.min(2.2 * cell, height / WANTED.rows));
  return [cell, Math.max(2 * cell, tallest)];
}

const css = (rgb) => `#${rgb.toString(16).padStart(6, "0")}`;

export class Screen {
  terminal = new Terminal({ scrollback: 0, allowProposedApi: true });
  #area;
  #canvas;
  #send;
  #painter;
  #painted = []; // for each cell, a key of what the canvas shows there
  #isDue = false;
  #hasCursor = true;
  #colours = { ink: "#e6e9ef", ground: "#0d1016" };

  // "area" holds a canvas and an element for the keyboard. "send" takes terminal input and,
  // with a mouse report, its time in seconds.
  constructor(area, send) {
    [this.#area, this.#canvas, this.#send] = [area, area.querySelector("canvas"), send];
    const { terminal } = this;
    useRichWidths(terminal);
    terminal.open(area.querySelector("div"));
    terminal.textarea.setAttribute("aria-label", "Keys for the cluster");
    terminal.textarea.addEventListener("compositionupdate", () => this.#placeComposition());
    terminal.onData((text) => send(text));
    terminal.attachCustomKeyEventHandler((event) => this.#filterKey(event));
    terminal.parser.registerOscHandler(52, copy);
    for (const final of "hl") {
      terminal.parser.registerCsiHandler({ prefix: "?", final }, (modes) => {
        if (modes.includes(CURSOR_MODE)) this.#hasCursor = final === "h";
        return false; // xterm.js handles the sequence too
      });
    }
    this.#reportMouse();
    this.#canvas.oncontextrestored = () => this.#repaint();
  }

  // Fill the area with cells, and return their number as [columns, rows]. "grid" prescribes it.
  fit(isPictureOnly, grid) {
    const box = this.#area.getBoundingClientRect();
    const [width, height] = [box.width * devicePixelRatio, box.height * devicePixelRatio];
    const cell = grid ? fittingCell(this.#area, grid) : cellSize(width, height, isPictureOnly);
    // A picture that is short of height shrinks as a whole: more columns would change its layout.
    const [columnWidth] = isPictureOnly ? cellSize(width, Infinity, true) : cell;
    const size = grid ?? [Math.max(2, Math.floor(width / columnWidth)), Math.max(1, Math.floor(height / cell[1]))];
    this.terminal.resize(...size);
    this.#painter = new CellPainter(this.#canvas, ...size, ...cell);
    this.#repaint();
    return size;
  }

  // Set the colours of cells that have none of their own.
  setColours(colours) {
    this.#colours = colours;
    this.#repaint();
  }

  // Parse output, call "parsed", and paint the result in the next animation frame.
  write(text, parsed) {
    this.terminal.write(text, () => {
      parsed();
      if (this.#isDue) return;
      this.#isDue = true;
      requestAnimationFrame(() => this.#paint());
    });
  }

  #repaint() {
    this.#painted = [];
    this.#paint();
  }

  #paint() {
    this.#isDue = false;
    const { cols, rows, buffer: { active } } = this.terminal;
    const cursor = this.#hasCursor ? active.cursorY * cols + active.cursorX : -1;
    const cell = active.getNullCell();
    for (let row = 0, index = 0; row < rows; row++) {
      const line = active.getLine(active.baseY + row);
      for (let column = 0; column < cols; column++, index++) {
        line.getCell(column, cell);
        const [glyph, ink, back] = [cell.getChars(), cell.getFgColor(), cell.getBgColor()];
        const look = (cell.isBold() ? CellPainter.BOLD : 0) | (cell.isItalic() ? CellPainter.ITALIC : 0)
          | (cell.isUnderline() ? CellPainter.UNDERLINE : 0);
        const isInverse = Boolean(cell.isInverse()) !== (index === cursor);
        const span = cell.getWidth();
        const old = this.#painted[index];
        if (old?.glyph === glyph && old.ink === ink && old.back === back && old.look === look
          && old.isInverse === isInverse && old.span === span) continue;
        this.#painted[index] = { glyph, ink, back, look, isInverse, span };
        if (!span) continue; // the second half of a wide character
        const colours = [cell.isFgRGB() ? css(ink) : this.#colours.ink, cell.isBgRGB() ? css(back) : this.#colours.ground];
        this.#painter.paint(column, row, glyph, span, ...(isInverse ? colours.reverse() : colours), look);
      }
    }
  }

  // Put an input method's unconfirmed text, and with it the list of candidates, at the cursor.
  #placeComposition() {
    const { cols, rows, buffer: { active } } = this.terminal;
    const { x, y, width, height } = this.#canvas.getBoundingClientRect();
    const [left, top] = [x + (active.cursorX * width) / cols, y + (active.cursorY * height) / rows];
    this.#area.style.setProperty("--cursor", `${top}px auto auto ${left}px`);
    this.#area.style.setProperty("--row", `${height / rows}px`);
  }

  // Return whether xterm.js handles a key. Shift+Tab leaves the terminal, and Ctrl+V pastes.
  #filterKey({ type, key, shiftKey, ctrlKey, metaKey }) {
    if (type === "keydown" && metaKey && key === "c") this.#send(COMMAND_C);
    return !(shiftKey && key === "Tab") && !(ctrlKey && key === "v");
  }

  // Put the keyboard's text area under the pointer until it moves, so that the context menu can paste.
  #offerPaste({ clientX, clientY }) {
    const { style, classList } = this.#area;
    style.setProperty("--pointer", `${clientY}px auto auto ${clientX}px`);
    classList.add("pasting");
    addEventListener("mousemove", () => classList.remove("pasting"), { once: true });
  }

  // Send the mouse's buttons, movements and wheel as SGR reports.
  #reportMouse() {
    const canvas = this.#canvas;
    let last = "", scrolled = 0, isPressed = false;
    const report = (event, button, final = "M") => {
      const box = canvas.getBoundingClientRect();
      const cellAt = (offset, length, count) => Math.min(count, Math.max(1, Math.floor((offset / length) * count) + 1));
      const x = cellAt(event.clientX - box.x, box.width, this.terminal.cols);
      const y = cellAt(event.clientY - box.y, box.height, this.terminal.rows);
      const text = `\x1b[<${button + 4 * event.shiftKey + 8 * event.altKey + 16 * event.ctrlKey};${x};${y}${final}`;
      if (event.type !== "mousemove" || text !== last) this.#send((last = text), event.timeStamp / 1000);
    };
    canvas.onmousedown = (event) => {
      event.preventDefault(); // or the keyboard would lose the focus
      this.terminal.focus();
      report(event, event.button);
      isPressed = true;
      if (event.button === RIGHT_BUTTON) this.#offerPaste(event);
    };
    // A drag continues, and may end, outside the canvas.
    addEventListener("mouseup", (event) => {
      if (isPressed) report(event, event.button, "m");
      isPressed &&= event.buttons !== 0;
    });
    addEventListener("mousemove", (event) => {
      isPressed &&= event.buttons !== 0; // A context menu swallows the release.
      if (isPressed || event.target === canvas) report(event, event.buttons & 1 ? 32 : 35);
    });
    canvas.addEventListener("wheel", (event) => {
      if (event.ctrlKey) return; // zooms the page
      event.preventDefault();
      scrolled += event.deltaMode === WheelEvent.DOM_DELTA_PIXEL ? event.deltaY : Math.sign(event.deltaY) * WHEEL_STEP;
      if (Math.abs(scrolled) < WHEEL_STEP) return;
      report(event, scrolled < 0 ? 64 : 65);
      scrolled = 0;
    }, { passive: false });
  }
}

// Handle OSC 52, with which the explorer copies the selected text.
function copy(data) {
  const bytes = Uint8Array.from(atob(data.split(";")[1]), (byte) => byte.charCodeAt(0));
  navigator.clipboard?.writeText(new TextDecoder().decode(bytes)).catch((error) => console.info("Cannot copy:", error.message));
  return true;
}
