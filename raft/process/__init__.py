"""How does a program handle its signals and standard streams?"""
