// Plays the frames of one scene on a canvas. raftviz.web.film describes them.
const CELL_SHAPE = { least: 1.9, most: 2.4 }; // a cell's height, as a multiple of its width

// Return the width and height, in device pixels, of the largest cells with which a grid fits an element.
// The live terminal takes the same cells after a film, so that the picture stays in place.
export function fittingCell(area, [columns, rows]) {
  const box = area.getBoundingClientRect();
  const widest = (box.width * devicePixelRatio) / columns;
  const tallest = (box.height * devicePixelRatio) / rows;
  const width = Math.max(2, Math.floor(Math.min(widest, tallest / CELL_SHAPE.least)));
  return [width, Math.max(4, Math.floor(Math.min(tallest, CELL_SHAPE.most * width)))];
}

export class Projector {
  #area;
  #canvas;
  #onprogress;
  #translate;
  #frames = [];
  #shown = 0; // how many of the frames are on the canvas
  #looks = [];
  #painter;
  #timer;

  // "area" holds the canvas. "onprogress" takes the share of the scene that has been played.
  // "translate" returns the colour in which a recorded one is painted.
  constructor(area, onprogress, translate) {
    this.#area = area;
    this.#canvas = area.querySelector("canvas");
    this.#onprogress = onprogress;
    this.#translate = translate;
    new ResizeObserver(() => this.repaint()).observe(area);
  }

  // Show the first frame at once, and each of the others at its time.
  play(frames) {
    this.stop();
    this.#frames = frames;
    this.#shown = 0;
    const duration = frames.at(-1)?.[0];
    const isPlaying = () => this.#shown < frames.length;
    // The clock starts after the first picture, which can take a slow device longer than a short scene.
    while (isPlaying() && frames[this.#shown][0] === 0) this.#paint(frames[this.#shown++][1]);
    const start = performance.now();
    const wait = () => start + frames[this.#shown][0] - performance.now();
    const advance = () => {
      while (isPlaying() && wait() <= 0) this.#paint(frames[this.#shown++][1]);
      this.#onprogress(isPlaying() ? frames[this.#shown - 1][0] / duration : 1);
      if (isPlaying()) this.#timer = setTimeout(advance, wait());
    };
    advance();
  }

  stop() {
    clearTimeout(this.#timer);
  }

  repaint() {
    for (const [, frame] of this.#frames.slice(0, this.#shown)) this.#paint(frame);
  }

  #paint({ size, ground, known, looks, runs }) {
    if (size) this.#clear(size, this.#translate(ground[1]));
    const translated = looks.map(([ink, back, flags]) => [this.#translate(ink), this.#translate(back), flags]);
    this.#looks.splice(known, looks.length, ...translated);
    for (let run = 0; run < runs.length; run += 4) {
      const [x, y, look, [...cells]] = runs.slice(run, run + 4);
      cells.forEach((glyph, n) => glyph && this.#painter.paint(x + n, y, glyph, cells[n + 1] === "" ? 2 : 1, ...this.#looks[look]));
    }
  }

  #clear(grid, colour) {
    this.#painter = new CellPainter(this.#canvas, ...grid, ...fittingCell(this.#area, grid));
    Object.assign(this.#canvas.getContext("2d"), { fillStyle: colour }).fillRect(0, 0, this.#canvas.width, this.#canvas.height);
  }
}
