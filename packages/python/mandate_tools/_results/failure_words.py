"""A port of packages/tools/shared/failure-words.ts, which has the reasons for these patterns."""

import re
from collections.abc import Iterable

from .lost_answer import LOST_ANSWER, PATTERN_FLAGS

_LETTER = r"(?u:[^\W\d_])"

_MAX_REPORT_LENGTH = 500
_MAX_REPORT_LINES = 5

_FAILURE_WORDS = "|".join(
    [
        r"fail(?:ed|ures?)|^fail\Z",
        "errors?|errored|exception",
        "denied|rejected|refused|declined|forbidden|unauthori[sz]ed",
        "unsuccessful|undeliverable|unreachable|insufficient|timed out",
        "unable to|could not|couldn['\u2019]t|can(?: ?not|['\u2019]t)(?! be undone)",
        "not (?:found|allowed|permitted|authori[sz]ed|sent|delivered|saved)",
        "not (?:valid|possible|available|eligible|supported)",
        "no such|does(?: not|n['\u2019]t) exist|no longer exists",
        rf"no (?!error|failure|problem)(?:{_LETTER}+ ){{0,2}}{_LETTER}+(?<![^su]s) (?:was )?(?:found|exists)",
        r"(?<!(?u:[^\W_]) )invalid|(?:is|are|was) invalid|^(?:unknown|unsupported|missing)",
        "unavailable|exceeded|limit reached|rate[ -]limited|too many|went wrong|try again|^sorry",
        r"(?:HTTP(?:/[\d.]+)?|status(?: code)?):? [45]\d\d",
        rf"^[45]\d\d\W{{1,3}}(?:bad|not|conflict|gone|locked|unprocessable|unsupported|{_LETTER}+ required)",
        LOST_ANSWER,
    ]
)
_FAILURE_WORD = re.compile(rf"(?<!(?u:[\w/\\@]))(?:{_FAILURE_WORDS})(?!(?u:[\w/\\@])|\.{_LETTER})", PATTERN_FLAGS)
_ONLY_CODE = re.compile(r"\w+", PATTERN_FLAGS)
_NONE_BEFORE = re.compile(
    r"(?:\b(?:no|none|nothing|zero|without)|(?<![\w.,:#-])0)"
    rf"(?: (?!(?:and|as|because|but|since|so|such) ){_LETTER}+){{0,3}} \Z",
    PATTERN_FLAGS,
)
_NOT_BEFORE = re.compile(r"(?:\bnot|\bnever|n['\u2019]t)(?: (?:an?|any|be|been))? \Z", PATTERN_FLAGS)
_NONE_AFTER = re.compile(
    rf"-free\b|(?: {_LETTER}+)?[\"']? ?[:=(]? ?(?:0|none|null|false|\[\])"
    r"(?: *(?:[\n,;|)\]}]|\.?\Z|\.\s)| +\w+ ?[:=])",
    PATTERN_FLAGS,
)
_TIMEOUT_SETTING = re.compile(
    r"time-?out(?:(?: (?:is|was|has been))? (?:set|updated|changed)\b"
    r"|(?: to| is|:| ?=) ?\d+(?: ?[a-z]+)?(?:[,;)\n]|\.?\Z))",
    PATTERN_FLAGS,
)
_WORD_ENDING = re.compile(r"(?:ied|y|ed|ures?|e|s)\Z")


def mentions_failure(report: str, name: str, values: Iterable[str]) -> bool:
    """Returns whether a short text has a word of failure that's neither negated, in `name`, nor from the `values`."""
    if len(report) > _MAX_REPORT_LENGTH or report.count("\n") >= _MAX_REPORT_LINES:
        return False
    text = " ".join(_list_words(report)) if _ONLY_CODE.fullmatch(report) else report
    for found in _FAILURE_WORD.finditer(text):
        before, after = text[: found.start()], text[found.end() :]
        if _NONE_BEFORE.search(before) or _NOT_BEFORE.search(before) or _NONE_AFTER.match(after):
            continue
        if _TIMEOUT_SETTING.match(found[0] + after):
            continue
        phrase = _to_stems(found[0])
        if set(phrase) <= set(_to_stems(name)):
            continue
        previous, following = _to_stems(before)[-1:], _to_stems(after)[:1]
        if not any(_is_repeated_from(_to_stems(value), phrase, previous, following) for value in values):
            return True
    return False


def _is_repeated_from(value: list[str], phrase: list[str], previous: list[str], following: list[str]) -> bool:
    """The value must be the phrase, or have it beside one of its neighbours in the text."""
    if value == phrase:
        return True
    passages = [each for each in (previous + phrase, phrase + following) if each != phrase]
    return any(value[start : start + len(each)] == each for each in passages for start in range(len(value)))


def _to_stems(text: str) -> list[str]:
    return [_WORD_ENDING.sub("", word.lower(), count=1) for word in _list_words(text)]


def _list_words(text: str) -> list[str]:
    pairs = zip(text, text[1:] + " ", strict=False)
    spaced = "".join(f"{one} " if one.islower() and other.isupper() else one for one, other in pairs)
    return re.findall(r"[^\W_]+", spaced)
