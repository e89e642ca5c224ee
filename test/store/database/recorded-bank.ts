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

// `format-12-job.db.gz` was written with these. The tool has no key, which would prevent a second payment by itself.
export const JOB_PIN = {
  ...BANK_PIN,
  inputSchema: {
    ...BANK_PIN.inputSchema,
    properties: { ...BANK_PIN.inputSchema.properties, error: { type: 'string' } },
  },
};

export const JOB_SETTINGS = {
  stateless: true,
  read: ['balance'],
  actions: ['pay'],
  nothingHappened: ['The account is closed'],
};

export const JOB_RULES = `version: 2
extends: built-in
ask:
  - { tool: bank/pay, approvers: [lea], editable: [amount] }
  - { tool: bank/pay, when: input.amount > 10000, approvers: [fay] }
`;
