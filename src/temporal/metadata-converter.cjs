// Attaches a payload's metadata to its object, because the interceptors of activities only get the decoded arguments.
// Temporal loads this file with require.
const { defaultPayloadConverter } = require('@temporalio/common');

exports.payloadConverter = {
  toPayload: (...args) => defaultPayloadConverter.toPayload(...args),
  fromPayload(payload, ...args) {
    const value = defaultPayloadConverter.fromPayload(payload, ...args);
    if (typeof value !== 'object' || value === null) return value;
    return Object.defineProperty(value, Symbol.for('mandate.metadata'), { value: payload.metadata });
  },
};
