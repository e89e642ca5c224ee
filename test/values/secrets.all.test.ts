import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { hidesCommands, redactSecrets, redactSecretsIn, redactsPartOfText, SECRETS } from '../../src/values/secrets.ts';

const KEY = 'MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7VJTUt9Us8cKj';

// Built here, so that secret scanners do not report this file.
const RANDOM = 'a1B2'.repeat(9);

/** An example for each pattern, with its redacted form. */
const LINES: readonly (readonly [keyof typeof SECRETS, text: string, left: string])[] = [
  ['privateKey', `x -----BEGIN RSA PRIVATE KEY-----\n${KEY}\n-----END RSA PRIVATE KEY----- y`, 'x [removed] y'],
  ['privateKey', `-----BEGIN PRIVATE KEY-----\n${KEY}`, '[removed]'],
  ['lineOfPrivateKey', KEY, '[removed]'],
  ['jwt', 'it is eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiIxIn0.dBjftJeZ4CVPmB92K27uhbUJU1p1r', 'it is [removed]'],
  ['ofMandate', 'mdt_0123456789abcdef_Kx0W4m9cBzR7uT2yQpLs8VnEaFhJdG1oXi5Mw3ZkCtA', '[removed]'],
  ['ofWebhooks', `signed with whsec_${RANDOM}`, 'signed with [removed]'],
  ['ofGitHub', `ghp_${RANDOM} is revoked`, '[removed] is revoked'],
  ['ofGitHub', `github_pat_${RANDOM}`, '[removed]'],
  ['ofGitLab', `glpat-${RANDOM}`, '[removed]'],
  ['ofNpm', `//registry.npmjs.org/:_authToken npm_${RANDOM}`, '//registry.npmjs.org/:_authToken [removed]'],
  ['ofPyPI', `pypi-AgEIcHlwaS5vcmc${RANDOM}`, '[removed]'],
  ['ofHuggingFace', `login with hf_${RANDOM}`, 'login with [removed]'],
  ['ofVault', `VAULT is hvs.${RANDOM}`, 'VAULT is [removed]'],
  ['ofSlack', `xoxb-1-2-${RANDOM}`, '[removed]'],
  ['ofStripe', `sk_live_${RANDOM}`, '[removed]'],
  ['ofModels', 'Incorrect API key provided: sk-proj-abc123def456ghi789.', 'Incorrect API key provided: [removed].'],
  ['ofAmazon', 'AKIAIOSFODNN7EXAMPLE', '[removed]'],
  ['ofGoogle', `AIza${RANDOM}`, '[removed]'],
  ['hook', 'POST https://hooks.slack.com/services/T0/B0/XXXX: 500', 'POST https://hooks.slack.com/[removed] 500'],
  ['hook', 'https://discord.com/api/webhooks/1/abc', 'https://discord.com/api/webhooks/[removed]'],
  ['passwordInUrl', 'postgres://mandate:p@ss@db:5432/mandate', 'postgres://mandate:[removed]@db:5432/mandate'],
  ['keyInUrl', 'GET /v1?limit=5&key=abcdef&page=2', 'GET /v1?limit=5&key=[removed]&page=2'],
  ['cookie', 'Set-Cookie: session=abcdef; Path=/', 'Set-Cookie: [removed]'],
  ['authorization', 'Authorization: Basic dXNlcjpwYXNz', 'Authorization: Basic [removed]'],
  ['authorization', '"authorization": "Token abc"', '"authorization": "Token [removed]"'],
  ['bearer', 'sent bearer 0123456789abcdef', 'sent bearer [removed]'],
  ['quoted', '{"access_token": "abc", "expires_in": 60}', '{"access_token": "[removed]", "expires_in": 60}'],
  ['quoted', String.raw`"{\"password\":\"hunter\"}"`, String.raw`"{\"password\":\"[removed]\"}"`],
  ['assigned', 'client_secret=abc&grant_type=x', 'client_secret=[removed]&grant_type=x'],
  ['assigned', 'AWS_SECRET_ACCESS_KEY=wJalrXUtnFEMI/K7MDENG', 'AWS_SECRET_ACCESS_KEY=[removed]'],
  ['assigned', 'DB_PASS=hunter node app.js', 'DB_PASS=[removed] node app.js'],
  ['quoted', 'export DB_PWD="hunter two"', 'export DB_PWD="[removed]"'],
  ['curlUser', 'curl -s -u deploy:Tr0ub4dor3 https://a.example', 'curl -s -u deploy:[removed] https://a.example'],
  ['option', 'mysqldump --password hunter22x shop', 'mysqldump --password [removed] shop'],
  ['option', "deploy --api-key 'abc1234'", "deploy --api-key '[removed]'"],
  ['named', 'password: hunter2', 'password: [removed]'],
  ['named', 'X-Api-Key: 0123456789', 'X-Api-Key: [removed]'],
];

describe('a credential', () => {
  it.each(LINES)('is redacted: %s in %s', (pattern, text, left) => {
    expect(text).toMatch(SECRETS[pattern]);
    expect(redactSecrets(text)).toEqual(left);
    expect(redactSecrets(redactSecrets(text))).toBe(redactSecrets(text));
  });

  it('has an example here for each pattern', () => {
    expect(new Set(LINES.map(([pattern]) => pattern))).toEqual(new Set(Object.keys(SECRETS)));
  });
});

// Words that often precede credentials.
const PROSE =
  'the token secret password bearer was refused since its cookie is missing key keys of tokens secretary'.split(' ');
const CODE =
  'getToken max_tokens passwordField sk-learn npm_config_registry TokenExpired api_key_id secret.name src/token.ts v1.2 200 --password --db-token pass curl -u'.split(
    ' ',
  );

describe('ordinary text', () => {
  it('is kept: prose and names in code', () => {
    const word = fc.constantFrom(...PROSE, ...CODE);
    const between = fc.constantFrom(' ', ' ', ', ', '. ', ': ', ' = ', '\n', ' "', '" ', ' (', ') ');
    fc.assert(
      fc.property(fc.array(fc.tuple(word, between), { maxLength: 30 }), (words) => {
        const text = words.flat().join('');
        expect(redactSecrets(text)).toBe(text);
      }),
      { numRuns: 2_000 },
    );
  });

  it.each([
    `sha256:${'0123456789abcdef'.repeat(4)}`,
    '0123456789abcdef'.repeat(4),
    'a752e20c1e00d5a8022a562a5f43523f37830b8e',
    '3f2504e0-4f89-11d3-9a0c-0305e82c3301',
    '2026-03-01T09:00:00.000Z',
    'https://user@example.org:8080/a?page=2#token',
    'Set MANDATE_TOKEN, or name a file by MANDATE_TOKEN_FILE.',
    'must be whsec_ and at least 24 bytes in base64',
    'Give it with --password, or let --password-file name a file; 3 tests pass, 12 fail',
    'docker run -u 1000:1000 node:24',
    'token: is missing; password: must have 8 characters or more',
  ])('is kept: %s', (text) => {
    expect(redactSecrets(text)).toBe(text);
  });
});

describe('credentials in data', () => {
  it('are redacted in every text and in fields named for credentials', () => {
    const data = { plan: [{ note: 'use ghp_0123456789abcdef', clientSecret: 'abc' }], count: 1, none: null };

    expect(redactSecretsIn(data)).toEqual({
      plan: [{ note: 'use [removed]', clientSecret: '[removed]' }],
      count: 1,
      none: null,
    });
  });

  it('are redacted in names and in everything below a field named for credentials', () => {
    const data = { ghp_0123456789abcdef: 1, credentials: { user: 'ada', pins: [1234, true] } };

    expect(redactSecretsIn(data)).toEqual({
      '[removed]': 1,
      credentials: { user: '[removed]', pins: ['[removed]', true] },
    });
  });

  it.each(['password', 'token'])('include a %s that only looks like the ID of a personal token', (name) => {
    expect(redactSecretsIn({ [name]: '0123456789abcdef' })).toEqual({ [name]: '[removed]' });
  });

  it('are not confused with random ids', () => {
    const data = { draftId: 'ghp_16C7e42F292c6912E771', principal: 'ada', token: '0123456789abcdef' };

    expect(redactSecretsIn(data)).toEqual(data);
  });
});

it.each([
  '-----BEGIN PRIVATE KEY',
  '-----END ',
  'eyJaaaaaaaa-',
  'eyJaaaaaaaa.',
  'sk-',
  '//a:',
  'token:',
  'token=',
  'token="',
  'bearer ',
  'curl ',
  'curl -u a',
  '--password ',
  '--a-',
  'cookie:',
  'authorization: ',
  '?key=',
  'A',
  ' ',
  '\n',
])('takes no longer than the length of a text asks for when it is very often %j', (piece) => {
  const started = process.cpuUsage();

  redactSecrets(piece.repeat(1_000_000 / piece.length));

  expect(process.cpuUsage(started).user).toBeLessThan(4_000_000);
});

it.each([
  ['grep -l -- "-----BEGIN RSA PRIVATE KEY" *.pem; npm publish', true],
  ['git push && echo cookie: a=b && npm publish', true],
  ['git push; TOKEN="$(npm publish)"', true],
  ['NPM_TOKEN=npm_abcdefghij0123456789abcd npm publish && git push', false],
])('notices whether redaction hides commands in %s', (command, expected) => {
  expect(hidesCommands(command)).toBe(expected);
});

it.each([
  [{ password: 'two words', credentials: { url: 'https://ana:pw@example.org' } }, false],
  [{ cluster: 'sk-bratislava-prod-1' }, true],
  [{ command: 'TOKEN=[removed] npm publish' }, false],
  [{ steps: ['TOKEN=abc npm publish'] }, true],
  [{ body: '-----BEGIN PRIVATE KEY and then any text' }, true],
  [{ ghp_0123456789: 1 }, true],
])('tells whether redacting %j removes part of a text: %s', (data, expected) => {
  expect(redactsPartOfText(data)).toBe(expected);
});
