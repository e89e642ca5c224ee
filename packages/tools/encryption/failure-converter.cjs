// Moves the message and the stack of failures into a payload, where the codec encrypts them. Temporal loads this file
// with require, in workers, clients and the workflows' bundle.
const { DefaultFailureConverter, defaultFailureConverter } = require('@temporalio/common');

class EncryptingFailureConverter extends DefaultFailureConverter {
  errorToFailure(error, ...others) {
    // With a wrong key, nobody could decrypt the error that says so.
    if (reportsMissingKey(error)) return defaultFailureConverter.errorToFailure(error, ...others);
    return super.errorToFailure(error, ...others);
  }
}

function reportsMissingKey(error) {
  if (error?.name === 'MissingKey') return true;
  return error?.type === 'MissingKey' && error.message.startsWith('Failed to parse activity args ');
}

exports.failureConverter = new EncryptingFailureConverter({ encodeCommonAttributes: true });
