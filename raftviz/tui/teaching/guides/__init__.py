"""What does a lesson, class, tour, quiz or homework give the lesson's panel?

Each gives a ``LessonGuide``, composed of the small objects that ``roles`` describes.
"""
