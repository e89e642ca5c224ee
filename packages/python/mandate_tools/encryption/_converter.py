"""Puts the codec and the encryption of errors together."""

from typing import override

from temporalio.api.failure.v1 import Failure
from temporalio.converter import (
    DataConverter,
    DefaultFailureConverter,
    DefaultFailureConverterWithEncodedAttributes,
    PayloadConverter,
)
from temporalio.exceptions import ApplicationError

from ._codec import AesCodec, MissingKey
from ._keys import parse_payload_keys, read_payload_keys


def create_data_converter(keys: str | None = None) -> DataConverter:
    """Returns the `data_converter` of a Temporal client, which its workers use too.

    Its workers refuse an activity whose input wasn't encrypted for it. Without keys, nothing is encrypted or refused.

    Args:
        keys: What `mandate payload-keys` prints. The default is MANDATE_PAYLOAD_KEYS, or the file in
            MANDATE_PAYLOAD_KEYS_FILE.
    """
    parsed = parse_payload_keys(read_payload_keys() if keys is None else keys)
    failures = DefaultFailureConverter if parsed.current is None else _EncryptingFailureConverter
    return DataConverter(payload_codec=AesCodec(parsed), failure_converter_class=failures)


class _EncryptingFailureConverter(DefaultFailureConverterWithEncodedAttributes):
    """Moves the message and the stack of failures into a payload, where the codec encrypts them."""

    @override
    def to_failure(self, exception: BaseException, payload_converter: PayloadConverter, failure: Failure) -> None:
        # With a wrong key, nobody could decrypt the error that says so.
        if _reports_missing_key(exception):
            DefaultFailureConverter().to_failure(exception, payload_converter, failure)
        else:
            super().to_failure(exception, payload_converter, failure)


def _reports_missing_key(error: BaseException) -> bool:
    is_refusal = isinstance(error, ApplicationError) and error.message == "Failed decoding arguments"
    return isinstance(error.__cause__ if is_refusal else error, MissingKey)
