import { expect, it } from 'vitest';
import { listStoredOutputs } from '../../../src/cli/commands.ts';
import { judgeExampleCalls } from '../../../src/integrations/coding-judge/corpus.ts';
import { HARMLESS_COMMANDS } from '../../../src/integrations/coding-judge/detect/mandate.ts';
import { DEFAULT_RULES } from '../../../src/judge/default-rules.ts';

function findRule(command: string): string | undefined {
  return judgeExampleCalls([{ tool: 'Bash', input: { command } }], DEFAULT_RULES)[0]?.rule;
}

it('allows exactly the harmless commands of the real command tree', async () => {
  const paths = Object.keys(await listStoredOutputs()).flatMap((key) => /^(.+) --help$/.exec(key)?.[1] ?? []);
  const leaves = paths.filter((path) => !paths.some((other) => other.startsWith(`${path} `)));

  expect(leaves.filter((path) => findRule(`mandate ${path}`) === '').toSorted()).toEqual(HARMLESS_COMMANDS);
});

it.each([
  'mandate',
  'mandate --version',
  'mandate people',
  'docker compose run --rm mandate status',
  'docker run --entrypoint ls mandate /app',
  'docker exec mandate ls',
  'docker run mandate/tests npm test',
  'mandate limits --json',
  'mandate approve --help',
  'mandate help revoke',
  'mandate --all --help',
  'mandate standing --all',
  'mandate new playground --template tools',
  'mandate new release-notes',
])('allows %s', (command) => expect(findRule(command)).toBe(''));

it.each([
  'mandate limits resume',
  'mandate limits --json resume',
  'npx mandate dev --stop',
  'mandate dev --listen',
  'mandate open',
  'mandate uninstall',
  'mandate people invite eve',
  ...[
    'mandate',
    'npx mandate',
    'sudo -u mandate mandate',
    'ssh server mandate',
    'docker exec worker node /app/bin/mandate.js',
    'docker compose run --rm --no-TTY mandate',
    'ssh server docker-compose run worker',
  ].map((start) => `${start} tokens create ada --recover`),
  'docker compose run --rm --env MANDATE_TOKEN mandate approve 1',
  'docker run -v data:/data registry.example.org/mandate:1 people add eve',
  'mandate mcp login crm',
  'mandate do "fix the cart"',
  'mandate schedule nightly.yaml --cron @daily',
  'mandate restored --accept',
  'mandate restored --reason checked --close-gap',
  'mandate new shop --template playground',
  'mandate new --template=playground shop',
  'mandate new shop $OPTIONS',
  'mandate new oncall --template workflow',
  'mandate new invoices --template mcp',
  'mandate standing --json grant',
  'mandate reject 1 --reason --help',
  'mandate "$COMMAND"',
  'mandate command-of-the-future',
  'node node_modules/mandate/bin/mandate.js resume',
])('denies %s', (command) => expect(findRule(command)).toBe('change-guardrails'));
