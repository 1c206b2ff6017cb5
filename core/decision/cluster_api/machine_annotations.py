"""Labels and annotations of the CAPI Machine: those of its template, and those that steer Cluster API."""

from collections.abc import Mapping

from fivespot.core import names
from fivespot.core.api.machine_spec import EmbeddedMetadata
from fivespot.core.decision.actions import Action, AnnotateMachine, LabelMachine, minimal_patch
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.empty_annotations import empty_removal_annotations
from fivespot.core.decision.cluster_api.manifest import template_keys
from fivespot.core.decision.cluster_api.ownership import reference
from fivespot.core.decision.observation import CapiMachineView

REMOVAL_ANNOTATIONS = (names.SKIP_REMEDIATION, names.EXCLUDE_NODE_DRAINING, names.EXCLUDE_VOLUME_DETACH)
"""With these, Cluster API deletes a Machine without draining its Node, and does not replace it meanwhile."""


def unpause(context: CapiContext, capi: CapiMachineView) -> tuple[AnnotateMachine, ...]:
    """Return the annotation patch that makes Cluster API requeue a Machine which still reports a pause.

    Cluster API does not requeue the Machine by itself when its Cluster is unpaused, but it does after any
    change of the Machine. The value is the Cluster's generation, so that each unpause causes one patch.
    """
    if not capi.paused_condition or context.paused_by is not None or context.cluster is None:
        return ()
    cluster_generation = str(context.cluster.generation)
    if capi.metadata.annotations.get(names.UNPAUSED_ANNOTATION) == cluster_generation:
        return ()
    return (
        AnnotateMachine(target=reference(capi), annotations={names.UNPAUSED_ANNOTATION: cluster_generation}),
    )


def removal_annotations(context: CapiContext, capi: CapiMachineView) -> dict[str, str | None]:
    """Return the patch that deletes the annotations which the controller set to prepare a Machine's removal.

    The controller's annotations have the value `FIELD_MANAGER`, or are empty in stored format 1.
    An annotation with the same key stays if a user has set it. In the patch, None deletes a key.
    """
    ours = [key for key in REMOVAL_ANNOTATIONS if capi.metadata.annotations.get(key) == names.FIELD_MANAGER]
    return dict.fromkeys([*ours, *empty_removal_annotations(context, capi)])


def machine_actions(context: CapiContext, capi: CapiMachineView) -> tuple[Action, ...]:
    """Return the actions that update the labels and annotations of a wanted CAPI Machine.

    They apply `spec.machineTemplate`, remove the annotations of a cancelled removal, and make Cluster API
    notice the end of a pause. Nothing is changed during a pause.
    """
    if context.paused_by is not None:
        return ()
    actions: list[Action] = list(unpause(context, capi))
    if deletions := removal_annotations(context, capi):
        actions.append(AnnotateMachine(target=reference(capi), annotations=deletions))
    actions.extend(_template_actions(context, capi))
    return tuple(actions)


def _template_actions(context: CapiContext, capi: CapiMachineView) -> tuple[LabelMachine, ...]:
    """Return the patch, if one is needed, that gives a Machine the metadata of `spec.machineTemplate`.

    The Machine's annotation `TEMPLATE_KEYS` records the keys that came from the template, in the form
    `LABEL,LABEL;ANNOTATION,...`. So these keys can be removed again, even after the whole template is gone.
    """
    spec = context.machine.spec
    had_template = names.TEMPLATE_KEYS in capi.metadata.annotations
    if spec is None or not (spec.machine_template or had_template):
        return ()
    template = spec.machine_template or EmbeddedMetadata()
    our_keys = capi.metadata.annotations.get(names.TEMPLATE_KEYS, "")
    our_label_keys, _, our_annotation_keys = our_keys.partition(";")
    labels = _template_patch(template.labels, capi.metadata.labels, our_label_keys)
    annotations = _template_patch(template.annotations, capi.metadata.annotations, our_annotation_keys)
    if not labels and not annotations:
        return ()
    annotations[names.TEMPLATE_KEYS] = template_keys(template)
    return (LabelMachine(target=reference(capi), labels=labels, annotations=annotations),)


def _template_patch(
    wanted: Mapping[str, str], present: Mapping[str, str], recorded: str
) -> dict[str, str | None]:
    """Remove the `recorded` keys that are no longer wanted. Keys of other programs and users stay."""
    unwanted = {key: None for key in recorded.split(",") if key in present and key not in wanted}
    return {**minimal_patch(present, wanted), **unwanted}
