"""How is a lab started and reached?"""
