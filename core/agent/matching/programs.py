"""Find the program that a command line runs behind a shell, `python -m`, `java -jar`, wine and others.

Each interpreter has a grammar, from its manual page: which options take a value, which contain code instead
of a program, and which name the program.
"""

import re
from collections.abc import Callable
from typing import NamedTuple

import attrs

DELETED = b" (deleted)"
"""The kernel adds this to the path of an executable whose file was deleted."""

SUFFIXES = (b".sh", b".bash", b".py", b".pl", b".rb", b".js", b".jar", b".exe")
"""Endings that are no part of a program's name."""

_MAX_NESTING = 4
"""Interpreters that start each other, such as `env sh`. Real ones have fewer, and the loop must end."""

_VERSION = b"0123456789.-"
_WINE_LOADER = re.compile(rb"wine(?:64)?(?:-(?:preloader|stable|staging|devel\w*))?")
_LINKER = re.compile(rb"ld-[\w.-]*\.so[\w.]*")


def basename(path: bytes) -> bytes:
    """Return the last part of a path, Unix or Windows."""
    return path.rpartition(b"/")[2].rpartition(b"\\")[2]


def undeleted(path: bytes) -> bytes:
    """Return an executable's path without the kernel's mark of a deleted file."""
    return path.removesuffix(DELETED)


def without_extension(name: bytes) -> bytes:
    """Return a program's name without a file extension such as `.py` or `.jar`."""
    stem = name.rpartition(b".")[0]
    return stem if stem and name.endswith(SUFFIXES) else name


@attrs.frozen(kw_only=True)
class Grammar:
    """How one interpreter reads its arguments.

    Attributes:
        options_with_value: options followed by a value.
        attached: single letters whose value, if any, is the rest of the argument.
        code_options: options that contain or announce code, so that no program is named.
        program_name_options: options whose value is the program.
        clustered: whether single letters may be joined (`-Im module`).
        next_only: whether a value is always the next argument, even inside a cluster (shells).
    """

    options_with_value: frozenset[bytes] = frozenset()
    attached: frozenset[bytes] = frozenset()
    code_options: frozenset[bytes] = frozenset()
    program_name_options: frozenset[bytes] = frozenset()
    clustered: bool = True
    next_only: bool = False


def word_set(text: str) -> frozenset[bytes]:
    """Return the words of a text."""
    return frozenset(text.encode().split())


_SHELL = Grammar(
    options_with_value=word_set("-o -O +o +O --rcfile --init-file"),
    code_options=word_set("-c -s"),
    next_only=True,
)
_SHELLS = word_set("sh bash dash ash zsh ksh mksh fish rbash")
_PYTHON = Grammar(
    options_with_value=word_set("-W -X --check-hash-based-pycs"),
    code_options=word_set("-c"),
    program_name_options=word_set("-m"),
)
_JAVA = Grammar(
    options_with_value=word_set(
        "-cp -classpath --class-path -p --module-path --upgrade-module-path --add-modules --limit-modules "
        "--add-reads --add-exports --add-opens --patch-module --enable-native-access --source -d "
        "--describe-module"
    ),
    program_name_options=word_set("-m --module"),
    clustered=False,
)
_NODE = Grammar(
    options_with_value=word_set(
        "-r --require --import -C --conditions --loader --experimental-loader --env-file --title "
        "--icu-data-dir --openssl-config --redirect-warnings --input-type --inspect-port"
    ),
    code_options=word_set("-e --eval -p --print -pe"),
    clustered=False,
)
_LINKING = Grammar(
    options_with_value=word_set(
        "--library-path --inhibit-rpath --audit --preload --argv0 --glibc-hwcaps-prepend --glibc-hwcaps-mask"
    ),
    clustered=False,
)
WINE = b"wine"
_LINKER_NAME = b"ld.so"
_BUSYBOX = b"busybox"
_ENV = b"env"

INTERPRETERS: dict[bytes, Grammar] = {
    **dict.fromkeys(_SHELLS, _SHELL),
    _ENV: Grammar(
        options_with_value=word_set("-u -C --unset --chdir"), code_options=word_set("-S --split-string")
    ),
    **dict.fromkeys(word_set("python pypy"), _PYTHON),
    b"perl": Grammar(
        options_with_value=word_set("-I"),
        attached=word_set("-i -l -0 -M -m -F -C -D -x"),
        code_options=word_set("-e -E"),
    ),
    b"ruby": Grammar(
        options_with_value=word_set("-I -r -C -X -E --encoding --enable --disable"),
        attached=word_set("-0 -F -i -K -W -x -T"),
        code_options=word_set("-e"),
    ),
    **dict.fromkeys(word_set("node nodejs"), _NODE),
    **dict.fromkeys(word_set("java javaw"), _JAVA),
    _LINKER_NAME: _LINKING,
    WINE: Grammar(clustered=False),
    _BUSYBOX: Grammar(clustered=False),
}
_COMPLETIONS = {
    **dict.fromkeys(word_set("python pypy"), (b".py", b"/__main__.py")),
    **dict.fromkeys(word_set("node nodejs"), (b".js", b"/index.js", b"/package.json")),
    b"java": (b".class",),
}


def interpreter(name: bytes) -> bytes:
    """Return the key in INTERPRETERS for a program's basename; the basename itself if there is none.

    It removes versions and variants: `python3.11` gives `python`, and `wine64` gives `wine`.
    """
    if name in INTERPRETERS:
        return name
    if _WINE_LOADER.fullmatch(name):
        return WINE
    if _LINKER.fullmatch(name):
        return _LINKER_NAME
    unversioned = name.rstrip(_VERSION)
    return unversioned if unversioned in INTERPRETERS else name


@attrs.frozen
class InterpretedProgram:
    """What an interpreter runs.

    Attributes:
        operand: a path, a module or a class; None if it reads code from elsewhere.
        argv: the command line of the operand, beginning with the operand itself.
        from_code: whether the code is on the command line, or comes through a pipe.
        is_module: whether an option such as `-m` names the operand.
    """

    operand: bytes | None
    argv: tuple[bytes, ...] = ()
    from_code: bool = False
    is_module: bool = False


_NOTHING = InterpretedProgram(None)
_CODE = InterpretedProgram(None, from_code=True)


def started_program(name: bytes, argv: tuple[bytes, ...]) -> InterpretedProgram:
    """Return what the interpreter `name` of INTERPRETERS runs with the command line `argv`.

    For `python -u train.py`, that is `train.py`. The owner may list the script, and not its interpreter.
    """
    if name == WINE:
        return _started_by_wine(argv)
    if name == _BUSYBOX:
        # `busybox ls`, or a link with the name `ls`.
        is_called_as_busybox = bool(argv) and basename(argv[0]) == _BUSYBOX
        return _program_at(argv, 1 if is_called_as_busybox else 0)
    return program_after_options(name, INTERPRETERS[name], argv)


class Operand(NamedTuple):
    """A program that an interpreter runs.

    Attributes:
        path: the argument that names the program.
        arguments: the rest of the command line.
        is_path: False for a module, a class, an applet, and a command that is sought in PATH.
        interpreter: the key in INTERPRETERS; empty for another interpreter.
    """

    path: bytes
    arguments: tuple[bytes, ...]
    is_path: bool = True
    interpreter: bytes = b""

    @property
    def completions(self) -> list[tuple[bytes, bytes]]:
        """The stem and ending of each file that the operand may mean, as `-m train` means `train.py`."""
        if self.path.endswith(SUFFIXES):
            return []
        endings = _COMPLETIONS.get(self.interpreter, ())
        if self.path.startswith(b"/"):
            # Such a path names its package already, and only Node.js adds an ending to a path.
            return [(self.path, b".js")] if b".js" in endings else []
        stem = self.path if self.is_path else self.path.replace(b".", b"/")
        return [(stem, ending) for ending in endings]


def operands_of(
    name: bytes, argv: tuple[bytes, ...], recognize: Callable[[bytes], bytes] = interpreter
) -> list[Operand]:
    """Return what the interpreter `name` runs, what that runs, and so on; empty if it is no interpreter."""
    operands: list[Operand] = []
    while name in INTERPRETERS and len(operands) < _MAX_NESTING:
        program = started_program(name, argv)
        if program.operand is None:
            break
        argv = program.argv
        is_class = INTERPRETERS[name] is _JAVA and not program.operand.endswith((b".jar", b".war", b".java"))
        is_path = not (program.is_module or is_class or name in (_ENV, _BUSYBOX))
        operands.append(Operand(program.operand, argv[1:], is_path, name))
        name = recognize(basename(program.operand))
    return operands


def _program_at(argv: tuple[bytes, ...], index: int) -> InterpretedProgram:
    return InterpretedProgram(argv[index], argv[index:]) if index < len(argv) else _NOTHING


def _started_by_wine(argv: tuple[bytes, ...]) -> InterpretedProgram:
    """Return the Windows program. Wine rewrites its command line, so it comes first or after the loaders."""
    for at, argument in enumerate(argv):
        if not argument.startswith(b"-") and not _WINE_LOADER.fullmatch(basename(argument)):
            return InterpretedProgram(argument, argv[at:])
    return _NOTHING


def program_after_options(name: bytes, grammar: Grammar, argv: tuple[bytes, ...]) -> InterpretedProgram:
    """Return what the interpreter `name` runs, if it reads `argv` by this grammar."""
    index = 1
    while index < len(argv):
        argument = argv[index]
        ends_options = argument == b"--" or (argument == b"-" and grammar is _SHELL)
        if ends_options:
            return _program_at(argv, index + 1)
        if argument == b"-" and name != _ENV:
            return _CODE  # the code comes from standard input; but for `env`, a lone `-` is an option
        is_option = argument.startswith(b"-") or (grammar is _SHELL and argument.startswith(b"+"))
        if is_option:
            program_or_next_index = _parse_option(grammar, argv, index)
            if isinstance(program_or_next_index, InterpretedProgram):
                return program_or_next_index
            index = program_or_next_index
            continue
        is_variable = name == _ENV and b"=" in argument
        is_argument_file = grammar is _JAVA and argument.startswith(b"@")
        if not (is_variable or is_argument_file):
            return _program_at(argv, index)
        index += 1
    return _NOTHING


def _parse_option(grammar: Grammar, argv: tuple[bytes, ...], index: int) -> InterpretedProgram | int:
    """Return what the interpreter runs if `argv[index]` decides that; else the index after its value."""
    argument = argv[index]
    may_be_joined_letters = grammar.clustered and not argument.startswith(b"--")
    if may_be_joined_letters:
        return _parse_joined_letters(grammar, argv, index)
    option, equals_sign, value = argument.partition(b"=")
    if option in grammar.code_options:
        return _CODE
    if option in grammar.program_name_options:
        return _program_named_by_option(argv, index, value)
    takes_next_argument = option in grammar.options_with_value and not equals_sign
    return index + 2 if takes_next_argument else index + 1


def _parse_joined_letters(grammar: Grammar, argv: tuple[bytes, ...], index: int) -> InterpretedProgram | int:
    argument = argv[index]
    dash_or_plus = argument[:1]
    next_index = index + 1
    for position in range(1, len(argument)):
        option = dash_or_plus + argument[position : position + 1]
        attached_value = argument[position + 1 :]
        if option in grammar.code_options:
            return _CODE
        if option in grammar.program_name_options:
            return _program_named_by_option(argv, index, attached_value)
        takes_value = option in grammar.options_with_value
        if takes_value and grammar.next_only:
            # A shell takes the value from the next argument, and goes on with the letters: `-oe pipefail`.
            next_index += 1
        elif takes_value:
            # The value is the rest of this argument (`-Werror`), or else the next argument (`-W error`).
            return next_index if attached_value else next_index + 1
        if option in grammar.attached:
            break  # this option takes only the remaining letters as its value, as in `perl -i.bak`
    return next_index


def _program_named_by_option(
    argv: tuple[bytes, ...], index: int, attached_value: bytes
) -> InterpretedProgram:
    """Return the program that the option `argv[index]` names, as in `python -mpip` or `python -m pip`."""
    if attached_value:
        return InterpretedProgram(attached_value, (attached_value, *argv[index + 1 :]), is_module=True)
    return attrs.evolve(_program_at(argv, index + 1), is_module=True)


_RUNTIMES = word_set(
    "containerd containerd-shim containerd-shim-runc-v1 containerd-shim-runc-v2 runc crun youki conmon crio "
    "cri-o dockerd docker docker-proxy podman nerdctl ctr crictl buildkitd buildctl buildah skopeo kubelet "
    "kubectl k0s k3s"
)
_LAUNCHERS = word_set(
    "sudo doas su runuser env timeout nice ionice chrt taskset nohup setsid stdbuf time xargs parallel watch "
    "strace ltrace gdb perf unshare nsenter chroot setpriv flock script screen tmux dbus-run-session "
    "dbus-launch systemd-run bwrap flatpak snap snap-confine firejail gamemoderun xvfb-run start-stop-daemon"
)
_READERS = word_set(
    "vi vim view nvim vimdiff nano pico emacs emacs-gtk emacs-nox emacs-lucid emacsclient ed sed awk gawk "
    "mawk less more most bat cat tac head tail gedit kate kwrite gnome-text-editor code codium subl grep "
    "egrep fgrep zgrep rg ag ack find fd locate ls stat file man diff cp mv rm ln mkdir touch tar git ps "
    "pgrep pkill pidof top htop which whereis systemctl journalctl loginctl apt apt-get dpkg dnf yum rpm "
    "pacman ssh scp sftp rsync curl wget"
)

_MENTIONING = _RUNTIMES | _LAUNCHERS | _READERS


def only_mentions(name: bytes, comm: bytes) -> bool:
    """Whether a program's arguments are about other programs: runtimes, launchers, viewers and editors.

    `name` is the file name of its executable.
    """
    stem = name.partition(b".")[0]  # vim.basic, emacs-29.1
    return not _MENTIONING.isdisjoint((name, stem, name.rstrip(_VERSION), comm))


def is_runtime(name: bytes) -> bool:
    """Whether a program runs containers, or is a part of Kubernetes."""
    return name in _RUNTIMES


def is_launcher(name: bytes) -> bool:
    """Whether a program starts the one that its arguments name: sudo, timeout and their like."""
    return name in _LAUNCHERS


def is_wine(name: bytes) -> bool:
    """Whether this executable is a loader of Wine."""
    return _WINE_LOADER.fullmatch(name) is not None


def is_shell(name: bytes) -> bool:
    """Whether this interpreter is a shell."""
    return name in _SHELLS
