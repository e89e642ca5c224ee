import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CallWorld } from '../support/call-world.ts';
import { createFrameworkProject, type FrameworkProject } from './support/frameworks.ts';
import { startModel } from './support/model.ts';

const RULES = `
approvers: [ana]
deny: [{ tool: pay_out, because: it is forbidden }, { tool: refund, when: input.amount > 1000, because: it is too much }]
allow: [{ tool: '*' }]
`;

/** The model makes the same call `times` times. See `Situation` in frameworks/situations.mts for the other fields. */
const SITUATIONS = {
  result: {},
  repeat: { times: 2 },
  parts: { tool: 'returns parts', times: 2 },
  returnedError: { tool: 'returns an error', times: 2 },
  thrownError: { tool: 'throws', times: 2 },
  hiddenError: { tool: 'throws', application: 'hides errors', times: 2 },
  denial: { amount: 9_000 },
  renamed: { application: 'renames the tool' },
  ownApproval: { application: 'has its own approval' },
} satisfies Record<string, Situation>;

interface Situation {
  readonly tool?: string;
  readonly application?: string;
  readonly amount?: number;
  readonly times?: number;
}

interface Ending {
  /** What the tool got. */
  readonly inputs: unknown[];
  /** What the model read. */
  readonly told: string[];
  /** In LangChain, that of the first message of the tool. */
  readonly status?: string;
}

type Endings = Record<keyof typeof SITUATIONS, Ending>;

let [project, world] = [] as unknown as [FrameworkProject, CallWorld];
beforeAll(async () => {
  [project, world] = await Promise.all([createFrameworkProject(), CallWorld.start({ rules: RULES })]);
});
afterAll(async () => {
  await world.stop();
  rmSync(project.folder, { recursive: true, force: true });
});

/** Runs each situation without Mandate and with it, in one process. */
async function runAll(host: string): Promise<{ bare: Endings; governed: Endings; warnings: string }> {
  const names = Object.keys(SITUATIONS);
  const situations = [false, true]
    .flatMap((isGoverned) =>
      Object.values<Situation>(SITUATIONS).map((each) => ({ ...each, ...(isGoverned && { session: randomUUID() }) })),
    )
    .map((each, index) => ({ ...each, prompt: `situation-${index}` }));
  const told: string[][] = [];
  const model = await startModel((replies, request) => {
    const index = Number(/situation-(\d+)/.exec(request)?.[1]);
    const { amount = 5, times = 1 } = situations[index] ?? {};
    told[index] = [...model.results()];
    const tool = request.includes('"pay_out"') ? 'pay_out' : 'refund';
    return replies < times ? { id: `call_${randomUUID()}`, tool, input: { amount } } : { text: 'Done.' };
  });
  const [node = ''] = project.command('ai7') ?? [];
  const env = { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key, MASTRA_TELEMETRY_DISABLED: '1' };
  const given = JSON.stringify({ host, url: model.url, situations });
  const { stdout, stderr } = await execa(node, [join(project.folder, 'situations.mjs'), given], {
    env,
    cwd: project.folder,
  }).finally(() => model.close());
  const endings = JSON.parse(stdout.split('\n').at(-1) ?? '') as Ending[];
  const collect = (start: number): Endings =>
    Object.fromEntries(names.map((name, at) => [name, { ...endings[start + at], told: told[start + at] }])) as Endings;
  return { bare: collect(0), governed: collect(names.length), warnings: stderr };
}

const saying = (text: string): unknown => expect.stringContaining(text);
const ONCE = [{ amount: 5, currency: 'EUR' }];

describe.each(['ai7', 'ai6', 'openai', 'langgraph', 'mastra'])('%s', (host) => {
  let { bare, governed, warnings } = {} as Awaited<ReturnType<typeof runAll>>;
  beforeAll(async () => {
    ({ bare, governed, warnings } = await runAll(host));
  });

  it('ends an allowed call as it does without Mandate', () => {
    expect(bare.result).toMatchObject({ inputs: ONCE, told: [saying('refunded')] });
    expect(governed.result).toEqual(bare.result);
  });

  it('answers a repeat with the result and a note', () => {
    expect(governed.repeat).toMatchObject({ inputs: ONCE, told: [bare.repeat.told[0], saying('already executed')] });
  });

  it('tells the model a denial, which is an error in LangChain', () => {
    const status = host === 'langgraph' ? 'error' : undefined;

    expect(governed.denial).toEqual({ inputs: [], told: [saying('it is too much')], status });
  });

  it('does not run a retry after an error', () => {
    const told = [saying('not known whether'), saying('not known whether')];

    expect(governed.thrownError).toMatchObject({ inputs: ONCE, told });
  });

  // OpenAI Agents has no way to return an error.
  if (host !== 'openai')
    it('passes a returned error on, and does not call it executed', () => {
      const told = [bare.returnedError.told[0], saying('not known whether')];

      expect(governed.returnedError).toMatchObject({ inputs: ONCE, told });
    });

  if (host === 'openai' || host === 'langgraph') {
    it("keeps the application's handling of errors, also for the retry", () => {
      expect(bare.hiddenError.told).toEqual([saying('Sorry.'), saying('Sorry.')]);
      expect(governed.hiddenError).toEqual({ ...bare.hiddenError, inputs: ONCE });
    });

    it('keeps the parts of a repeated result', () => {
      expect(governed.parts.told).toEqual([bare.parts.told[0], saying('already executed')]);
      expect(governed.parts.told[1]).not.toContain('note');
    });
  }

  if (host === 'openai' || host === 'mastra')
    it('denies a tool by the name that the model used', () => {
      expect(bare.renamed.inputs).toEqual(ONCE);
      expect(governed.renamed).toMatchObject({ inputs: [], told: [saying('it is forbidden')] });
    });

  if (host === 'ai7')
    it("warns that the application's own toolApproval prevents a pause", () => {
      expect(warnings).toContain('refund cannot pause');
    });
});
