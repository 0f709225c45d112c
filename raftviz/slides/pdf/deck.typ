// Lays out the pages that content.py encodes. All text arrives as JSON, and is never evaluated.
//
// A picture's `scale` is the size of its text. Its own lengths are multiples of that.

#import "text.typ": *

#let deck = json(bytes(sys.inputs.content))
#let colours = deck.colours.pairs().map(((name, hex)) => (name, rgb(hex))).to-dict()

#let (page-width, page-height) = (960pt, 540pt)
// Projectors crop the edges. A picture goes further than text only to stay legible.
#let margin = (x: 30pt, top: 12pt, bottom: 14pt)
#let picture-margin = 12pt
#let width = page-width - 2 * margin.x
#let height = page-height - margin.top - margin.bottom
#let (gap, max-gap) = (6pt, 16pt)
#let column-gap = 24pt
// A low picture gets this share of the spare height above it, and as much below it.
#let share-of-spare = 0.3

#let title-sizes = (26pt, 24pt, 22pt, 20pt)
#let max-title-height = height / 4
#let strip-size = 16pt
// Of each list, a page takes the first size at which it holds its whole text.
#let sizes-with-picture = (20pt, 19pt, 18pt)
#let sizes-without-picture = (26pt, 24pt, 22pt, 20pt, 18pt)
#let cover-sizes = (44pt, 32pt, 20pt)

// Prose continues on another page rather than push a picture below `legible-scale`. Choices must
// be seen together, and push it down to `min-scale`. If that is not enough, they get their own page.
#let (max-scale, legible-scale, min-scale) = (22pt, 18pt, 14pt)
// The room that a picture leaves for text: three lines below it, or a column beside it.
#let min-text-height = 72pt
#let min-text-width = 320pt

#set document(title: deck.title, date: none)
#set page(
  width: page-width,
  height: page-height,
  margin: margin,
  fill: colours.paper,
  foreground: context place(
    bottom + right,
    dx: -6pt,
    dy: -6pt,
    pdf.artifact(text(size: 10pt, fill: colours.dim, str(here().page()))),
  ),
)
// The edges make each line's box hold all of its glyphs, so that boxes which touch do not overlap.
#set text(fill: colours.ink, top-edge: 0.92em, bottom-edge: -0.24em)
// Typst's own fallback would set prose in its font for mathematics. Each text states its direction.
#let families = families-of(deck.families)
#set text(font: families, fallback: false, dir: ltr, ..deck.language)
#set text(ligatures: false, overhang: false)
#set par(leading: 0.04em, spacing: paragraph-gap)
#set block(spacing: paragraph-gap)
#set list(spacing: paragraph-gap)
#set enum(spacing: paragraph-gap)
#show raw: set text(font: (mono, ..families), size: code-scale * 1.25em) // Typst's has 0.8em
#show heading: set block(spacing: 0pt)
#show heading.where(bookmarked: true): none

#let first-that(sizes, fits, otherwise) = {
  let size = sizes.find(fits)
  if size == none { otherwise } else { size }
}

#let too-long(slide) = "the title '" + slide.short-title + "' is too long for a slide; shorten it"

#let check-width(slide) = for node in slide.body {
  let what = if node.kind == "table" {
    "a table has too many columns for a slide; divide it"
  } else {
    "a list or a quotation is nested too deeply for a slide; flatten it"
  }
  assert(least-width(node) <= width, message: "under '" + slide.short-title + "', " + what)
}

#let title-of(slide, size, width) = {
  show heading: set text(size: size)
  set text(dir: direction-of(slide.title))
  folding(width, heading(bookmarked: false, line-of(slide.title.runs)))
}

// The title, on one line if some size allows that, and the strip.
#let header-of(slide) = {
  let parts = slide.strip.map(part => toned(part.tone, colours, line-of(part.runs)))
  let strip = text(size: strip-size, dir: ltr, fill: colours.dim, parts.join(" · "))
  let strip-width = calc.min(measure(strip).width, width / 2)
  let title-width = if parts == () { width } else { width - strip-width - column-gap }
  let is-one-line(size) = measure(title-of(slide, size, width)).width <= title-width
  let size = first-that(title-sizes, is-one-line, title-sizes.last())
  let title = title-of(slide, size, title-width)
  assert(height-of(title, title-width) <= max-title-height, message: too-long(slide))
  set text(dir: direction-of(slide.title))
  grid(
    columns: (title-width, 1fr, strip-width),
    align: (start + horizon, auto, end + horizon),
    title, block(height: title-sizes.first() * 1.16), strip,
  )
}

#let header-height(slides) = {
  calc.max(0pt, ..slides.map(slide => height-of(header-of(slide), width))) + gap
}

#let is-asked(node) = node.kind == "choice" or node.at("tone", default: none) == "question"
#let ends-with-choice(slide) = slide.body != () and slide.body.last().kind == "choice"

// A question and its choices are divided only if they are taller than the `room` on a page.
#let body-of(slide, size, width, room) = {
  set text(size: size)
  let start = if ends-with-choice(slide) { slide.body.position(is-asked) }
  context if start == none {
    nodes-of(slide.body, width, room, colours)
  } else {
    let asked = nodes-of(slide.body.slice(start), width, room, colours)
    nodes-of(slide.body.slice(0, start), width, room, colours)
    block(breakable: room != none and height-of(asked, width) > room + 0.01pt, asked)
  }
}

// A slide without the text that follows its last choice.
#let up-to-last-choice(slide) = {
  let body = slide.body
  while body != () and body.last().kind != "choice" { let _ = body.pop() }
  slide + (body: body)
}

#let tallest-body(slides, size, width) = calc.max(
  0pt,
  ..slides.map(slide => height-of(body-of(slide, size, width, none), width)),
)

// A group's *frame* has the scale of its pictures, and the upper left corners of picture and text.
// A text that has room to spare moves down by at most `slack`, away from the picture.
// `extent` is the size of the largest picture, and `room` is the height below the header.
#let text-below(slides, extent, room) = {
  let scale-above(text-height) = (room - gap - text-height) / extent.height
  let (largest, .., smallest) = sizes-with-picture
  let beyond-margins = calc.min(legible-scale, (page-width - 2 * picture-margin) / extent.width)
  let widest = calc.min(max-scale, calc.max(width / extent.width, beyond-margins))
  let tallest = tallest-body(slides, largest, width)
  let legible = calc.min(legible-scale, scale-above(min-text-height))
  let for-prose = calc.max(scale-above(tallest + 2 * (max-gap - gap)), legible)
  // Each size of a text is set anew, which is slow. Choices matter only if some text does not fit.
  let is-tight = scale-above(tallest) < calc.min(widest, legible)
  let questions = if is-tight { slides.map(up-to-last-choice) } else { () }
  let for-choices = questions.map(slide => scale-above(tallest-body((slide,), smallest, width)))
  let scale = calc.min(widest, for-prose, ..for-choices.filter(scale => scale >= min-scale))
  let spare = room - scale * extent.height - gap - tallest
  let padding = calc.max(0pt, calc.min(spare / 2, max-gap - gap), spare * share-of-spare)
  (
    scale: scale,
    picture: (left: (width - scale * extent.width) / 2, top: padding),
    text: (left: 0pt, top: scale * extent.height + gap + 2 * padding),
    slack: calc.max(0pt, 2 * (max-gap - gap) - padding),
  )
}

#let text-beside(extent, room) = {
  let widest = (width - min-text-width - column-gap) / extent.width
  let scale = calc.min(max-scale, widest, room / extent.height)
  (
    scale: scale,
    picture: (left: 0pt, top: 0pt),
    text: (left: scale * extent.width + column-gap, top: 0pt),
    slack: 0pt,
  )
}

#let frame-of(slides, room) = {
  let pictures = slides.map(slide => slide.picture)
  let extent = (
    width: calc.max(..pictures.map(picture => picture.width)),
    height: calc.max(..pictures.map(picture => picture.height)),
  )
  let below = text-below(slides, extent, room)
  let beside = text-beside(extent, room)
  let nodes = slides.map(slide => slide.body).flatten()
  let needs-width = nodes.any(node => is-rigid(node) or least-width(node) > min-text-width)
  if beside.scale > below.scale and not needs-width { beside } else { below }
}

#let picture-of(picture, frame, header) = {
  place(top + left, dx: frame.picture.left, dy: header + frame.picture.top, image(
    bytes(picture.svg),
    format: "svg",
    alt: picture.description,
    width: picture.width * frame.scale,
    height: picture.height * frame.scale,
  ))
}

// A page with `head` above its text. If the text continues, the next page repeats `head`.
#let page-of(slide, head, head-height, left, sizes) = {
  let (width, room) = (width - left, height - head-height)
  let fits(size) = height-of(body-of(slide, size, width, none), width) <= room + 0.01pt
  let size = first-that(sizes, fits, sizes-with-picture.first())
  page({
    if slide.bookmark != "" { place(pdf.artifact(heading(bookmarked: true, slide.bookmark))) }
    grid(
      columns: 100%,
      grid.header(block(height: head-height, width: 100%, breakable: false, head)),
      pad(left: left, body-of(slide, size, width, room)),
    )
  })
}

#let cover-of(slide) = {
  let fits(size) = height-of(title-of(slide, size, width), width) <= max-title-height
  let size = cover-sizes.find(fits)
  assert(size != none, message: too-long(slide))
  let head = {
    set text(dir: direction-of(slide.title))
    v(height / 4)
    title-of(slide, size, width)
    block(above: 12pt, line(length: 120pt, stroke: 3pt + colours.accent))
    v(18pt)
  }
  page-of(slide, head, height-of(head, width), 0pt, sizes-without-picture)
}

// The index from which a body needs a page without the picture, or none. Neither a question with
// its choices, nor code, nor a table is divided to fit the `room` that the picture leaves.
#let start-of-overflow(slide, width, room) = {
  let fits(body, size) = tallest-body((slide + (body: body),), size, width) <= room + 0.01pt
  let (largest, .., smallest) = sizes-with-picture
  if fits(slide.body, largest) or fits(slide.body, smallest) { return none }
  if not fits(up-to-last-choice(slide).body, smallest) {
    return slide.body.position(node => is-rigid(node) or is-asked(node))
  }
  slide.body.position(node => is-rigid(node) and not fits((node,), largest))
}

#let plain-page-of(slide) = {
  let head-height = header-height((slide,)) + max-gap
  page-of(slide, header-of(slide), head-height, 0pt, sizes-without-picture)
}

// A question that has no room beside its picture does without it, if an earlier page has shown it.
#let illustrated-pages-of(slide, frame, header, is-picture-known) = {
  let head = header-of(slide) + picture-of(slide.picture, frame, header)
  let text-height = tallest-body((slide,), sizes-with-picture.first(), width - frame.text.left)
  let spare = calc.max(0pt, height - header - frame.text.top - text-height)
  let head-height = header + frame.text.top + calc.min(frame.slack, spare / 2)
  let with-picture(slide) = page-of(slide, head, head-height, frame.text.left, sizes-with-picture)
  let start = start-of-overflow(slide, width - frame.text.left, height - head-height)
  if start == none {
    with-picture(slide)
  } else if is-picture-known and ends-with-choice(slide) {
    plain-page-of(slide)
  } else {
    with-picture(slide + (body: slide.body.slice(0, start)))
    plain-page-of(slide + (body: slide.body.slice(start), bookmark: ""))
  }
}

#let group-of(slides) = context {
  for slide in slides { check-width(slide) }
  let illustrated = slides.filter(slide => slide.picture != none)
  let header = header-height(illustrated)
  let frame = if illustrated != () { frame-of(illustrated, height - header) }
  for (index, slide) in slides.enumerate() {
    if slide.is-cover {
      cover-of(slide)
    } else if slide.picture == none {
      plain-page-of(slide)
    } else {
      let is-picture-known = slides.slice(0, index).any(other => other.picture == slide.picture)
      illustrated-pages-of(slide, frame, header, is-picture-known)
    }
  }
}

#deck.groups.map(group-of).join()
