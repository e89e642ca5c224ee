"""The fixture `mandate`. Only pytest loads this module, through the package's entry point."""

from collections.abc import Iterator

import pytest  # pyright: ignore[reportMissingImports]

from ._fake_mandate import FakeMandate


@pytest.fixture
def mandate() -> Iterator[FakeMandate]:
    """A fake Mandate for one test. MANDATE_URL and MANDATE_AGENT_KEY point at it."""
    with FakeMandate() as fake:
        yield fake
