"""Find the script of R or Julia, for the normal form.

R and Julia are interpreters, but are left out of `programs.INTERPRETERS` on purpose. If they were listed
there, an owner's `killIfCommands` would match fewer processes, in two ways:

* The name of a listed interpreter matches only a file name. So the entry `julia` would stop matching the
  other programs in a folder such as `/opt/julia/`.
* An `except:` entry also applies to the script of a listed interpreter. So with the entries `R` and
  `except:fit`, R would stop matching while it runs `fit.R`.
"""

from typing import Final

from fivespot.core.agent.matching.programs import Grammar, Operand, basename, program_after_options, word_set
from fivespot.core.agent.matching.variants import without_build

_SUFFIXES: Final = (b".R", b".r", b".jl")
_R_BLANK: Final = b"~+~"
"""R's start script writes this for each blank in a path."""
_JULIA: Final = Grammar(
    options_with_value=word_set(
        "-C -H -J -L -O -g -p -t --banner --bind-to --bug-report --check-bounds --color --compile "
        "--compiled-modules --cpu-target --depwarn --gcthreads --handle-signals --heap-size-hint "
        "--history-file --home --inline --load --machine-file --math-mode --output-asm --output-bc "
        "--output-incremental --output-ji --output-o --output-unopt-bc --permalloc-pkgimg --pkgimages "
        "--polly --procs --startup-file --sysimage --sysimage-native-code --task-metrics --threads "
        "--timeout-for-safepoint-straggler --trace-compile --trace-dispatch --warn-overwrite --warn-scope"
    ),
    code_options=word_set("-e -E --eval --print"),
    program_name_options=word_set("-m --module"),
)
"""As of Julia 1.12. Other options, such as `--project`, take a value only after `=`."""


def r_or_julia_script(exe: bytes, argv: tuple[bytes, ...]) -> Operand | None:
    """Return the script that a process runs; None if it has none, or if `exe` is neither R nor Julia."""
    name = basename(exe)
    if name == b"R":
        return _r_script(argv)
    return _julia_script(argv) if b"julia" in name and without_build(name) == b"julia" else None


def script_name(path: bytes) -> bytes:
    """Return the file name of such a script, without `.R` or `.jl`."""
    name = basename(path)
    return name.rpartition(b".")[0] if name.endswith(_SUFFIXES) else name


def _r_script(argv: tuple[bytes, ...]) -> Operand | None:
    """R runs the last `-f FILE` or `--file=FILE`. `Rscript` and `R CMD BATCH` become such a process."""
    path = b""
    remaining = iter(argv[1:])
    for argument in remaining:
        if argument == b"--args":
            break
        if argument == b"-f":
            path = next(remaining, b"")
        elif argument.startswith(b"--file="):
            path = argument.removeprefix(b"--file=")
    if path in (b"", b"-"):
        return None
    return Operand(path.replace(_R_BLANK, b" "), tuple(remaining))


def _julia_script(argv: tuple[bytes, ...]) -> Operand | None:
    program = program_after_options(b"julia", _JULIA, argv)
    if not program.operand:
        return None
    return Operand(program.operand, program.argv[1:], is_path=not program.is_module)
