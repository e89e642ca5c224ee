"""Stands in for a bank's API. It fails while a file named bank-is-down or bank-is-slow exists."""

from pathlib import Path


def pay(order: str, amount: int) -> None:
    if Path("bank-is-down").exists():
        raise ConnectionRefusedError
    print(f"The bank pays {amount} for order {order}.")
    if Path("bank-is-slow").exists():
        raise TimeoutError("The bank timed out.")
