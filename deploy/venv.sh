#!/bin/sh
# Make the virtual environment of the Makefile, unless it works: venv.sh FOLDER OLDEST_VERSION [PYTHON...]
# With PYTHON, it must also come from that interpreter. The Makefile removes FOLDER/.unfinished after the first packages.
set -eu
venv=$1 oldest=$2
shift 2

is_new_enough() {
  "$@" -c "import sys; sys.exit(sys.version_info < tuple(map(int, '$oldest'.split('.'))))" 2>/dev/null
}

# An interpreter, each link to it, and each of its virtual environments print the same.
origin() {
  "$@" -c 'import os, sys; print(os.path.realpath(sys.base_prefix), sys.version)' 2>/dev/null
}

works() {
  [ -e "$venv/pyvenv.cfg" ] && [ -e "$venv/bin/activate" ] && [ ! -e "$venv/.unfinished" ] || return
  is_new_enough "$venv/bin/python" || return
  # After an upgrade of the system, the link leads to a Python that finds none of the packages.
  "$venv/bin/python" -c 'import os, sys, sysconfig; sys.exit(not os.path.isdir(sysconfig.get_path("purelib")))' || return
  # uv makes an environment without pip.
  "$venv/bin/python" -c 'import pip' 2>/dev/null || "$venv/bin/python" -m ensurepip >/dev/null 2>&1
}

may_be_cleared() {
  [ ! -L "$venv" ] && { [ -e "$venv/pyvenv.cfg" ] || [ -e "$venv/.unfinished" ] || [ -z "$(ls -A "$venv" 2>/dev/null)" ]; }
}

if works && { [ $# = 0 ] || [ "$(origin "$@")" = "$(origin "$venv/bin/python")" ]; }; then
  exit
fi
[ $# -gt 0 ] || set -- python3
found=$("$@" --version 2>&1) || found="not a Python that runs"
if ! is_new_enough "$@"; then
  echo "$* is $found, but 5-Spot needs Python $oldest or later; name one, as in: make demo PYTHON=python$oldest" >&2
  exit 1
fi
if ! may_be_cleared; then
  echo "$venv is a link or no virtual environment, so make does not replace it; move it away" >&2
  exit 1
fi
echo "making $venv with $found"
trap 'touch "$venv/.unfinished"' EXIT
trap 'exit 1' HUP INT TERM
"$@" -m venv --clear "$venv"
