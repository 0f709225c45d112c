// The widths of characters for xterm.js, by the rules of raftviz.style.graphemes. raftviz.web.widths
// writes the table. RANGES has a sorted [first, last, width] for the characters that do not take one cell.
import { RANGES, WIDE_AS_EMOJI } from "./width-table.js";

const JOINER = 0x200d; // puts the next character into the cells of the previous one
const EMOJI_SELECTOR = 0xfe0f; // widens the characters of WIDE_AS_EMOJI
const SPACING_MARK = /\p{Mc}/u;
const REGIONAL_INDICATOR = /\p{Regional_Indicator}/u; // two make a flag

function wcwidth(code) {
  let [low, high] = [0, RANGES.length - 1];
  while (low <= high) {
    const middle = (low + high) >> 1;
    const [first, last, width] = RANGES[middle];
    if (code < first) high = middle - 1;
    else if (code > last) low = middle + 1;
    else return width;
  }
  return 1;
}

// Return whether a character of one cell makes a wide grapheme of the narrow one before it.
function takesSecondCell(code, previous) {
  if (code < 0x80) return false; // the usual case
  const [character, before] = [String.fromCodePoint(code), String.fromCodePoint(previous)];
  return SPACING_MARK.test(character) || (REGIONAL_INDICATOR.test(character) && REGIONAL_INDICATOR.test(before));
}

// xterm.js packs a character's properties into a number: a state, for which this uses the code point,
// the width of its cluster in two bits, and whether it joins the preceding character in one.
function charProperties(code, preceding) {
  const [previous, previousWidth] = [preceding >> 3, (preceding >> 1) & 3];
  let width = wcwidth(code);
  let joins = previousWidth > 0 && (width === 0 || previous === JOINER);
  if (joins) width = code === EMOJI_SELECTOR && WIDE_AS_EMOJI.includes(previous) ? 2 : previousWidth;
  else if (previousWidth === 1 && width === 1 && takesSecondCell(code, previous)) [joins, width] = [true, 2];
  return (code << 3) | (width << 1) | joins;
}

export function useRichWidths({ unicode }) {
  unicode.register({ version: "rich", wcwidth, charProperties });
  unicode.activeVersion = "rich";
}
