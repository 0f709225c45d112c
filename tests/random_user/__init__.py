"""A seeded random user of the explorer. ``python -m tests.random_user --help`` shows its options.

``drawing`` turns a seed and the product's ``tables`` into a ``plan``. ``session`` plays the plan on
a ``terminal``, in which ``probe`` runs raftviz and reports on it. ``verdicts`` names the failures.
"""
