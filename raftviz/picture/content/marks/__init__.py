"""What does the picture note on a server's log: votes, replies, lost entries and snapshots?"""
