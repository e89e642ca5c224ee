import { createHmac, randomBytes } from 'node:crypto';
import { defaultPayloadConverter } from '@temporalio/common';
import { Webhook } from 'standardwebhooks';
import { expect, it } from 'vitest';
import { createMailCodeDeriver } from '../../src/notifications/mail-secret.ts';
import { readConfig } from '../../src/config/config.ts';
import { parsePayloadKeys } from '../../packages/tools/shared/payload-keys.ts';
import { signWebhook } from '../../src/lib/sign-webhook.ts';
import { createCodecApp } from '../../src/server/codec.ts';
import { isSignedWith } from '../../src/server/is-same-secret.ts';
import { createCodec } from '../../src/temporal/encryption.ts';
import { payloadConverter } from '../../src/workflows/shared/payload-converter.ts';

const base64 = () => randomBytes(32).toString('base64');
const key = (id: string) => `${id}:${randomBytes(32).toString('hex')}`;
const codecOf = (keys: string) => createCodec(parsePayloadKeys(keys));
const PLAIN = defaultPayloadConverter.toPayload({ title: 'Pay Ada' });

it('signs webhooks so that a receiver with either secret accepts them', () => {
  const [newer = '', older = '', other = ''] = [base64(), base64(), base64()].map((each) => `whsec_${each}`);
  const { webhookSecret = '' } = readConfig({ MANDATE_WEBHOOK_SECRET: `${newer}, ${older}` });

  const headers = signWebhook(webhookSecret, 'one', '{"a":1}');

  for (const secret of [newer, older]) expect(new Webhook(secret).verify('{"a":1}', headers)).toEqual({ a: 1 });
  expect(() => new Webhook(other).verify('{"a":1}', headers)).toThrow(/signature/);
});

it('accepts answers of a mail reader that is one step behind or ahead', () => {
  const [older, newer] = [base64(), base64()];
  const steps = [older, `${older},${newer}`, `${newer},${older}`, newer].map((secret) =>
    createMailCodeDeriver(readConfig({ MANDATE_MAIL_SECRET: secret }).mail.secret ?? ''),
  );

  const accepted = steps.map((worker) =>
    steps.map((reader) => Number(worker.isSignedEvidence({ id: 1 }, reader.signEvidence({ id: 1 })))).join(''),
  );

  expect(accepted).toEqual(['1100', '1111', '1111', '0011']);
});

it('accepts events with each listed secret, and with a secret that has a comma', () => {
  const isAccepted = (secret: string) =>
    isSignedWith('new,old,', 'v=', 'body', `v=${createHmac('sha256', secret).update('body').digest('hex')}`);

  expect(['new', 'old', 'new,old,', 'other', ''].map(isAccepted)).toEqual([true, true, true, false, false]);
});

it('decrypts with every listed key, and names a key that is missing or wrong', async () => {
  const [one, two] = [key('one'), key('two')];
  const [sealed = {}] = await codecOf(one).encode([PLAIN]);
  const read = async (keys: string) =>
    (await codecOf(keys).decode([sealed, PLAIN])).map((each) => payloadConverter.fromPayload(each));

  for (const keys of [`${two},${one}`, `none,${one}`, `${key('one')},${one}`])
    expect(await read(keys)).toEqual([{ title: 'Pay Ada' }, { title: 'Pay Ada' }]);
  expect(await codecOf(`none,${one}`).encode([PLAIN])).toEqual([PLAIN]);
  await expect(read(two)).rejects.toThrow(/"one". Add this key/);
  await expect(read(key('one'))).rejects.toThrow(/"one" .* does not decrypt/);
  expect(() => payloadConverter.fromPayload(sealed)).toThrow(expect.objectContaining({ name: 'MissingKey' }));
});

it.each(['none', 'abcd', `one:${'f'.repeat(62)}`, `${key('one')},none`])(
  'refuses the keys %#, without showing them',
  (keys) => {
    expect(() => readConfig({ MANDATE_PAYLOAD_KEYS: keys })).toThrow(/^MANDATE_PAYLOAD_KEYS(?!.*[\da-f]{20})/);
  },
);

it('serves only the named interface of Temporal, and refuses other bodies', async () => {
  const app = createCodecApp(codecOf(key('one')), ['http://ui']);
  const post = (body: string, origin = 'http://ui') =>
    app.request('/decode', { method: 'POST', body, headers: { origin } });

  const answers = [
    await post('{"payloads":[]}'),
    await post('{}', 'http://other'),
    await post('{"payloads":[{"data":"?"}]}'),
  ];

  expect(answers.map(({ status }) => status)).toEqual([200, 403, 400]);
  expect(answers[0]?.headers.get('access-control-allow-origin')).toBe('http://ui');
});
