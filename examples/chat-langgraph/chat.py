"""A chat in the terminal that keeps going while its refunds wait for approval."""

import logging
import sys
import threading
import uuid
from collections import defaultdict

from langchain_core.messages import HumanMessage
from langchain_core.runnables import RunnableConfig
from langgraph.graph import MessagesState

from agent import checkpointer, governed, graph
from mandate_tools import CallError, LaterOutcome, list_waiting, run_approved, withdraw

POLL_SECONDS = 1
RETRY_SECONDS = 3
LABELS = {"pending": "Waiting for approval", "approved": "Approved", "retrying": "Delayed", "running": "In progress"}

# A run overwrites whatever is added to its thread in the meantime, so each chat takes one turn at a time.
locks: defaultdict[str, threading.Lock] = defaultdict(threading.Lock)


def get_lock(chat_id: str | uuid.UUID) -> threading.Lock:
    # An outcome's session is always a string, and must find the same lock.
    return locks[str(chat_id)]


def to_config(chat_id: str) -> RunnableConfig:
    return {"configurable": {"thread_id": chat_id}}


def take_turn(chat_id: str, update: MessagesState | None) -> None:
    state = graph.invoke(update, to_config(chat_id))
    print(f"[{chat_id}] Agent: {state['messages'][-1].text}")
    show_waiting(chat_id)


def finish_turn(chat_id: str) -> None:
    """Resumes a turn that an error or a crash has cut short."""
    if graph.get_state(to_config(chat_id)).tasks:
        take_turn(chat_id, None)


def list_message_ids(chat_id: str) -> list[str]:
    return [message.id for message in graph.get_state(to_config(chat_id)).values.get("messages", [])]


def send(chat_id: str, text: str) -> None:
    with get_lock(chat_id):
        finish_turn(chat_id)
        take_turn(chat_id, {"messages": [HumanMessage(text)]})


def deliver(outcome: LaterOutcome) -> None:
    chat_id = outcome.session
    with get_lock(chat_id):
        finish_turn(chat_id)
        message_ids = list_message_ids(chat_id)
        if not message_ids or outcome.id in message_ids:
            return  # The chat was closed, or already has this notice.
        update: MessagesState = {"messages": [HumanMessage(f"[Notice] {outcome.message}", id=outcome.id)]}
        if outcome.is_withdrawn:
            graph.update_state(to_config(chat_id), update, as_node="model")  # Starts no turn.
        else:
            take_turn(chat_id, update)
        if outcome.id not in list_message_ids(chat_id):
            raise RuntimeError("The graph dropped the notice. Check that its input schema has `messages`.")


def poll(stop: threading.Event) -> None:
    while not stop.wait(POLL_SECONDS):
        try:
            run_approved(governed, deliver, signal=stop, retry_seconds=RETRY_SECONDS)
        except CallError as error:
            logging.warning("Could not run approved calls: %s", error.__cause__ or error)


def show_waiting(chat_id: str) -> None:
    try:
        for call in list_waiting(session=chat_id, retry_seconds=RETRY_SECONDS):
            print(f"[{chat_id}] {LABELS[call.status]}: {call.tool} {call.input}")
    except CallError:
        print(f"[{chat_id}] Your open requests can't be shown right now.")


def close(chat_id: str) -> None:
    with get_lock(chat_id):
        # If Mandate is down, this raises, and the chat stays open.
        result = withdraw(session=chat_id, reason="The customer closed the chat.", retry_seconds=RETRY_SECONDS)
        checkpointer.delete_thread(chat_id)
    for call in result.too_late:
        print(f"[{chat_id}] Too late to cancel: {call.tool} {call.input}")
    print(f"[{chat_id}] Closed.")


def converse(chat_id: str) -> None:
    print(f"[{chat_id}] Type a message, /close to delete this chat, or Ctrl-D to leave it for now.")
    show_waiting(chat_id)
    while line := sys.stdin.readline():
        try:
            if line.strip() == "/close":
                return close(chat_id)
            if line.strip():
                send(chat_id, line.strip())
        except Exception:
            logging.exception("That didn't work. Please try again.")


def main() -> None:
    stop = threading.Event()
    threading.Thread(target=poll, args=[stop]).start()
    try:
        converse(sys.argv[1] if sys.argv[1:] else uuid.uuid4().hex[:8])
    finally:
        # Python waits for the thread, so a refund that has started can finish.
        stop.set()


if __name__ == "__main__":
    main()
