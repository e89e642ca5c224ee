import { expect, it } from 'vitest';
import { BadConfiguration } from '../../src/config/configuration-errors.ts';
import { readUsableConfig } from '../../src/config/usable-config.ts';

const VALID = { MANDATE_DATA: '/missing/data', MANDATE_TRUST_NAMESPACE: 'no', MANDATE_PREPARED_STATEMENTS: 'no' };

it.each([
  ['MANDATE_COLOUR', 'variables'],
  ['MANDATE_LOG_DIR', 'variables'],
  ['MANDATE_SLACK_WEBHOOK_URL', 'variables'],
  ['MANDATE_SLAK_URL', 'variables'],
  ['MANDATE_LOG_LEVEL', 'variables'],
  ['MANDATE_SMTP_URL_FILE', 'variables'],
  ['MANDATE_CONFIG', 'file'],
  ['MANDATE_CONFG', 'file'],
])('ignores an invalid %s, and keeps the other settings', (name, ignored) => {
  expect(readUsableConfig({ ...VALID, [name]: '/missing/file' })).toMatchObject({
    config: { ignored, dataFolder: '/missing/data', trustNamespace: false, preparesStatements: false },
    problems: [expect.stringContaining(name)],
  });
});

it.each([
  'MANDATE_DATTA',
  'MANDATE_DATA_DIR',
  'MANDATE_ULR',
  'MANDATE_URL',
  'MANDATE_SERVER_URL',
  'MANDATE_DATABASE_URL',
  'DATABASE_URL',
  'MANDATE_TOKN',
  'MANDATE_TOKEN_FLIE',
  'MANDATE_TRUST_NAMESPCE',
  'MANDATE_PAYLOAD_KEY',
])('refuses an invalid %s, which may select the installation or protect the command', (name) => {
  expect(() => readUsableConfig({ ...VALID, [name]: 'wrong' })).toThrow(BadConfiguration);
});
