"""Programs that were written against a release find everything that they use."""

from tests.releases.surface import RELEASED, lost, surface


def test_released_surface_is_kept() -> None:
    missing = "\n".join(lost(RELEASED.read_text().splitlines(), surface()))
    assert not missing, f"a release has these; keep them, if need be as deprecated forms:\n{missing}"


def test_removal_and_new_requirement_are_losses() -> None:
    released = ["py f", "py g", "py f needs only: a", "py h needs only: a b"]
    today = {"py f", "py new", "py f needs only: a b", "py h needs only: a"}
    assert list(lost(released, today)) == ["py g", "py f needs only: a"]
