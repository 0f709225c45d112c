"""How does the explorer run in a browser?

``build``, ``pack`` and ``output_folder`` create the page. The other modules run in it, under
Pyodide.
"""
