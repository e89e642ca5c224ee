// Moves the message and the stack of failures into a payload, where the codec encrypts them. Temporal loads this file
// with require, in workers, clients and the workflows' bundle.
const { DefaultFailureConverter } = require('@temporalio/common');

exports.failureConverter = new DefaultFailureConverter({ encodeCommonAttributes: true });
