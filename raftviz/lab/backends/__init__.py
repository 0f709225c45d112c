"""Where does a server run?"""
