"""What does a lesson, class, tour, quiz or homework give the lesson's navigator?

Each gives a ``LessonGuide``, composed of the small objects that ``protocols`` describes.

The guide's ``flow`` decides a step's stages and how it is answered, its ``record`` where work is
saved, and its ``playback`` what plays by itself. One ``LessonNavigator`` leads through every
``LessonRun``, and changes the run only through its methods.
"""
