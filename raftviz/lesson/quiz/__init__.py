"""How is a quiz drawn from the lessons, proved on the cluster, and scored?

A quiz is a ``Lesson`` whose steps come from other lessons, so ``LessonRun`` plays it.
"""
