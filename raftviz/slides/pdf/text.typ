// Sets the runs and the nodes that prose.py encodes.
//
// `width` is always that of the column, and `colours` are those of the theme.

#let mono = "DejaVu Sans Mono"
#let sans = ("Liberation Sans", mono)
// Code is this much smaller than the text around it, so that its letters look as large.
#let code-scale = 0.92
#let min-code-size = 14pt
#let paragraph-gap = 0.4em
#let indent = 30pt
#let cell-padding = 8pt
#let widest-letter = 44pt

#let direction-of(node) = (ltr: ltr, rtl: rtl).at(node.direction)

#let height-of(body, width) = measure(block(width: width, body)).height

// Lets a word that is wider than its column break anywhere. Japanese and the like do so anyway.
#let folding(width, body) = {
  let letters = str(calc.max(2, int(width / widest-letter)))
  show regex("[^\s\p{Han}\p{Hiragana}\p{Katakana}]{" + letters + ",}"): word => context {
    if measure(word).width > width { word.text.clusters().map(box).join() } else { word }
  }
  body
}

#let run-of(run) = {
  let body = if run.at("code", default: false) { raw(run.text) } else { text(run.text) }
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
  let part-of(sentences) = toned(node.tone, colours, par(line-of(sentences.flatten())))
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
  let code = raw(node.text, block: true)
  let fitting = text.size * (width / calc.max(measure(code).width, 1pt))
  set text(size: calc.max(min-code-size, calc.min(fitting - 0.01pt, text.size)))
  context block(breakable: room != none and height-of(code, width) > room, code)
}

#let table-of(node, width, colours) = {
  let (head, ..rows) = node.rows
  let column-width = width / head.len()
  let padding = calc.min(cell-padding, column-width / 8)
  let cell-of(runs) = folding(column-width - 2 * padding, line-of(runs))
  table(
    columns: head.len(),
    inset: (x: padding, y: 2pt),
    stroke: (_, row) => if row == 0 { (bottom: colours.line) },
    table.header(..head.map(runs => strong(cell-of(runs)))),
    ..rows.map(row => row.map(cell-of)).sum(default: ()),
  )
}

// `room` is the height that a page has for the nodes, or none to keep each paragraph whole.
#let nodes-of(nodes, width, room, colours) = for node in nodes {
  let nested(nodes) = nodes-of(nodes, width - indent, room, colours)
  let kind = node.kind
  set text(dir: direction-of(node))
  if kind == "paragraph" {
    folding(width, paragraph-of(node, width, room, colours))
  } else if kind == "choice" {
    choice-of(node, width, colours)
  } else if kind == "code" {
    folding(width, code-of(node, width, room))
  } else if kind == "bullets" {
    list(..node.items.map(nested))
  } else if kind == "numbers" {
    enum(start: node.start, ..node.items.map(nested))
  } else if kind == "quote" {
    block(inset: (left: indent / 2), stroke: (left: 2pt + colours.line), nested(node.nodes))
  } else if kind == "table" {
    table-of(node, width, colours)
  } else if kind == "rule" {
    line(length: 100%, stroke: colours.line)
  }
}
