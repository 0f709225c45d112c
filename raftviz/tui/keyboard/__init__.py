"""Which of the table's keys has the user pressed, or is the key text?"""
