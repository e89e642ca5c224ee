import { expect, it } from 'vitest';
import { isSignedBySlack } from '../../src/server/slack-requests.ts';

// The example of Slack's documentation about signed requests.
const SECRET = '8f742231b10e8888abcd99yyyzzz85a5';
const REQUEST = {
  timestamp: '1531420618',
  signature: 'v0=a2114d57b48eac39b9ad189dd8316235a7b4a8d21a10bd27519666489c69b503',
  body: 'token=xyzz0WbapA4vBCDEFasx0q6G&team_id=T1DC2JH3J&team_domain=testteamnow&channel_id=G8PSS9T3V&channel_name=foobar&user_id=U2CERLKJA&user_name=roadrunner&command=%2Fwebhook-collect&text=&response_url=https%3A%2F%2Fhooks.slack.com%2Fcommands%2FT1DC2JH3J%2F397700885554%2F96rGlfmibIGlgcZRskXaIFfN&trigger_id=398738663015.47445629121.803a0bc887a14d10d2c447fce8b6703c',
};
const SENT_MS = 1_531_420_618_000;

it('accepts a request that Slack has signed', () => {
  expect(isSignedBySlack(SECRET, REQUEST, SENT_MS)).toBe(true);
});

it.each([
  ['an old one', REQUEST, SENT_MS + 301_000],
  ['another body', { ...REQUEST, body: `${REQUEST.body}&x=1` }, SENT_MS],
  ['another signature', { ...REQUEST, signature: 'v0=' }, SENT_MS],
  ['no time', { ...REQUEST, timestamp: '' }, SENT_MS],
])('refuses %s', (_what, request, nowMs) => {
  expect(isSignedBySlack(SECRET, request, nowMs)).toBe(false);
});
