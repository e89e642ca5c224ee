import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readConfig, type Config } from '../../src/config/config.ts';
import { BadConfiguration } from '../../src/config/configuration-errors.ts';

let folder: string;
let file: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'mandate-config-'));
  file = join(folder, 'mandate.yaml');
});
afterAll(() => rm(folder, { recursive: true }));

describe('the configuration file', () => {
  it('configures no limits if it is missing or empty', async () => {
    const without = readConfig({ MANDATE_DATA: folder });
    const empty = await configOf('# nothing yet\n');

    expect(without.hardening).toBeUndefined();
    expect(empty.hardening).toBeUndefined();
    expect(without.notifications.defaults).toEqual(['log']);
  });

  it('lists all of its kinds for the rules with "all"', async () => {
    const kinds = 'kinds: [{ name: pay, module: ./pay.js }, { name: refund, module: ./refund.js }]';

    expect((await configOf(`${kinds}\nrules: { kinds: all }`)).ruled.kinds).toEqual(['pay', 'refund']);
    await expect(configOf(`${kinds}\nrules: { kinds: pay }`)).rejects.toThrow('must be a list of kinds, or all');
  });

  it('turns every layer on that it does not switch off', async () => {
    const { hardening, notifications } = await configOf(`
alerts: [pager]
hardening:
  hourlyCap: null
  cooldown: { byTool: { webhook: 5 } }
  perAgent: { thermal: null, breaker: { threshold: 2 } }
`);

    expect(hardening).toEqual({
      cooldown: { seconds: 300, byTool: { webhook: 5 } },
      hourlyCap: null,
      breaker: { threshold: 3, recoverySeconds: 300, probeLeaseSeconds: 120 },
      thermal: { max: 10, windowSeconds: 900, pauseSeconds: 300 },
      perAgent: {
        cooldown: { seconds: 300, byTool: {} },
        hourlyCap: 5,
        breaker: { threshold: 2, recoverySeconds: 300, probeLeaseSeconds: 120 },
        thermal: null,
      },
    });
    expect(notifications.defaults).toEqual(['pager']);
  });

  it.each([
    ['alerts: [pager]', undefined],
    ['alerts: [pager]\nhardening: { hourlyCap: 20 }', 20],
  ])('takes the channels of %j, with the hourly cap %s', async (text, hourlyCap) => {
    const config = await configOf(text);

    expect(config.notifications.defaults).toEqual(['pager']);
    expect(config.hardening?.hourlyCap).toBe(hourlyCap);
  });

  it('has the approval rules of approvals, and none by default', async () => {
    const { approvalRules } = await configOf('approvals: { rules: { webhook: { quorum: 2 } } }');

    expect(approvalRules).toEqual({ webhook: expect.objectContaining({ quorum: 2, veto: true, allowNone: false }) });
    expect(readConfig({ MANDATE_DATA: folder }).approvalRules).toEqual({});
  });

  it.each([
    ['a section that is unknown', 'harden: {}', '1:1: harden: unknown field'],
    ['a field that is unknown', 'alerts: [log]\nhardening:\n  hourlycap: 3', '3:3: hardening.hourlycap: unknown'],
    [
      'a field of a layer that is unknown',
      'alerts: [log]\nhardening:\n  thermal: { window: 3 }',
      '3:14: hardening.therm',
    ],
    [
      'limits that can tell nobody',
      'hardening:\n  hourlyCap: 3',
      '1:1: hardening: limits need a channel for their alerts; add a line such as "alerts: [log]"',
    ],
    ['alerts among the limits', 'hardening: { alerts: [log] }', '1:14: hardening.alerts: unknown field'],
    ['no channel in alerts', 'alerts: []', '1:1: alerts: alerts to operators need at least one channel'],
    ['a channel that cannot be one', 'alerts: [Log]', '1:10: alerts[0]: a channel name must start with a letter'],
    ['a cap of nought', 'alerts: [log]\nhardening: { hourlyCap: 0 }', '2:14: hardening.hourlyCap: '],
    [
      'the cooldown of a tool that no kind has',
      'alerts: [log]\nhardening:\n  cooldown: { byTool: { webhok: 5 } }',
      '3:25: hardening.cooldown.byTool.webhok: webhok is not an action kind; allowed: deploy_publish',
    ],
    [
      'such a cooldown of each agent',
      'alerts: [log]\nhardening:\n  perAgent: { cooldown: { byTool: { constructor: 5 } } }',
      '3:37: hardening.perAgent.cooldown.byTool.constructor: constructor is not an action kind',
    ],
    [
      'a house rule for what is no kind',
      'approvals:\n  rules:\n    webhok: {}',
      '3:5: approvals.rules.webhok: webhok is not an action kind; allowed: irreversible, deploy_publish',
    ],
    [
      'a house rule that names nobody well',
      'approvals:\n  rules:\n    webhook: { approvers: [ana] }',
      '3:28: approvals.rules.webhook.approvers[0]: a person or group must have the form { id: PERSON } or { group: GROUP }, given "ana"',
    ],
    [
      'a house rule by which silence allows what cannot be undone',
      'approvals:\n  rules:\n    irreversible: { allowSilence: true }',
      '3:21: approvals.rules.irreversible.allowSilence: allowSilence must be false',
    ],
    [
      'half of a time that is not given',
      'approvals:\n  rules:\n    webhook: { atHalfTime: [{ id: ana }] }',
      '3:5: approvals.rules.webhook.maxSeconds: is missing; maxSeconds must be set if atHalfTime is set',
    ],
    [
      'nobody to ask who is to be asked anyway',
      'approvals:\n  rules:\n    ledger_done: { allowNone: true, minConfidence: 0.5 }',
      '3:5: approvals.rules.ledger_done.approvers: is missing; approvers must say who decides if the confidence is below minConfidence',
    ],
    [
      'approval rules that nobody could keep together',
      'approvals:\n  rules:\n    irreversible: { approvers: [{ id: ana }] }\n    webhook: { approvers: [{ id: ben }] }',
      '4:5: approvals.rules.webhook: no approver is in both approvals.rules.webhook and approvals.rules.irreversible; add the same approvers to both',
    ],
    [
      'a table of tiers with a hole',
      'trust:\n  tiers:\n    T1: {}\n    T2: {}\n    T4: {}',
      '2:3: trust.tiers.T3: is missing; must be an object',
    ],
    [
      'a tier that opens what there is not',
      'trust:\n  pools: { docs: [{ repo: acme/docs }] }\n  tiers: { T1: { pools: [doc] }, T2: {}, T3: {}, T4: {} }',
      '3:26: trust.tiers.T1.pools[0]: the entry must be one of the configured pools (docs, other, *), given "doc"',
    ],
    [
      'a field given twice',
      'hardening:\n  hourlyCap: 3\n  hourlyCap: 3',
      '3:3: this field appears twice; merge it into the first one',
    ],
    ['a list', '- hardening', '1:1: must be an object'],
  ])('is refused for %s, with the place', async (_name, text, fault) => {
    const read = configOf(text);

    await expect(read).rejects.toThrow(BadConfiguration);
    await expect(read).rejects.toThrow(`${file}:${fault}`);
  });

  it('must be there when it is named', () => {
    const missing = join(folder, 'missing.yaml');

    expect(() => readConfig({ MANDATE_CONFIG: missing })).toThrow(
      new BadConfiguration(
        `MANDATE_CONFIG points to ${missing}, which cannot be read. Check the path and its permissions.`,
      ),
    );
  });
});

async function configOf(text: string): Promise<Config> {
  await writeFile(file, text);
  return readConfig({ MANDATE_CONFIG: file, MANDATE_DATA: folder });
}
