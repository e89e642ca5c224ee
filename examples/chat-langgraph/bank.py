"""Stands in for a bank's API. It refuses connections while a file named bank-is-down exists."""

from pathlib import Path


def pay(order: str, amount: int) -> None:
    if Path("bank-is-down").exists():
        raise ConnectionRefusedError
    print(f"The bank pays {amount} for order {order}.")
