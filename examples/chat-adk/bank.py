"""Stands in for a bank's API. It refuses connections while a file named bank-is-down exists."""

import asyncio
from pathlib import Path


async def pay(order: str, amount: int) -> None:
    if await asyncio.to_thread(Path("bank-is-down").exists):
        raise ConnectionRefusedError
    print(f"The bank pays {amount} for order {order}.")
