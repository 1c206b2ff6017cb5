"""The objects of the API: their names, fields and bounds, and their JSON form.

Models are frozen attrs classes. `schema.py` reads their bounds, `codec.py` converts them from and to JSON
values. No module here makes decisions about machines.
"""
