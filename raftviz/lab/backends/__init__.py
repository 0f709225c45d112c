"""Where does a server run: in a process of its own, or inside the lab's?"""
