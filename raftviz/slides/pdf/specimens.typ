// A page for each of some characters, to find those that no font has.
#import "text.typ": sans
#set page(width: 40pt, height: 40pt, margin: 0pt)
#set text(font: sans, lang: "en", dir: ltr)
#json(bytes(sys.inputs.content)).map(character => page(character)).join()
