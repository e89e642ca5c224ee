import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { z } from 'zod';
import { defineKind } from '../../src/kinds/define-kind.ts';
import type { TestMandate, TestRun } from '../../src/testing.ts';
import { startWithWorkflows } from '../../src/testing/start.ts';
import { anAgentStage, aProposal, aRunRequest, DONE } from '../support/pipelines.ts';

const done: string[] = [];
const kind = defineKind({
  target: z.strictObject({ id: z.string() }),
  payload: z.strictObject({ amount: z.number() }),
  undo: 'yes',
  summarize: ({ id }) => `Book ${id}`,
  execute: async ({ target }) => {
    done.push(target.id);
    return { happened: {} };
  },
});

const DENIES_LARGE = `version: 2
deny: [{ tool: pay_invoice, when: input.amount > 10000 }]
allow: [{ tool: pay_invoice }]`;

describe('a project without a "rules" setting', () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'mandate-default-rules-'));
  const file = path.join(folder, 'mandate.rules.yaml');
  let mandate: TestMandate;

  beforeAll(async () => {
    const config = path.join(folder, 'mandate.yaml');
    writeFileSync(config, 'kinds: [{ name: pay_invoice, module: ./a.js }, { name: add_note, module: ./b.js }]');
    const options = { config, timeoutSeconds: 120, kinds: { pay_invoice: kind, add_note: kind } };
    mandate = await startWithWorkflows(options, { codePath: inject('workflowBundle') });
  });

  afterAll(async () => {
    await mandate?.close();
    rmSync(folder, { recursive: true });
  });

  async function propose(name: string, amount: number, approval: unknown = 'none'): Promise<[TestRun, string]> {
    const id = randomUUID();
    const action = { kind: name, target: { id }, payload: { amount } };
    const stage = anAgentStage([aProposal({ action }), 'answer', DONE], {
      actions: [{ kind: name, approval: approval as 'none' }],
    });
    return [await mandate.start({ pipeline: aRunRequest([stage]).pipeline }), id];
  }

  async function runUnattended(name: string, amount: number): Promise<boolean> {
    const [run, id] = await propose(name, amount);
    expect(await run.result()).toMatchObject({ approvals: [] });
    return done.includes(id);
  }

  it('needs no rules file, and may delete one that was only about tools', async () => {
    expect(await runUnattended('pay_invoice', 90_000)).toBe(true);
    writeFileSync(file, 'version: 2\nextends: built-in\napprovers: [lea]\nask: [{ tool: refund }]');
    expect(await runUnattended('pay_invoice', 90_000)).toBe(true);
    rmSync(file);
    expect(await runUnattended('pay_invoice', 90_000)).toBe(true);
  });

  it('applies a deny rule, and leaves the other actions alone', async () => {
    writeFileSync(file, DENIES_LARGE);

    expect(await runUnattended('pay_invoice', 90_000)).toBe(false);
    expect(await runUnattended('pay_invoice', 90)).toBe(true);
    expect(await runUnattended('add_note', 90_000)).toBe(true);
  });

  it('applies a deny rule that is added while the action waits', async () => {
    writeFileSync(file, 'version: 2');
    const [run, id] = await propose('pay_invoice', 90_000, { approvers: [{ id: 'lea' }] });
    const request = await run.waitForRequest();
    writeFileSync(file, DENIES_LARGE);
    await request.approve('lea');
    await run.result();

    expect(done).not.toContain(id);
  });

  it('refuses the kind whose name a deny rule misspells', async () => {
    writeFileSync(file, 'version: 2\ndeny: [{ tool: pay_invoce }]\nallow: [{ tool: pay_invoice }]');

    expect(await runUnattended('pay_invoice', 90)).toBe(false);
    expect(await runUnattended('add_note', 90)).toBe(true);
  });

  it.each([
    ['deleted', () => rmSync(file)],
    ['emptied', () => writeFileSync(file, '')],
  ])('refuses a kind whose rules file has been %s', async (_how, lose) => {
    writeFileSync(file, DENIES_LARGE);
    expect(await runUnattended('pay_invoice', 90)).toBe(true);
    lose();

    expect(await runUnattended('pay_invoice', 90)).toBe(false);
    expect(await runUnattended('add_note', 90)).toBe(true);
  });
});
