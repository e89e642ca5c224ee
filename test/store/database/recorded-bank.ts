// What `format-10-mcp.db.gz` was written with. Its steps have the digest of this pin, so never change it.
export const BANK_PIN = {
  description: 'Pays a supplier.',
  inputSchema: {
    type: 'object',
    properties: { to: { type: 'string' }, amount: { type: 'number' } },
    required: ['to', 'amount'],
  },
};

export const BANK_SETTINGS = { actions: [{ tool: 'pay', key: ['to', 'amount'] }] };

export const BANK_RULES = `version: 2
extends: built-in
ask:
  - { tool: bank/pay, approvers: [lea] }
`;

// `format-11-runs.db.gz` also has a read, and was written with these.
export const BALANCE_PIN = { inputSchema: { type: 'object', properties: { to: { type: 'string' } } } };

export const READING_BANK_SETTINGS = { ...BANK_SETTINGS, read: ['balance'] };
