"""`5spot migrate`: earlier manifests as those of this version."""

import click

from fivespot.cli.shared.fleets.from_files import load_documents, path_arguments, require_valid_fleet
from fivespot.cli.shared.printing.output import echo_manifests, output_option
from fivespot.cli.shared.printing.remarks import on_one_line
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.public.remarks import note
from fivespot.core.texts.phrases import join_first_names
lazy from fivespot.adapters.files.comments import has_comments
lazy from fivespot.cli.migrate.rules import loss_warning, migrate, without_credentials
lazy from fivespot.core.library.fleet import Fleet
lazy from fivespot.core.library.provider_copies import without_copies


@click.command("migrate")
@path_arguments("PATH...")
@output_option("yaml", "json")
@click.pass_obj
def command(log: RemarkLog, paths: tuple[str, ...], kustomize: bool, output: str) -> None:
    """Convert manifests of finos/5-spot v1alpha1 and of earlier releases.

    PATH is a file, a folder with everything below it, or - for standard input.

    In v1alpha1, the schedule is a part of the ScheduledMachine. Now it is an object of its own. Each machine
    gets a TimeBasedSpotSchedule with its name. The machine loses its status, and the metadata that the
    cluster writes again. A warning names each other field that is left out.

    A PrometheusSpotSchedule loses `tls` and `bearerTokenSecretRef`. The flags of `5spot provider run` that
    replace them and `url` are printed on standard error.

    All other objects are printed as they are, and equal copies of a provider once. Comments are lost.

    If a cluster would refuse one of the objects, the command prints the reasons on standard error, and no
    manifest.
    """
    content_by_file: dict[str, bytes] = {}  # to find the comments, which the parsed documents lack
    contents = load_documents(
        paths,
        on_text=lambda text: content_by_file.update({text.file: text.content}),
        kustomize=kustomize,
        as_deployed=False,
    )
    log.add(contents.remarks)
    documents = contents.documents
    migrated = list(migrate(documents))
    require_valid_fleet(Fleet.from_documents(migrated, contents.problems, strict=False), paths, "migrated")
    converted = [without_credentials(document.body) for document in without_copies(migrated)]
    echo_manifests((body for body, _ in converted), output)
    losses = [loss_warning(document.body) for document in without_copies(documents)]
    remarks = [*losses, *(flags_note for _, flags_note in converted)]
    files = {document.origin.file for document in documents}
    if with_comments := [file for file in files if has_comments(content_by_file[file])]:
        text = f"the comments of {join_first_names(with_comments, limit=10)} are left out"
        remarks.append(note("CommentsLeftOut", "", text, "copy those that you need"))
    log.add(map(on_one_line, filter(None, remarks)))
