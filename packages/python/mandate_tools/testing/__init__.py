"""Lets a test govern an agent's tools without Mandate's server. The test chooses the verdicts and decides.

With pytest, use the fixture `mandate`. Otherwise write `with FakeMandate() as mandate`.
"""

from ._fake_mandate import FakeMandate
from ._types import JudgedCall, RecordedCall, Verdict

__all__ = ["FakeMandate", "JudgedCall", "RecordedCall", "Verdict"]
