"""How is a recording exported to other formats, or compared with another?"""
