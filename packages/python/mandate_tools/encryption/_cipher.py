"""AES-256-GCM. Only this file needs the package `cryptography`."""

import os

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

_NONCE_BYTES = 12
_TAG_BYTES = 16


class Cipher:
    def __init__(self, secret: bytes) -> None:
        self._aes = AESGCM(secret)

    def encrypt(self, plain: bytes) -> bytes:
        """Returns the nonce, the encrypted bytes and the tag."""
        nonce = os.urandom(_NONCE_BYTES)
        return nonce + self._aes.encrypt(nonce, plain, None)

    def decrypt(self, data: bytes) -> bytes | None:
        """Returns None if another key has encrypted the data, or if it has been changed."""
        if len(data) < _NONCE_BYTES + _TAG_BYTES:
            return None
        try:
            return self._aes.decrypt(data[:_NONCE_BYTES], data[_NONCE_BYTES:], None)
        except InvalidTag:
            return None
