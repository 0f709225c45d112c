"""What is drawing done with: cells, shapes and colours?"""
