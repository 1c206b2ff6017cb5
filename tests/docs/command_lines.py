"""Check a quoted command line without running it."""

import re

import click


def parse(command, words):
    """Check flags and values, and return the files that the command reads."""
    ctx = click.Context(command, help_option_names=["-h", "--help"])
    if isinstance(command, click.Group) and not words[0].startswith("-"):
        return parse(command.resolve_command(ctx, words)[1], words[1:])
    values, surplus, _ = command.make_parser(ctx).parse_args(list(words))
    assert not surplus
    found = []
    for param in command.params:
        given = values.get(param.name)
        for text in given if isinstance(given, list | tuple) else [given]:
            if isinstance(text, str) and isinstance(param.type, click.Path | click.File):
                found += [text] * (param.name != "output")
            elif isinstance(text, str) and not re.search(r"\$|\b[A-Z]{4,}\b", text):
                param.type.convert(text, param, ctx)
    return found
