"""A port of packages/tools/shared/lost-answer.ts, which has the reasons for these patterns."""

import re

# As in JavaScript, `\w`, `\d` and `\b` only know ASCII, unless a group turns on Unicode.
PATTERN_FLAGS = re.ASCII | re.IGNORECASE

# Few programs ever need these patterns, so they aren't compiled at import.
LOST_ANSWER = (
    r"timed?[ _-]?out|deadline[ _]?exceeded|ECONNRESET|EPIPE|hang up|fetch failed|disconnected|network error"
    r"|broken pipe|unexpected EOF|(?:^|: )(?:EOF|terminated)\Z|: EOF\b|context cancell?ed|operation was aborted"
    r"|transport is closing|forcibly closed|end of file from server|\b50[024] (?:internal )?server error"
    r"|other side closed|connection[ _]?(?:was )?(?:reset|closed|lost|aborted|terminated|error)"
    r"|(?:lost|closed) (?:the )?connection|failed to respond|bad gateway|(?:HTTP|status|code)\W{0,3}50[024]\b"
)
_MISSING_NAME = (
    r"\b(?:column|relation|table|function) \S+ does(?: not|n't) exist"
    r"|\b(?:no such|unknown|invalid) (?:column|table|field)(?: name)?:? \S+|(?m:^)LINE \d+: .*"
)
_TIMEOUT_NAME = r"[\\'\"`]{0,2}[\w./-]{0,40}time[_-]?out[\w.-]{0,40}[\\'\"`]{0,2}"
_DEMAND = r"(?:(?:must|should|has to)(?: not)?|cannot|can't) (?:be|exceed) (?!retr)"
_TYPE_NAME = r"(?:an? )?(?:number|int|float|string|bool)"
_NAMED_ARGUMENT = "|".join(
    [
        rf"{_TIMEOUT_NAME}(?: (?:argument|parameter|field|value))?[:\s]{{1,6}}{_DEMAND}",
        (
            rf"{_TIMEOUT_NAME} (?:is (?:a )?required"
            r"|is (?:missing|invalid|too (?:large|small|high|low)|not (?:allowed|supported|an? ))|was unexpected)"
        ),
        (
            rf"{_TIMEOUT_NAME}[:\s]{{1,6}}(?:(?:field )?required|(?:input|number) (?:should|must)"
            rf"|expected {_TYPE_NAME}|invalid (?:input|type)|too (?:big|small)|extra inputs)"
        ),
        (
            r"\b(?:argument|parameter|param|property|field|key|option|at|invalid|missing|(?:value|errors?) for"
            rf"|for tool) {_TIMEOUT_NAME}"
        ),
        rf"\btool {_TIMEOUT_NAME} not found",
        (
            r"\b(?:missing|required|unknown|unexpected|unrecognized|unsupported) "
            rf"(?:argument|parameter|param|property|field|key|option|tool)(?:s|\(s\))?(?: in object)?:? {_TIMEOUT_NAME}"
        ),
        (
            r"\"(?:path|instancePath|loc|keys|field|param|argument|missingProperty)\":"
            rf"[\s\[]{{0,20}}(?:\"\w{{1,40}}\",\s{{0,20}}){{0,5}}{_TIMEOUT_NAME}"
        ),
        rf"['\"]{_TIMEOUT_NAME}: ?(?:-?\d|['\"\[{{])",
    ]
)
_TIMEOUT_EVENT = (
    r"time[_-]?out(?:Error|Exception)|time[_-]?out\W{0,2}(?:of [\d.]+ ?\w* |[\d.]+ ?m?s |was |has )?"
    r"(?:exceeded|expired|reached|after|while|waiting)\b"
)


def refusal_reports_lost_answer(error: str) -> bool:
    """Returns whether an error that claims to refuse a call reports a timeout or a lost connection."""
    if not _reports_lost_answer(error):
        return False
    if re.search(_TIMEOUT_EVENT, error, PATTERN_FLAGS):
        return True
    return _reports_lost_answer(re.sub(_NAMED_ARGUMENT, " ", error, flags=PATTERN_FLAGS))


def _reports_lost_answer(error: str) -> bool:
    without_names = re.sub(_MISSING_NAME, "", error, flags=PATTERN_FLAGS)
    return re.search(LOST_ANSWER, without_names, PATTERN_FLAGS) is not None
