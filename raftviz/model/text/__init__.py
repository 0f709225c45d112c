"""How are events written as text and as JSON, and how is typed text normalized?"""
