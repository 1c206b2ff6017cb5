"""`5spot migrate`: earlier manifests as those of this version."""

import click

from fivespot.cli.fleets import load_documents, path_arguments, require_sound
from fivespot.cli.output import echo_manifests, output_option
from fivespot.core.text import one_line


@click.command("migrate")
@path_arguments("PATH...")
@output_option("yaml", "json")
def command(paths: tuple[str, ...], output: str) -> None:
    """Convert manifests of finos/5-spot v1alpha1 and of earlier releases.

    PATH is a file, a folder with everything below it, or - for standard input.

    In v1alpha1, the schedule is a part of the ScheduledMachine. Now it is an object of its own. Each machine
    gets a TimeBasedSpotSchedule with its name.

    A PrometheusSpotSchedule loses `tls` and `bearerTokenSecretRef`. The flags of `5spot provider run` that
    replace them and `url` are printed on standard error.

    All other objects are printed as they are. Comments are lost.

    If a cluster would refuse one of the objects, the command prints the reasons on standard error, and no
    manifest.
    """
    from fivespot.core.tools.fleet import Fleet  # noqa: PLC0415
    from fivespot.core.tools.migration import migrate, without_credentials  # noqa: PLC0415

    documents, problems = load_documents(paths)
    migrated = list(migrate(documents))
    require_sound(Fleet.from_documents(migrated, problems), paths, "migrated")
    converted = [without_credentials(document.body) for document in migrated]
    echo_manifests((body for body, _ in converted), output)
    for _, note in converted:
        if note:
            click.echo(one_line(note), err=True)
