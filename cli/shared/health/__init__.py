"""What several commands report: outages, pauses, and the troubles of machines.

`rules` judges objects, and the modules beside it read them. `doctor` and `status` call these rules through
their table, `cli/doctor/table.py`.
"""
