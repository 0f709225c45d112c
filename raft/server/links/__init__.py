"""At which address does a server reach each peer?"""
