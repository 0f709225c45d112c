"""What does a command do? One module per family; ``raftviz.commands`` defines the syntax."""
