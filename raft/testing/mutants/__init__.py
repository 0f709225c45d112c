"""Which rules can be broken on purpose, to show what each is for and to test the tests?"""

from raft.core.compat import keep_old_names

keep_old_names(__name__)
