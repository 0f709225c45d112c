"""How is a command written? One module per family; ``raftviz.lab.commands`` executes them."""
