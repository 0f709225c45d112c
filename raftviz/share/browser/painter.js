// Paints terminal cells on a canvas, for the web explorer and for the guests' page.
//
// A cell is a whole number of device pixels, and block elements and box drawing are painted as
// shapes, because a font's glyphs leave gaps between cells.
class CellPainter {
  static BOLD = 1;
  static ITALIC = 2;
  static UNDERLINE = 4;
  static #FONTS = '"DejaVu Sans Mono", ui-monospace, Menlo, Consolas, "Liberation Mono", monospace';

  // The left, right, upper and lower arms of U+2500 to U+257F: 1 is light, 2 heavy and 3 double.
  static #ARMS = `
    1100 2200 0011 0022 1100 2200 0011 0022 1100 2200 0011 0022 0101 0201 0102 0202
    1001 2001 1002 2002 0110 0210 0120 0220 1010 2010 1020 2020 0111 0211 0121 0112
    0122 0221 0212 0222 1011 2011 1021 1012 1022 2021 2012 2022 1101 2101 1201 2201
    1102 2102 1202 2202 1110 2110 1210 2210 1120 2120 1220 2220 1111 2111 1211 2211
    1121 1112 1122 2121 1221 2112 1212 2221 2212 2122 1222 2222 1100 2200 0011 0022
    3300 0033 0301 0103 0303 3001 1003 3003 0310 0130 0330 3010 1030 3030 0311 0133
    0333 3011 1033 3033 3301 1103 3303 3310 1130 3330 3311 1133 3333 0101 1001 1010
    0110 0000 0000 0000 1000 0010 0100 0001 2000 0020 0200 0002 1200 0012 2100 0021
  `.trim().split(/\s+/).map((arms) => [...arms].map(Number));
  static #DASHES = { "╌": 2, "╍": 2, "╎": 2, "╏": 2, "┄": 3, "┅": 3, "┆": 3, "┇": 3, "┈": 4, "┉": 4, "┊": 4, "┋": 4 };
  // The quadrants of U+2596 to U+259F: 1 is upper left, 2 upper right, 4 lower left, 8 lower right.
  static #QUADRANTS = [4, 8, 1, 13, 9, 7, 11, 2, 6, 14];
  // The scripts whose letters change their order or shape within a phrase, such as Arabic and Devanagari.
  static #SHAPED = /^[\u0590-\u109f\u1780-\u18af\ufb1d-\ufdff\ufe70-\ufefc]/;

  #rows = []; // for each row, what its cells hold
  #shapedRows = new Set(); // those that have such letters
  #dueRows = new Set();
  #pen;
  #width;
  #height;
  #fontStyle = -1;

  // Resize the canvas to "columns" by "rows" cells of "width" by "height" device pixels.
  constructor(canvas, columns, rows, width, height) {
    [this.#width, this.#height] = [width, height];
    [canvas.width, canvas.height] = [columns * width, rows * height];
    canvas.style.width = `${canvas.width / devicePixelRatio}px`;
    canvas.style.height = `${canvas.height / devicePixelRatio}px`;
    this.#pen = canvas.getContext("2d", { alpha: false });
    this.#pen.textAlign = "center";
    this.#pen.textBaseline = "middle";
  }

  // Paint one glyph, which covers "span" cells. "ink" and "back" are CSS colours.
  paint(column, row, glyph, span, ink, back, flags) {
    const cell = { glyph, span, ink, back, flags };
    (this.#rows[row] ??= [])[column] = cell;
    if (CellPainter.#SHAPED.test(glyph)) this.#shapedRows.add(row);
    if (!this.#shapedRows.has(row)) this.#draw(column, row, cell);
    else if (!this.#dueRows.has(row)) {
      this.#dueRows.add(row);
      queueMicrotask(() => this.#drawRow(row)); // once the caller has painted all changed cells
    }
  }

  // Draw a whole row, each phrase of a shaped script as one text.
  #drawRow(row) {
    const cells = this.#rows[row];
    this.#dueRows.delete(row);
    if (!cells.some(({ glyph }) => CellPainter.#SHAPED.test(glyph))) this.#shapedRows.delete(row);
    for (let column = 0; column < cells.length;) {
      const phrase = cells[column] && CellPainter.#phraseAt(cells, column);
      if (phrase) this.#draw(column, row, phrase);
      column += phrase?.span ?? 1;
    }
  }

  // Return a cell, extended by the shaped letters of its style that follow, and single blanks between them.
  static #phraseAt(cells, start) {
    const phrase = { ...cells[start] };
    const belongs = (cell) => cell && CellPainter.#SHAPED.test(cell.glyph)
      && cell.ink === phrase.ink && cell.back === phrase.back && cell.flags === phrase.flags;
    if (!belongs(phrase)) return phrase;
    for (;;) {
      const end = start + phrase.span;
      const gap = cells[end]?.glyph === " " && cells[end].back === phrase.back ? " " : "";
      const next = cells[end + gap.length];
      if (!belongs(next)) return phrase;
      phrase.glyph += gap + next.glyph;
      phrase.span += gap.length + next.span;
    }
  }

  #draw(column, row, { glyph, span, ink, back, flags }) {
    const pen = this.#pen;
    const [x, y, w, h] = [column * this.#width, row * this.#height, span * this.#width, this.#height];
    pen.fillStyle = back;
    pen.fillRect(x, y, w, h);
    if (glyph <= " " && !(flags & CellPainter.UNDERLINE)) return;
    pen.fillStyle = ink;
    if (flags & CellPainter.UNDERLINE) pen.fillRect(x, y + h - 2 * this.#thin, w, this.#thin);
    const code = glyph.codePointAt(0);
    if (code >= 0x2580 && code < 0x25a0) this.#block(code - 0x2580, x, y);
    else if (code >= 0x256d && code <= 0x2570) this.#arc(CellPainter.#ARMS[code - 0x2500], x, y);
    else if (glyph in CellPainter.#DASHES) this.#dashes(CellPainter.#ARMS[code - 0x2500], CellPainter.#DASHES[glyph], x, y);
    else if (CellPainter.#ARMS[code - 0x2500]?.some(Boolean)) this.#lines(CellPainter.#ARMS[code - 0x2500], x, y, back);
    else this.#text(glyph, x, y, w, flags & (CellPainter.BOLD | CellPainter.ITALIC));
  }

  get #thin() {
    return Math.max(1, Math.round(this.#width / 9));
  }

  #text(glyph, x, y, w, style) {
    const pen = this.#pen;
    if (style !== this.#fontStyle) { // setting a font is slow
      this.#fontStyle = style;
      const manner = `${style & CellPainter.ITALIC ? "italic " : ""}${style & CellPainter.BOLD ? "bold " : ""}`;
      pen.font = `${manner}${this.#width * 1.66}px ${CellPainter.#FONTS}`;
    }
    pen.save(); // Only changed cells are painted, so nothing may spill into a neighbour.
    pen.beginPath();
    pen.rect(x, y, w, this.#height);
    pen.clip();
    // Without the variation selector, some phones draw arrows as emoji.
    const isSymbol = glyph > "\xff" && w === this.#width;
    pen.fillText(isSymbol ? `${glyph}\ufe0e` : glyph, x + w / 2, y + Math.round(this.#height * 0.53), w * 1.1);
    pen.restore();
  }

  #block(index, x, y) {
    // Fill a rectangle given in eighths of the cell. Rounding its edges makes complements meet.
    const fill = (left, top, right, bottom) => {
      const [x0, x1] = [left, right].map((eighths) => Math.round((eighths * this.#width) / 8));
      const [y0, y1] = [top, bottom].map((eighths) => Math.round((eighths * this.#height) / 8));
      this.#pen.fillRect(x + x0, y + y0, x1 - x0, y1 - y0);
    };
    if (index === 0) fill(0, 0, 8, 4);
    else if (index <= 8) fill(0, 8 - index, 8, 8);
    else if (index < 16) fill(0, 0, 16 - index, 8);
    else if (index === 16) fill(4, 0, 8, 8);
    else if (index < 20) {
      this.#pen.globalAlpha = (index - 16) / 4;
      fill(0, 0, 8, 8);
      this.#pen.globalAlpha = 1;
    } else if (index === 20) fill(0, 0, 8, 1);
    else if (index === 21) fill(7, 0, 8, 8);
    else {
      for (let quadrant = 0; quadrant < 4; quadrant++) {
        const [left, top] = [4 * (quadrant & 1), 2 * (quadrant & 2)];
        if ((CellPainter.#QUADRANTS[index - 22] >> quadrant) & 1) fill(left, top, left + 4, top + 4);
      }
    }
  }

  // Return the offset that centres a line of this thickness in "length" pixels.
  static #centred(length, thickness) {
    return Math.floor((length - thickness) / 2);
  }

  #lines(arms, x, y, back) {
    this.#arms(arms.map((weight) => weight * this.#thin), x, y);
    if (!arms.includes(3)) return;
    this.#pen.fillStyle = back; // A double line is a thick one without its middle.
    this.#arms(arms.map((weight) => (weight === 3 ? this.#thin : 0)), x, y);
  }

  // Fill arms of these thicknesses. Each reaches across the lines that it meets.
  #arms([left, right, up, down], x, y) {
    const [pen, w, h, centred] = [this.#pen, this.#width, this.#height, CellPainter.#centred];
    const [across, along] = [Math.max(up, down), Math.max(left, right)];
    if (left) pen.fillRect(x, y + centred(h, left), centred(w, across) + across, left);
    if (right) pen.fillRect(x + centred(w, across), y + centred(h, right), w - centred(w, across), right);
    if (up) pen.fillRect(x + centred(w, up), y, up, centred(h, along) + along);
    if (down) pen.fillRect(x + centred(w, down), y + centred(h, along), down, h - centred(h, along));
  }

  #dashes([left, , up], count, x, y) {
    const [w, h, centred] = [this.#width, this.#height, CellPainter.#centred];
    const [thickness, period] = [(left || up) * this.#thin, (left ? w : h) / count];
    const length = Math.max(1, Math.round(period * 0.6));
    for (let dash = 0; dash < count; dash++) {
      const start = Math.round((dash + 0.2) * period);
      if (left) this.#pen.fillRect(x + start, y + centred(h, thickness), length, thickness);
      else this.#pen.fillRect(x + centred(w, thickness), y + start, thickness, length);
    }
  }

  #arc([left, , up], x, y) {
    const [pen, w, h, thin] = [this.#pen, this.#width, this.#height, this.#thin];
    const middleX = x + CellPainter.#centred(w, thin) + thin / 2;
    const middleY = y + CellPainter.#centred(h, thin) + thin / 2;
    const edgeX = left ? x : x + w;
    pen.strokeStyle = pen.fillStyle;
    pen.lineWidth = thin;
    pen.beginPath();
    pen.moveTo(middleX, up ? y : y + h);
    pen.arcTo(middleX, middleY, edgeX, middleY, Math.abs(edgeX - middleX));
    pen.stroke();
  }
}
