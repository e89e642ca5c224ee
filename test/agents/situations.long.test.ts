import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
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

const HOSTS = ['ai7', 'ai6', 'openai', 'langgraph', 'mastra'];
const runs = new Map<string, ReturnType<typeof runAll>>();

function endingsOf(host: string): ReturnType<typeof runAll> {
  const run = runs.get(host) ?? runAll(host);
  runs.set(host, run);
  return run;
}

it.each(HOSTS)('%s ends an allowed call as it does without Mandate', async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(bare.result).toMatchObject({ inputs: ONCE, told: [saying('refunded')] });
  expect(governed.result).toEqual(bare.result);
});

it.each(HOSTS)('%s answers a repeat with the result and a note', async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(governed.repeat).toMatchObject({ inputs: ONCE, told: [bare.repeat.told[0], saying('already executed')] });
});

it.each(HOSTS)('%s tells the model a denial, which is an error in LangChain', async (host) => {
  const { governed } = await endingsOf(host);
  const status = host === 'langgraph' ? 'error' : undefined;

  expect(governed.denial).toEqual({ inputs: [], told: [saying('it is too much')], status });
});

it.each(HOSTS)('%s does not run a retry after an error', async (host) => {
  const { governed } = await endingsOf(host);
  const told = [saying('not known whether'), saying('not known whether')];

  expect(governed.thrownError).toMatchObject({ inputs: ONCE, told });
});

// OpenAI Agents has no way to return an error.
it.each(['ai7', 'ai6', 'langgraph', 'mastra'])('%s passes a returned error on, and records it', async (host) => {
  const { bare, governed } = await endingsOf(host);
  const told = [bare.returnedError.told[0], saying('not known whether')];

  expect(governed.returnedError).toMatchObject({ inputs: ONCE, told });
});

it.each(['openai', 'langgraph'])("%s keeps the application's handling of errors, also for a retry", async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(bare.hiddenError.told).toEqual([saying('Sorry.'), saying('Sorry.')]);
  expect(governed.hiddenError).toEqual({ ...bare.hiddenError, inputs: ONCE });
});

it.each(['openai', 'langgraph'])('%s keeps the parts of a repeated result', async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(governed.parts.told).toEqual([bare.parts.told[0], saying('already executed')]);
  expect(governed.parts.told[1]).not.toContain('note');
});

it.each(['openai', 'mastra'])('%s denies a tool by the name that the model used', async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(bare.renamed.inputs).toEqual(ONCE);
  expect(governed.renamed).toMatchObject({ inputs: [], told: [saying('it is forbidden')] });
});

it("ai7 warns that the application's own toolApproval prevents a pause", async () => {
  expect((await endingsOf('ai7')).warnings).toContain('refund cannot pause');
});
