"""Ends the calls that an agent no longer needs."""

from ._actions import Action, Fields, to_json_text
from ._answers import TESTER, refuse
from ._messages import explain_unknown_id, explain_withdrawal
from ._state import State
from ._waiting import CallOfSession, describe_for_session, list_open_calls, list_waiting


def withdraw_request(state: State, action_id: str, withdrawal: Fields) -> Fields:
    named = state.get(action_id)
    if named is None:
        return refuse(f"Agent {TESTER} has no call with the id {action_id}.")
    action = named.find_current()
    session = withdrawal.get("session")
    if session is not None:
        of_other_session = refuse(f"Request {action_id} belongs to another session, so it stays.")
        own = _find_named(state, session, action_id)
        if own is None:
            return of_other_session
        if is_shared(state, action, session):
            _leave(own, session)
            return of_other_session
    was_open = action.may_go_on
    if _end_for_agent(action, withdrawal.get("reason")) == "tooLate" or action.status == "failed":
        return refuse(f"Action {action_id} is already claimed, so it can no longer be withdrawn.")
    if was_open:
        # The caller itself has withdrawn, so its retry starts anew.
        action.told_to = ""
    return {"status": "withdrawn", "id": action_id}


def withdraw_waiting(state: State, session: str, action_id: str | None, reason: str | None) -> Fields:
    """Withdraws one or all of the calls of a session."""
    if action_id is None:
        calls = [call for call in list_open_calls(state, session) if _is_affected(call)]
    elif named := _find_named(state, session, action_id):
        calls = [named]
    else:
        return refuse(explain_unknown_id(list_waiting(state, session)["calls"]))
    results: dict[str, list[Fields]] = {"withdrawn": [], "tooLate": [], "continuing": []}
    for call in calls:
        stays_open = is_shared(state, call.action, session)
        result = _leave(call, session) if stays_open else _end_for_agent(call.action, reason)
        results[result].append(describe_for_session(call, session))
    tools = {call["tool"] for call in results["withdrawn"]}
    waiting = list_waiting(state, session)["calls"]
    still_open = [call for call in waiting if call["tool"] in tools and call["status"] != "running"]
    return {"status": "answered", **results, "message": explain_withdrawal(results, still_open)}


def _is_affected(call: CallOfSession) -> bool:
    """Leaves out calls that have ended by themselves without an effect, such as rejected ones."""
    action, due = call
    if due and due.own_end:
        return due.has_left
    return action.may_go_on or action.may_have_run or action.is_withdrawn_by_agent


def _find_named(state: State, session: str, action_id: str) -> CallOfSession | None:
    named = state.get(action_id)
    if named is None:
        return None
    action = named.find_current()
    due = state.find_due(action, session)
    has_joined = due is not None or session in action.waiters
    return CallOfSession(action, due) if has_joined or named.is_owner(session) or action.is_owner(session) else None


def is_shared(state: State, action: Action, session: str) -> bool:
    """Sessions share an action through their key. It stays open until the last of them has withdrawn."""
    later = [due.call.session for due in state.list_due() if due.action is action and not due.own_end]
    return action.may_go_on and any(each != session for each in [*action.list_waiters(), *later])


def _leave(call: CallOfSession, session: str) -> str:
    call.action.waiters[session] = False
    if call.due and not call.due.own_end:
        call.due.own_end = {"status": "left"}
    return "continuing"


def _end_for_agent(action: Action, reason: str | None) -> str:
    """Ends an action that hasn't started. One that has gets no further attempt."""
    result = "tooLate" if action.may_have_run else "withdrawn"
    if not action.may_go_on:
        return result
    action.is_withdrawn_by_agent = True
    if result == "tooLate":
        return result

    action.is_interrupted = False
    action.status = "withdrawn"
    action.error = f"Withdrawn by agent {TESTER}" + ("." if reason is None else f": {to_json_text(reason)}")
    return result
