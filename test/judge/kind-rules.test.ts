import { describe, expect, it } from 'vitest';
import type { ConfiguredKinds } from '../../src/contract/rules.ts';
import { findMissedKinds, listJudgedKinds, toActionRules } from '../../src/judge/kind-rules.ts';
import { judgeTool } from '../../src/judge/tool-rules.ts';
import { loadRulesText } from '../../src/rules/file.ts';
import { withVersion } from '../support/with-version.ts';

const OWN = ['pay', 'send_email', 'web_fetch'];
const activities = { pay: 'transferMoney' };
const BY_DEFAULT: ConfiguredKinds = { ruled: [], unlisted: OWN, implied: OWN, activities };
const LISTED: ConfiguredKinds = { ruled: ['send_email'], unlisted: ['pay', 'web_fetch'], activities };

function load(text: string) {
  const loaded = loadRulesText('rules', `version: 2\nextends: built-in\n${text}`);
  expect(loaded.faults).toBeUndefined();
  return loaded;
}

describe('the kinds that are judged by default', () => {
  it.each([
    ['only the built-in rules', '', []],
    ['rules for tools', 'approvers: [lea]\nask: [{ tool: refund }]\nallow: [{ tool: "*" }]', []],
    ['rules for coding agents', 'deny: [{ run: git push }, { tool: WebFetch }]', []],
    ['a rule for one kind', 'deny: [{ tool: pay }]', ['pay']],
    ['a rule for its activity', 'ask: [{ tool: transferMoney }]', ['pay']],
    ['a pattern', 'deny: [{ tool: "send_*" }]', ['send_email']],
    ['a misspelt restriction', 'deny: [{ tool: send_emial }]', ['send_email']],
    ['a restriction of every other tool', 'deny: [{ tool: "*", except: [pay] }]', OWN.slice(1)],
    ['an exception to an allow rule', 'allow: [{ tool: "*", except: [pay] }]', ['pay']],
    ['an exception for its activity', 'allow: [{ tool: "*", except: [transferMoney] }]', ['pay']],
    ['an exception to a rule for tools', 'allow: [{ tool: "get_*", except: ["*_email"] }]', []],
    ['a rule for one kind, and approvers', 'approvers: [lea]\nallow: [{ tool: pay }]', OWN],
  ])('with %s', (_what, text, expected) => {
    expect(listJudgedKinds(load(text), BY_DEFAULT)).toEqual(expected);
  });

  it('are all kinds if the file is invalid', () => {
    expect(listJudgedKinds(loadRulesText('rules', withVersion('deny: [')), BY_DEFAULT)).toEqual(OWN);
  });
});

it.each([
  ['deny: [{ tool: transferMoney }]', 'deny'],
  ['ask: [{ tool: "transfer*" }]', 'ask'],
  ['allow: [{ tool: transferMoney }]', 'unmatched'],
  ['allow: [{ tool: "*", except: [transferMoney] }]', 'unmatched'],
  ['allow: [{ tool: "*", except: [refund] }]', 'allow'],
  ['deny: [{ tool: "transfer*", except: [pay] }]', 'unmatched'],
  ['deny: [{ tool: "transfer*", except: [transferMoney] }]', 'unmatched'],
])('judges a kind by its activity: %s', (text, verdict) => {
  expect(judgeTool({ tool: 'pay', input: {} }, toActionRules(load(text), BY_DEFAULT))).toMatchObject({ verdict });
});

it("takes a kind's name to mean only that kind, although another one starts an activity of that name", () => {
  const kinds = { ...BY_DEFAULT, activities: { pay: 'send_email' } };

  expect(listJudgedKinds(load('deny: [{ tool: send_email }]'), kinds)).toEqual(['send_email']);
});

it.each([
  ['deny: [{ tool: pay }]', ['pay']],
  ['ask: [{ tool: transferMoney }]', ['pay']],
  ['ask: [{ tool: transferMony }]', ['pay']],
  ['deny: [{ tool: sendEmail }]', ['send_email']],
  ['deny: [{ tool: Send_Emial }]', ['send_email']],
  ['deny: [send_emial]', ['send_email']],
  ['ask: [sendEmail]', ['send_email']],
  ['ask: [pax]', []],
  ['ask: [{ run: send_emial }]', []],
  ['deny: [{ tool: send_email|send_emails }]', []],
  ['deny: [{ tool: "*" }]', []],
  ['allow: [{ tool: pay|send_emial }]', []],
  ['allow: [{ tool: "*", except: [send_emial] }]', ['send_email']],
  ['allow: [{ tool: "*", except: [send_email, send_emails, transferMoney] }]', []],
  ['allow: [{ tool: "*_emial", except: [send_emial] }]', []],
])('finds the kinds that a restriction misses: %s', (text, expected) => {
  expect(findMissedKinds(load(text).rules, LISTED).map(({ kind }) => kind)).toEqual(expected);
});

it.each([
  ['crm/blok_user', ['crm/block_user']],
  ['cmr/block_user', ['crm/block_user']],
  ['blok_user', ['crm/block_user']],
  ['crm/unblock_user', []],
  ['crm/reset_user', []],
  ['crm/get_users', []],
  ['crm2/block_user', []],
])('tells a misspelt MCP tool from another one: %s', (name, expected) => {
  const reads = ['crm/get_user', 'crm2/get_user'];
  const kinds = { ruled: ['crm/block_user', 'crm/set_user', ...reads], unlisted: [], reads };

  expect(findMissedKinds(load(`deny: [{ tool: ${name} }]`).rules, kinds).map(({ kind }) => kind)).toEqual(expected);
});
