"""A client of the agent's socket, which root can run as another user."""

import os

import pytest

as_root = pytest.mark.skipif(os.getuid() != 0, reason="only root can choose the user of a process")
CLIENT = """
import os, pathlib, socket, sys
from fivespot.adapters.node.local_socket import ask
os.setuid(int(sys.argv[2]))
print(ask(pathlib.Path(sys.argv[1]), sys.argv[3].encode(), 120).decode())
"""
