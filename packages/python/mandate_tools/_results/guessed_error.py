"""A port of guessed-error.ts and is-returned-error.ts in packages/tools/shared, which have the reasons."""

import re
from collections.abc import Sequence
from typing import Any

from .answers import list_answers
from .failure_words import mentions_failure
from .lost_answer import PATTERN_FLAGS

_FAILED_SUBJECT = r"(?:(?!(?:no|none|nothing|not|without|set|sent|as)\b|(?!un)[a-z]+[a-df-z]ed\b)[a-z]+ ){0,2}"
_ANNOUNCEMENTS = "|".join(
    [
        rf"{_FAILED_SUBJECT}[\w.]*(?:error|exception|failure)(?: \S*\d| ?\([^)]*\))? ?(?:[:!\]\n]|- |\.?\Z)",
        rf"{_FAILED_SUBJECT}(?:error|exception) (?:has )?(?:occurred|while|during|when|from)\b",
        r"error (?!(?:track|logg|report|handl|monitor)ing\b[^:]*\Z)[a-z]+ing\b",
        r"error [^:\n]*(?:\bin|\bon|\bwith|\bcode)\b[^:\n]*:",
        rf"{_FAILED_SUBJECT}failed(?:[:!\]\n]|\.(?:\s|\Z)|\Z| (?:to|with|because|due)\b)",
        r"(?:unable to|could not|couldn't|cannot|can't) ",
        r"fatal:|traceback \(most recent",
    ]
)
_NO_FAILURE = r"(?:\w+ )?\w+: (?:0 *(?:[\n,]|\.?\Z)|(?:null|none|false|\[\]) *[\n,])"
_ANNOUNCED_ERROR = re.compile(rf"(?u:[^\w\"'{{])*(?!{_NO_FAILURE})(?:{_ANNOUNCEMENTS})", PATTERN_FLAGS)
_ANNOUNCEMENT_LENGTH = 200

_EXPLANATIONS = ("message", "error", "errors", "detail", "code")
_REPORT_FIELDS = ("message", "msg", "status", "result", "outcome", "output", "detail", "text", "reason")
_FAILED_ATTEMPT = re.compile(r"fail|declin|error|insufficient", PATTERN_FLAGS)
_ERROR_STATUS = re.compile(r"[45]\d\d|error", PATTERN_FLAGS)
_ERROR_FIELD = re.compile(r"errors?|error_?(?:message|msg|code)", PATTERN_FLAGS)
_SUCCESS_STATUSES = ("ok", "success", "successful", "succeeded")
_STATUS_FIELDS = ("status", "statusCode", "status_code")
_OWN_ID = re.compile(r"\Aid\Z|(?<!request)(?<!trace)(?<!correlation)(?<!error)(?:_id|Id)\Z")


def list_failed_answers(result: Any, tool: str, arguments: Any) -> list[Any]:
    """Returns the parts of a tool's result that may report a failure. The result may repeat its name or arguments."""
    if is_returned_error(result):
        return [result]
    values = _list_scalars(arguments)
    return [answer for answer in list_answers(result) if _may_report_failure(answer, tool, values)]


def _may_report_failure(answer: Any, tool: str, values: list[str]) -> bool:
    if isinstance(answer, str):
        text = answer.strip()
        return bool(_ANNOUNCED_ERROR.match(text[:_ANNOUNCEMENT_LENGTH])) or mentions_failure(text, tool, values)
    if not isinstance(answer, dict):
        return answer is False
    if len(answer) == 1 and answer.get("result") is False:
        return True
    if is_returned_error(answer) or _has_error_shape(answer):
        return True
    if answer.get("isError") is True or answer.get("is_error") is True:
        return True
    if _claims_success(answer):
        return False
    if _has_new_id(answer, values):
        reports = [text for text in _list_texts(answer, ["status"]) if _FAILED_ATTEMPT.search(text)]
    elif _has_error_field(answer, values) or _has_error_code(answer):
        return True
    else:
        reports = _list_reports(answer)
    return any(mentions_failure(text.strip(), tool, values) for text in reports)


def is_returned_error(result: Any) -> bool:
    """Returns whether a result only reports an error. With an ID, it may describe a payment that was made."""
    if not isinstance(result, dict):
        return False
    if is_mcp_error(result):
        return True
    return _is_filled(result.get("error")) and (len(result) == 1 or _denies_success(result))


def is_mcp_error(result: dict[str, Any]) -> bool:
    return "content" in result and result.get("is_error", result.get("isError")) is True


def _is_filled(error: Any) -> bool:
    return len(error) > 0 if isinstance(error, (dict, list)) else _has_value(error)


def _has_value(value: Any) -> bool:
    """An array of NumPy, for example, is neither true nor false."""
    return bool(value) if isinstance(value, (str, int, float)) else value is not None


def _denies_success(result: dict[str, Any]) -> bool:
    return result.get("success") is False or result.get("ok") is False


def _has_error_shape(result: dict[str, Any]) -> bool:
    if _is_among(result.get("object"), ["error"]) or _denies_success(result):
        return True
    if any(map(_OWN_ID.search, result)):
        return False
    status = next((each for each in map(result.get, _STATUS_FIELDS) if each is not None), None)
    return _is_error_status(status) and any(_has_value(result.get(name)) for name in _EXPLANATIONS)


def _is_error_status(status: Any) -> bool:
    return isinstance(status, (str, int)) and _ERROR_STATUS.fullmatch(str(status)) is not None


def _claims_success(result: dict[str, Any]) -> bool:
    if result.get("success") is True or result.get("ok") is True:
        return True
    return any(status.lower() in _SUCCESS_STATUSES for status in _list_texts(result, ["status"]))


def _has_new_id(result: dict[str, Any], values: list[str]) -> bool:
    ids = [value for name, value in result.items() if _OWN_ID.search(name) and _has_value(value)]
    # The arguments have passed through JSON, so a UUID among them is a text.
    return any(str(each) not in values for each in ids)


def _has_error_field(result: dict[str, Any], values: list[str]) -> bool:
    errors = [value for name, value in result.items() if _ERROR_FIELD.fullmatch(name)]
    return any(_is_filled(each) and not _is_among(each, values) for each in errors)


def _has_error_code(result: dict[str, Any]) -> bool:
    has_message = _has_value(result.get("message")) or _has_value(result.get("msg"))
    names = (*_STATUS_FIELDS, "code") if has_message else _STATUS_FIELDS
    return any(_is_error_status(result.get(name)) for name in names)


def _is_among(value: Any, texts: list[str]) -> bool:
    return isinstance(value, str) and value in texts


def _list_reports(result: dict[str, Any]) -> list[str]:
    """Returns the texts in which a result says how the call went."""
    has_id = any(map(_OWN_ID.search, result))
    return _list_texts({**result, "text": None} if has_id else result, _REPORT_FIELDS)


def _list_texts(result: dict[str, Any], names: Sequence[str]) -> list[str]:
    return [value for name, value in result.items() if isinstance(value, str) and name.lower() in names]


def _list_scalars(value: Any) -> list[str]:
    if isinstance(value, dict):
        return _list_scalars(list(value.values()))
    if isinstance(value, (list, tuple)):
        return [text for each in value for text in _list_scalars(each)]
    return [str(value)] if isinstance(value, (str, int, float)) and not isinstance(value, bool) else []
