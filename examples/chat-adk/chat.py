"""A chat in the terminal that keeps going while its refunds wait for approval."""

import asyncio
import logging
import sys
import uuid
from collections import defaultdict
from typing import Any

from google.adk import Runner
from google.adk.events import Event, EventActions
from google.adk.sessions import Session
from google.adk.sessions.sqlite_session_service import SqliteSessionService
from google.genai.types import UserContent

from agent import refund, support
from mandate_tools import CallError, LaterOutcome, list_waiting_async, run_approved_async, withdraw_async

APP = "shop"
# ADK needs the user to find a session. With several users, look it up from the chat's ID.
USER = "ada"
POLL_SECONDS = 1
RETRY_SECONDS = 3
LABELS = {"pending": "Waiting for approval", "approved": "Approved", "retrying": "Delayed", "running": "In progress"}

sessions = SqliteSessionService("chats.db")
runner = Runner(app_name=APP, agent=support, session_service=sessions, auto_create_session=True)
# A run fails if its session changes in the meantime, so each chat takes one turn at a time.
locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)


async def load_chat(chat_id: str) -> Session | None:
    return await sessions.get_session(app_name=APP, user_id=USER, session_id=chat_id)


def read_reply(event: Event) -> str:
    if event.author == "user" or not event.is_final_response() or not event.content:
        return ""
    return "".join(part.text or "" for part in event.content.parts or [])


async def take_turn(chat_id: str, text: str | None, state: dict[str, Any] | None = None) -> None:
    message = UserContent(text) if text else None
    async for event in runner.run_async(user_id=USER, session_id=chat_id, new_message=message, state_delta=state):
        if reply := read_reply(event):
            print(f"[{chat_id}] Agent: {reply}")
    await show_waiting(chat_id)


async def send(chat_id: str, text: str) -> None:
    async with locks[chat_id]:
        await take_turn(chat_id, text)


async def deliver(outcome: LaterOutcome) -> None:
    async with locks[outcome.session]:
        chat = await load_chat(outcome.session)
        if chat is None:
            return  # The chat was closed.
        mark = f"outcome_{outcome.id}"
        notice = f"[Notice] {outcome.message}"
        if outcome.is_withdrawn:
            # The customer already knows, so save the notice without starting a turn.
            if mark not in chat.state:
                actions = EventActions(state_delta={mark: True})
                event = Event(invocation_id=mark, author="user", content=UserContent(notice), actions=actions)
                await sessions.append_event(chat, event)
        elif mark not in chat.state:
            await take_turn(chat.id, notice, {mark: True})
        elif not read_reply(chat.events[-1]):
            await take_turn(chat.id, None)  # The notice was saved, but its turn was cut short.


async def poll(stop: asyncio.Event) -> None:
    while not stop.is_set():
        try:
            # There is no ToolContext outside a run. The chat's session stands in for it, since both have `state`.
            await run_approved_async([refund], deliver, runtime=load_chat, signal=stop, retry_seconds=RETRY_SECONDS)
        except CallError as error:
            logging.warning("Could not run approved calls: %s", error.__cause__ or error)
        await asyncio.sleep(POLL_SECONDS)


async def show_waiting(chat_id: str) -> None:
    try:
        for call in await list_waiting_async(session=chat_id, retry_seconds=RETRY_SECONDS):
            print(f"[{chat_id}] {LABELS[call.status]}: {call.tool} {call.input}")
    except CallError:
        print(f"[{chat_id}] Your open requests can't be shown right now.")


async def close(chat_id: str) -> None:
    async with locks[chat_id]:
        # If Mandate is down, this raises, and the chat stays open.
        reason = "The customer closed the chat."
        result = await withdraw_async(session=chat_id, reason=reason, retry_seconds=RETRY_SECONDS)
        await sessions.delete_session(app_name=APP, user_id=USER, session_id=chat_id)
    for call in result.too_late:
        print(f"[{chat_id}] Too late to cancel: {call.tool} {call.input}")
    print(f"[{chat_id}] Closed.")


async def converse(chat_id: str) -> None:
    print(f"[{chat_id}] Type a message, /close to delete this chat, or Ctrl-D to leave it for now.")
    await show_waiting(chat_id)
    while line := await asyncio.to_thread(sys.stdin.readline):
        try:
            if line.strip() == "/close":
                return await close(chat_id)
            if line.strip():
                await send(chat_id, line.strip())
        except Exception:
            logging.exception("That didn't work. Please try again.")


async def main() -> None:
    stop = asyncio.Event()
    poller = asyncio.create_task(poll(stop))
    try:
        await converse(sys.argv[1] if sys.argv[1:] else uuid.uuid4().hex[:8])
    finally:
        # A refund that has started must be able to finish.
        stop.set()
        await poller


if __name__ == "__main__":
    asyncio.run(main())
