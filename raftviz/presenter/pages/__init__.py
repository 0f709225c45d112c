"""How is a sheet set in cells? ``typeset`` makes rows, ``box`` pages, and ``pager`` turns them."""
