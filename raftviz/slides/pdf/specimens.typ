// A page for each of some characters, to find those that some families of fonts lack.
#import "text.typ": families-of

#let specimens = json(bytes(sys.inputs.content))
#set page(width: 40pt, height: 40pt, margin: 0pt)
#set text(font: families-of(specimens.families), fallback: specimens.fallback, dir: ltr)
#specimens.characters.map(character => page(character)).join()
