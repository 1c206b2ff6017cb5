"""`5spot diff`: what an edit of the manifests changes for owners and borrowers.

`compared_fleets.py` and `apply_preview.py` read the two fleets, `rules/` compares them, and `difference.py`
prints the report.
"""
