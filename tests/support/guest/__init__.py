"""A desk in qemu that really suspends, wakes by its hardware clock, and reboots. It needs no KVM.

`system.py` builds its disk, and `machine.py` runs it.
"""
