"""How does a class watch? A web server sends the teacher's screen to guests and counts votes."""
