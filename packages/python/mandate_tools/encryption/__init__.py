"""Lets your own Temporal workers and clients share encrypted payloads with Mandate."""

from ._converter import create_data_converter

__all__ = ["create_data_converter"]
