"""The checks that several commands report: outages, pauses, and the troubles of machines.

`rules` judges objects, and the modules beside it read them. `findings` prints the results. A check that only
`5spot doctor` makes is in `cli/doctor/`.
"""
