// Gives each figure a transparent page of its own size. They arrive as JSON, as a deck does.

#let content = json(bytes(sys.inputs.content))

#set document(date: none)
#set page(width: auto, height: auto, margin: 0pt, fill: none)
#set text(..content.language)

#for picture in content.pictures {
  page(image(
    bytes(picture.svg),
    format: "svg",
    alt: picture.description,
    width: picture.width * content.scale * 1pt,
  ))
}
