"""`5spot-agent check`: tests, which decide its exit status, and warnings, which do not.

`command.py` has the tests, and `installed.py` their options. The other modules collect the facts for the
warnings, most of whose rules are in `core/agent/`.
"""
