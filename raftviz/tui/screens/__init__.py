"""Which screens are there? The main one, and dialogs for help, messages and sharing."""
