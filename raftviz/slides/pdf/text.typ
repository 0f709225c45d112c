// Sets the runs and the nodes that prose.py encodes.
//
// `width` is always that of the column, and `colours` are those of the theme.

#let mono = "DejaVu Sans Mono"
// Code is this much smaller than the text around it, so that its letters look as large.
#let code-scale = 0.92
// Code and tables shrink to this size.
#let min-size = 14pt
#let table-sizes = (18pt, 16pt, min-size)
#let paragraph-gap = 0.4em
#let indent = 30pt
#let cell-padding = 8pt
#let widest-letter = 44pt
// A nested list needs this width for its text, and a table's column for about two letters.
#let (min-list-width, min-column-width) = (120pt, 24pt)

// The names and the coverages that families.py encodes.
#let families-of(families) = families.map(family => {
  if type(family) == str { family } else { (name: family.name, covers: regex(family.covers)) }
})

#let direction-of(node) = (ltr: ltr, rtl: rtl).at(node.direction)

#let height-of(body, width) = measure(block(width: width, body)).height

// Typst ends a line within a run of these scripts, unless its rules and dictionaries find no place.
#let spaceless = "\p{Han}\p{Hiragana}\p{Katakana}\p{Thai}\p{Lao}\p{Khmer}\p{Myanmar}"
#let in-word = "[^ \\n\u{200b}" + spaceless + "]"
#let any-word = regex(in-word + "+")

// Lets a word that is wider than its column break anywhere.
#let folding(width, body) = {
  let many = "{" + str(calc.max(2, int(width / widest-letter))) + ",}"
  let folded(word) = word.text.clusters().join("\u{200b}")
  show regex(in-word + many): word => context {
    if measure(word).width > width + 0.01pt { folded(word) } else { word }
  }
  show regex("[" + spaceless + "]" + many): words => context {
    let line = measure(words)
    let lines = calc.round(height-of(words, width) / line.height)
    if line.width > lines * width + 0.01pt { folded(words) } else { words }
  }
  body
}

// In a right-to-left line, the colon of `:put x 1` stays on its left.
#let inline-code(code) = context {
  if text.dir == rtl { "\u{2066}" + raw(code) + "\u{2069}" } else { raw(code) }
}

#let run-of(run) = {
  let body = if run.at("code", default: false) { inline-code(run.text) } else { text(run.text) }
  if "sub" in run { body = sub(body, typographic: false, size: 0.8em, baseline: 0.15em) }
  if "strong" in run { body = strong(body) }
  if "em" in run { body = emph(body) }
  if "s" in run { body = strike(body) }
  if "address" in run { body = link(run.address, underline(body)) }
  body
}

#let line-of(runs) = runs.map(run-of).sum(default: [])

#let toned(tone, colours, body) = {
  set text(weight: "bold") if tone in ("question", "good", "bad")
  set text(fill: colours.good) if tone == "good"
  set text(fill: colours.bad) if tone == "bad"
  set text(fill: colours.dim) if tone in ("remark", "hint")
  body
}

// A paragraph that is taller than the `room` on a page is divided between its sentences.
#let paragraph-of(node, width, room, colours) = {
  let part-of(sentences) = {
    folding(width, toned(node.tone, colours, par(line-of(sentences.flatten()))))
  }
  let fits(sentences) = room == none or height-of(part-of(sentences), width) <= room
  let parts = (node.sentences,)
  if not fits(node.sentences) {
    parts = ((),)
    for sentence in node.sentences {
      if parts.last() != () and not fits(parts.last() + (sentence,)) { parts.push(()) }
      parts.last().push(sentence)
    }
  }
  for part in parts { block(breakable: not fits(part), part-of(part)) }
}

// The verdict changes neither the width nor the place of a choice.
#let choice-of(node, width, colours) = {
  let (colour, sign) = (
    right: (colours.good, "✓"),
    wrong: (colours.bad, "×"),
  ).at(node.mark, default: (colours.accent, none))
  let letter = text(fill: colour, strong(node.letter))
  let body = folding(width - 2 * indent, line-of(node.runs))
  if sign != none { body = text(fill: colour, body + sym.space.nobreak + strong(sign)) }
  block(spacing: 0.15em, grid(columns: (indent, 1fr), letter, body))
}

// Code shrinks rather than wraps, as long as it stays legible. It is whole on one page if it fits.
#let code-of(node, width, room) = context {
  let lines = text(dir: ltr, raw(node.text, block: true))
  let fitting = text.size * (width / calc.max(measure(lines).width, 1pt))
  let code = folding(width, lines)
  set text(size: calc.max(min-size, calc.min(fitting - 0.01pt, text.size)))
  context block(breakable: room != none and height-of(code, width) > room, code)
}

// The widths that a column needs for its longest word, and for its longest cell on one line.
#let needs-of(cells) = {
  let words-of(run) = run.text.matches(any-word).map(word => run + (text: word.text))
  let widest(lines) = calc.max(1pt, ..lines.map(runs => measure(line-of(runs)).width))
  let spaced(runs) = runs.map(words-of).flatten().map(word => (word,))
  let line = widest(cells)
  let word = calc.max(widest(cells.map(spaced).sum()), calc.min(line, min-column-width))
  (word: word, line: calc.max(word, line))
}

// Cuts the largest of some widths to one length, so that together they have at most `total`.
#let capped(widths, total) = {
  let (cap, left) = (total, total)
  for (index, width) in widths.sorted().enumerate() {
    cap = left / (widths.len() - index)
    if width > cap { break }
    left -= width
  }
  widths.map(width => calc.min(width, cap))
}

// Each column gets room for its longest word, and a share of the rest as its lines need it.
#let column-widths(needs, total) = {
  let words = needs.map(need => need.word).sum()
  let lines = needs.map(need => need.line).sum()
  if words >= total { return capped(needs.map(need => need.word), total) }
  let share = if lines <= total { 1 } else { (total - words) / (lines - words) }
  needs.map(need => need.word + share * (need.line - need.word))
}

// Returns the function that makes a table of some `cells`, the one that makes a row's cells, and
// whether a word must be folded, all for the current size of text.
#let table-plan(node, width, colours) = {
  let count = node.alignments.len()
  let padding = calc.min(cell-padding, width / count / 8)
  let total = width - 2 * padding * count
  let needs = range(count).map(column => needs-of(node.rows.map(row => row.at(column))))
  let widths = column-widths(needs, total)
  let folds = needs.map(need => need.word).sum() > total
  let cell-of((runs, width, need)) = {
    if need.line > width + 0.01pt { folding(width, line-of(runs)) } else { line-of(runs) }
  }
  let alignments = (start: start, left: left, center: center, right: right)
  let table-with = table.with(
    columns: widths.map(width => width + 2 * padding + 0.02pt),
    align: node.alignments.map(name => alignments.at(name)),
    inset: (x: padding, y: 2pt),
    stroke: (_, row) => if row == 0 { (bottom: colours.line) },
  )
  (table-with: table-with, cells-of: row => row.zip(widths, needs).map(cell-of), folds: folds)
}

// A table that continues on other pages. A low row stays whole, and a low header repeats.
#let divided-table(node, width, room, colours) = {
  let (table-with, cells-of) = table-plan(node, width, colours)
  let is-low(row) = height-of(table-with(..cells-of(row)), width) <= room / 2
  let row-of(row) = cells-of(row).map(table.cell.with(breakable: not is-low(row)))
  let (head, ..rows) = node.rows
  let header = if is-low(head) { table.header(..row-of(head)) } else { row-of(head) }
  table-with(..(header, rows.map(row-of)).flatten())
}

// A table shrinks rather than folds a word or leaves its page, as long as it stays legible.
#let table-of(node, width, room, colours) = context {
  let (table-with, cells-of, folds) = table-plan(node, width, colours)
  let (head, ..rows) = node.rows.map(cells-of)
  let whole = table-with(table.header(..head), ..rows.flatten())
  let fits = room == none or height-of(whole, width) <= room + 0.01pt
  if (folds or not fits) and text.size > min-size {
    set text(size: table-sizes.find(size => size < text.size))
    table-of(node, width, room, colours)
  } else if fits {
    block(breakable: false, whole)
  } else {
    divided-table(node, width, room, colours)
  }
}

#let children-of(node) = node.at("items", default: node.at("nodes", default: ())).flatten()

// Whether a node is or holds code or a table, which a page neither narrows nor divides if it can.
#let is-rigid(node) = node.kind in ("code", "table") or children-of(node).any(is-rigid)

// The width that a node's markers take from its text.
#let indent-of(node) = {
  if node.kind != "numbers" { return indent }
  let digits = str(node.start + node.items.len()).len()
  indent + (digits - 1) * indent / 2
}

// The narrowest column that can hold a node.
#let least-width(node) = {
  if node.kind == "table" { return node.alignments.len() * min-column-width }
  let children = children-of(node)
  if children == () { return min-list-width }
  indent-of(node) + calc.max(..children.map(least-width))
}

// `room` is the height that a page has for the nodes, or none to keep each paragraph whole.
#let nodes-of(nodes, width, room, colours) = for node in nodes {
  let nested(nodes) = nodes-of(nodes, width - indent-of(node), room, colours)
  let kind = node.kind
  set text(dir: direction-of(node))
  if kind == "paragraph" {
    paragraph-of(node, width, room, colours)
  } else if kind == "choice" {
    choice-of(node, width, colours)
  } else if kind == "code" {
    code-of(node, width, room)
  } else if kind == "bullets" {
    list(..node.items.map(nested))
  } else if kind == "numbers" {
    enum(start: node.start, ..node.items.map(nested))
  } else if kind == "quote" {
    let side = if node.direction == "rtl" { "right" } else { "left" }
    block(inset: ((side): indent / 2), stroke: ((side): 2pt + colours.line), nested(node.nodes))
  } else if kind == "table" {
    table-of(node, width, room, colours)
  } else if kind == "rule" {
    line(length: 100%, stroke: colours.line)
  }
}
