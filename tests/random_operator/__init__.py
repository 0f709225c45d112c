"""A seeded random operator, who runs real servers and clients in simulated time.

``careless`` mixes up histories, ``meddling`` mixes up the directories, ids, addresses and releases
of one cluster, and ``correct`` makes no mistake but suffers faults. All act on a ``site``, which
the ``checker`` watches. Run ``python -m tests.random_operator --seeds 1..100``.
"""
