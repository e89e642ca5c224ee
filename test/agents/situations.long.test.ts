import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { installPythonPackages, PYTHON_FRAMEWORKS } from '../support/python.ts';
import { until } from '../support/until.ts';
import { startServer } from '../tools/support.ts';
import { createFrameworkProject, type FrameworkProject } from './support/frameworks.ts';
import { startModel } from './support/model.ts';
import { selectHosts } from './support/selected.ts';

const RULES = `
approvers: [ana]
deny: [{ tool: pay_out, because: it is forbidden }, { tool: refund, when: input.amount > 1000, because: it is too much }]
ask:
  - { tool: refund, when: has(context.flight), show: { Flight: context.flight } }
  - { tool: refund, when: input.amount > 100, editable: [amount] }
allow: [{ tool: '*' }]
`;

/** The model makes the same call `times` times. See `Situation` in frameworks/situations.mts for the other fields. */
const SITUATIONS = {
  // These come first, so that their delay is over when `runApproved` starts.
  delayed: { tool: 'throws', application: 'hides errors', isTemporary: true, later: true },
  'delayed by a returned error': { tool: 'returns an error', isTemporary: true, later: true },
  'temporary failure': { tool: 'throws', isTemporary: true, times: 2 },
  secret: { tool: 'returns a secret', times: 2 },
  attachment: { tool: 'returns an attachment', times: 2 },
  'later secret': { tool: 'returns a secret', amount: 250, later: true },
  result: {},
  repeat: { times: 2 },
  parts: { tool: 'returns parts', times: 2 },
  returnedError: { tool: 'returns an error', times: 2 },
  errorObject: { tool: 'returns { error }', times: 2 },
  thrownError: { tool: 'throws', times: 2 },
  hiddenError: { tool: 'throws', application: 'hides errors', times: 2 },
  denial: { amount: 9_000 },
  renamed: { application: 'renames the tool' },
  ownApproval: { application: 'has its own approval', amount: 250 },
  plainFunction: { application: 'governs the function' },
  abortedTool: { tool: 'hangs' },
  hostsApproval: { application: 'asks for approval itself' },
  approval: { amount: 250, person: 'approves' },
  edit: { amount: 250, person: 'edits' },
  'invalid edit': { amount: 250, person: 'edits', minimum: 220 },
  'valid edit': { amount: 250, person: 'edits', minimum: 150 },
  pause: { amount: 250, person: 'edits', pause: true },
  cancellation: { amount: 250, person: 'cancels' },
  reworded: { rewords: true, times: 2 },
  later: { amount: 250, later: true },
  'later with transforms': { later: true, transforms: true },
  'changed facts': { amount: 250, later: true, flights: ['LH 1', 'LH 2'] },
  'tenant read': { amount: 250, later: true, tenant: 'read' },
  'tenant ignored': { amount: 250, later: true, tenant: 'ignored' },
  'tenant supplied': { amount: 250, later: true, tenant: 'supplied' },
} satisfies Record<string, Situation>;

/** The situations that only some hosts can play. */
const ONLY_IN: Readonly<Record<string, (host: string) => boolean>> = {
  // Other hosts would wait for a person.
  ownApproval: (host) => host === 'ai7',
  plainFunction: isTypeScript,
  delayed: isTypeScript,
  'delayed by a returned error': isTypeScript,
  'temporary failure': isTypeScript,
  secret: isTypeScript,
  attachment: (host) => host === 'langgraph' || host === 'mastra',
  'later secret': isTypeScript,
  errorObject: (host) => host !== 'claude',
  'invalid edit': hasContextAndValidators,
  'valid edit': hasContextAndValidators,
  'tenant read': hasContextAndValidators,
  'tenant ignored': hasContextAndValidators,
  'tenant supplied': hasContextAndValidators,
};

function isTypeScript(host: string): boolean {
  return TYPESCRIPT_HOSTS.includes(host);
}

/** Claude's SDK has neither a run context nor validation beyond zod, and test_hosts.py covers both for Python. */
function hasContextAndValidators(host: string): boolean {
  return TYPESCRIPT_HOSTS.includes(host) && host !== 'claude';
}

interface Situation {
  readonly tool?: string;
  readonly application?: string;
  readonly amount?: number;
  readonly times?: number;
  readonly person?: string;
  readonly pause?: boolean;
  /** A person approves after the program has ended, and a new process calls `runApproved`. */
  readonly later?: boolean;
  readonly flights?: readonly string[];
  readonly isTemporary?: boolean;
  readonly rewords?: boolean;
  readonly transforms?: boolean;
  readonly tenant?: string;
  readonly minimum?: number;
}

interface Ending {
  /** What the tool got. */
  readonly inputs: unknown[];
  /** What the model read. */
  readonly told: string[];
  /** The error that has ended the run, or in LangChain the status of the tool's first message. */
  readonly status?: string;
  /** In LangChain: the artifact of the tool's last message. */
  readonly artifact?: unknown;
  readonly paused?: true;
  readonly cancelled?: true;
  /** With `later`: what the tool and `onOutcome` got in the second process, and how many requests are open then. */
  readonly afterwards?: { inputs: unknown[]; outcomes: unknown[]; openRequests: number };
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

type Planned = Situation & { readonly prompt: string; readonly session?: string };

function findRequest({ session }: Planned): Promise<string> {
  const run = `session/support/${session}`;
  return until('the request', async () => (await world.client.inbox({ run }))[0]?.requestId);
}

async function decide(situation: Planned): Promise<void> {
  const id = await findRequest(situation);
  const edits = situation.person === 'edits' ? { edits: { amount: 200 } } : {};
  await castVote(world.client, id, { by: 'ana', verdict: 'approve', ...edits });
  await until('the approval', async () => (await world.client.request(id)).status === 'approved');
}

/** The program tells these events to the test, and continues when it gets the answer. */
const EVENTS: Readonly<Record<string, (situation: Planned) => Promise<unknown>>> = {
  '/waiting': findRequest,
  '/paused': decide,
  // A call that is still waiting would have the time to pay.
  '/cancelled': (situation) => decide(situation).then(() => sleep(1_000)),
};

async function commandOf(host: string): Promise<[string, string]> {
  if (PYTHON_HOSTS.includes(host))
    return [await installPythonPackages(PYTHON_FRAMEWORKS), join(project.folder, 'situations.py')];
  return [project.command('ai7')[0], join(project.folder, 'situations.mjs')];
}

async function runProgram(given: {
  host: string;
  situations: Planned[];
  isPoller?: true;
}): Promise<{ endings: object[]; warnings: string }> {
  const [program, script] = await commandOf(given.host);
  const env = { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key, MASTRA_TELEMETRY_DISABLED: '1' };
  const { stdout, stderr } = await execa(program, [script, JSON.stringify(given)], { env, cwd: project.folder });
  return { endings: JSON.parse(stdout.split('\n').at(-1) ?? '') as object[], warnings: stderr };
}

/** Approves the calls with `later`, and runs them in a new process. Returns what has happened in each session. */
async function runLater(given: { host: string }, situations: Planned[]): Promise<Map<unknown, object>> {
  const afterwards = new Map<unknown, object>();
  if (situations.length === 0) return afterwards;
  await Promise.all(situations.filter(({ isTemporary }) => isTemporary !== true).map(decide));
  const { endings } = await runProgram({ ...given, situations, isPoller: true });
  for (const [at, { session }] of situations.entries()) {
    const open = await world.client.inbox({ run: `session/support/${session}` });
    afterwards.set(session, { ...endings[at], openRequests: open.length });
  }
  return afterwards;
}

function isPlayed(host: string, situation: string): boolean {
  // Only Claude adds a note to a returned error, so each tier has that situation.
  if (!HOSTS.includes(host)) return situation === 'returnedError';
  return ONLY_IN[situation]?.(host) ?? true;
}

/** Runs each situation with Mandate, and without it unless it needs a person, in one process. */
async function runAll(host: string): Promise<{ bare: Endings; governed: Endings; warnings: string }> {
  const rows = Object.entries<Situation>(SITUATIONS).filter(([name]) => isPlayed(host, name));
  const situations = [
    ...rows
      .filter(([, { person, later }]) => person === undefined && later !== true)
      .map(([name, each]) => ({ ...each, name })),
    ...rows.map(([name, each]) => ({ ...each, name, session: randomUUID() })),
  ].map((each, index): Planned & { name: string } => ({ ...each, prompt: `situation-${index}` }));
  const indexIn = (text = ''): number => Number(/situation-(\d+)/.exec(text)?.[1]);
  const told: string[][] = [];
  const decisions = new Map<Planned, Promise<void>>();
  const model = await startModel((replies, request) => {
    const situation: Planned = situations[indexIn(request)] ?? { prompt: '' };
    const { amount = 5, times = 1, person, pause } = situation;
    told[indexIn(request)] = [...model.results()];
    if (person !== undefined && person !== 'cancels' && pause !== true && !decisions.has(situation))
      decisions.set(situation, decide(situation));
    const tool = /"((?:mcp__shop__)?(?:pay_out|refund))"/.exec(request)?.[1] ?? '';
    const input = {
      amount,
      ...(situation.rewords === true && { reason: ['wet box', 'damaged items'][replies] }),
      ...(situation.transforms === true && { day: '2020-01-02' }),
    };
    return replies < times ? { id: `call_${randomUUID()}`, tool, input } : { text: 'Done.' };
  });
  const controlUrl = await startServer(({ url = '' }, response) => {
    const handle = EVENTS[url.split('?')[0] ?? ''];
    void handle?.(situations[indexIn(url)] ?? { prompt: '' }).finally(() => response.end());
  });
  const given = { host, url: model.url, controlUrl };
  const { endings, warnings } = await runProgram({ ...given, situations }).finally(() => model.close());
  await Promise.all(decisions.values());
  const afterwards = await runLater(
    given,
    situations.filter(({ later }) => later === true),
  );
  const collect = (isGoverned: boolean): Endings =>
    Object.fromEntries(
      situations.flatMap(({ name, session }, at) =>
        (session !== undefined) === isGoverned
          ? [[name, { ...endings[at], told: told[at], afterwards: afterwards.get(session) }]]
          : [],
      ),
    ) as Endings;
  return { bare: collect(false), governed: collect(true), warnings };
}

const saying = (text: string): unknown => expect.stringContaining(text);
// Claude's own process may tell the model of an interruption before it ends.
const ignoreLastRequest = (host: string): object => (host === 'claude' ? { told: expect.any(Array) } : {});
const ONCE = [{ amount: 5, currency: 'EUR' }];

const PYTHON_HOSTS = selectHosts(['python-langchain', 'python-openai', 'python-pydantic', 'python-pydantic-toolset']);
const TYPESCRIPT_HOSTS = selectHosts(['ai7', 'ai6', 'openai', 'langgraph', 'mastra', 'claude']);
const HOSTS = [...TYPESCRIPT_HOSTS, ...PYTHON_HOSTS];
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

it.each(TYPESCRIPT_HOSTS)("%s can call a governed plain function with the framework's context", async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(governed.plainFunction).toEqual(bare.result);
});

it.each(HOSTS)('%s answers a repeat with the result and a note', async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(governed.repeat).toMatchObject({ inputs: ONCE, told: [bare.repeat.told[0], saying('Already ran')] });
});

it.each(selectHosts(['openai']))("%s lets a guardrail read the members of a duplicate's result", async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(governed.secret).toEqual({ ...bare.secret, inputs: ONCE });
});

it.each(selectHosts(['langgraph', 'mastra']))("%s keeps both a duplicate's attachment and its note", async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(governed.attachment).toMatchObject({ inputs: ONCE, told: [bare.attachment.told[0], saying('Already ran')] });
  expect(governed.attachment.artifact).toEqual(bare.attachment.artifact);
});

it.each(HOSTS)('%s tells the model a denial, which is an error in LangChain', async (host) => {
  const { governed } = await endingsOf(host);
  const status = ['langgraph', 'python-langchain'].includes(host) ? 'error' : undefined;

  expect(governed.denial).toEqual({ inputs: [], told: [saying('it is too much')], status });
});

it.each(TYPESCRIPT_HOSTS)('%s does not run a retry after an error', async (host) => {
  const { governed } = await endingsOf(host);
  const told = [saying('Outcome unknown'), saying('Outcome unknown')];

  expect(governed.thrownError).toMatchObject({ inputs: ONCE, told });
});

it.each(PYTHON_HOSTS)('%s ends the first error as it does without Mandate', async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(bare.thrownError.told[0] ?? bare.thrownError.status).toMatch(/^An error occurred|^thrown: ValueError/);
  expect(governed.thrownError).toMatchObject({ inputs: ONCE });
  expect(governed.thrownError.told[0]).toEqual(bare.thrownError.told[0]);
  expect(governed.thrownError.status).toEqual(bare.thrownError.status);
});

it.each(PYTHON_HOSTS)("%s keeps the application's handling of errors, and quotes none to a retry", async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(bare.hiddenError.told[0]).toContain('Sorry.');
  expect(governed.hiddenError).toMatchObject({
    inputs: ONCE,
    told: [bare.hiddenError.told[0], saying('Outcome unknown')],
  });
  expect(governed.hiddenError.told[1]).not.toContain('hunter2');
});

// OpenAI Agents and Pydantic AI have no way to return an error.
it.each(selectHosts(['ai7', 'ai6', 'langgraph', 'mastra', 'python-langchain']))(
  '%s passes a returned error on, and records it',
  async (host) => {
    const { bare, governed } = await endingsOf(host);
    const told = [bare.returnedError.told[0], saying('Outcome unknown')];

    expect(governed.returnedError).toMatchObject({ inputs: ONCE, told });
  },
);

it.each(selectHosts(['openai', 'langgraph']))(
  "%s keeps the application's handling of errors, also for a retry",
  async (host) => {
    const { bare, governed } = await endingsOf(host);

    expect(bare.hiddenError.told).toEqual([saying('Sorry.'), saying('Sorry.')]);
    expect(governed.hiddenError).toEqual({ ...bare.hiddenError, inputs: ONCE });
  },
);

it.each(selectHosts(['openai', 'langgraph', 'claude', ...PYTHON_HOSTS]))(
  '%s keeps the parts of a repeated result',
  async (host) => {
    const { bare, governed } = await endingsOf(host);

    expect(governed.parts.told).toEqual([bare.parts.told[0], saying('Already ran')]);
    expect(governed.parts.told[1]).not.toContain('note');
  },
);

it.each(selectHosts(['openai', 'mastra', ...PYTHON_HOSTS]))(
  '%s denies a tool by the name that the model used',
  async (host) => {
    const { bare, governed } = await endingsOf(host);

    expect(bare.renamed.inputs).toEqual(ONCE);
    expect(governed.renamed).toMatchObject({ inputs: [], told: [saying('it is forbidden')] });
  },
);

it("ai7 fails a call with the cause if the application's own toolApproval prevents its pause", async () => {
  const { governed, warnings } = await endingsOf('ai7');

  expect(governed.ownApproval).toEqual({ inputs: [], told: [saying('but refund cannot pause')] });
  expect(warnings).toContain('refund cannot pause');
});

it('claude tells the model a returned error with what it means for a retry, and records it', async () => {
  const told = [expect.stringMatching(/Outcome unknown.*card declined/), saying('Outcome unknown')];

  expect((await endingsOf('claude')).governed.returnedError).toMatchObject({ inputs: ONCE, told });
});

it.each(HOSTS)('%s ends a run that is aborted during the tool as it does without Mandate', async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(bare.abortedTool).toMatchObject({ inputs: ONCE, cancelled: true });
  expect(governed.abortedTool).toEqual({ ...bare.abortedTool, ...ignoreLastRequest(host) });
});

it.each(HOSTS)("%s keeps the application's own approval", async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(bare.hostsApproval).toMatchObject({ inputs: ONCE, paused: true });
  expect(governed.hostsApproval).toEqual(bare.hostsApproval);
});

it.each(HOSTS)('%s executes a call after its approval', async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(governed.approval).toEqual({ ...bare.result, inputs: [{ amount: 250, currency: 'EUR' }] });
});

it.each(HOSTS)('%s executes an edit and tells the model, also after a pause', async (host) => {
  const { governed } = await endingsOf(host);

  expect(governed.edit).toMatchObject({ inputs: [{ amount: 200, currency: 'EUR' }], told: [saying('changed these')] });
  expect(governed.pause).toEqual({ ...governed.edit, paused: true });
});

it.each(HOSTS)('%s executes nothing if a person approves after the run was cancelled', async (host) => {
  const { governed } = await endingsOf(host);

  expect(governed.cancellation).toEqual({ inputs: [], told: [], cancelled: true, ...ignoreLastRequest(host) });
});

it.each(HOSTS.filter(ONLY_IN['errorObject']!))('%s passes { error } on, and records it as an error', async (host) => {
  const { bare, governed } = await endingsOf(host);
  const told = [bare.errorObject.told[0], saying('Outcome unknown')];

  expect(governed.errorObject).toMatchObject({ inputs: ONCE, told });
});

it.each(HOSTS)('%s asks a person about a call that differs only in its reason', async (host) => {
  const { bare, governed } = await endingsOf(host);

  expect(bare.reworded.inputs).toHaveLength(2);
  expect(governed.reworded).toMatchObject({
    inputs: [bare.reworded.inputs[0]],
    told: [bare.reworded.told[0], saying('a person will check')],
  });
});

it.each(HOSTS)('%s runs a call with later once, in a new process, and delivers its outcome', async (host) => {
  const { later } = (await endingsOf(host)).governed;

  expect(later).toMatchObject({ inputs: [], told: [saying('Pending review')] });
  expect(later.afterwards).toEqual({
    inputs: [{ amount: 250, currency: 'EUR' }],
    outcomes: [{ status: 'done', message: saying('refund') }],
    openRequests: 0,
  });
});

it.each(TYPESCRIPT_HOSTS)('%s runs the duplicate of a call that has failed temporarily', async (host) => {
  const { governed } = await endingsOf(host);
  const told = [saying('is temporary'), saying('is temporary')];

  expect(governed['temporary failure']).toMatchObject({ inputs: [...ONCE, ...ONCE], told });
});

it.each(TYPESCRIPT_HOSTS)('%s tells the model of a delay, even if errors are hidden or returned', async (host) => {
  const { governed } = await endingsOf(host);
  const afterwards = { inputs: ONCE, outcomes: [{ status: 'done' }] };
  const delayed = { inputs: ONCE, told: [saying('Delayed.')], afterwards };

  expect(governed.delayed).toMatchObject(delayed);
  expect(governed.delayed.told[0]).not.toContain('hunter2');
  expect(governed['delayed by a returned error']).toMatchObject(delayed);
});

it.each(TYPESCRIPT_HOSTS)('%s quotes only what the model reads of a result, in whichever pass', async (host) => {
  const { bare, governed } = await endingsOf(host);
  const outcome = { status: 'done', message: expect.stringMatching(/ Result: receipt r-1$/) };

  expect(bare.secret.told[0]).toContain('receipt r-1');
  expect(bare.secret.told[0]).not.toContain('hunter2');
  expect(governed['later secret'].afterwards?.outcomes).toEqual([outcome, outcome]);
});

it.each(HOSTS)('%s gives a later call the types of its schema, and applies no transform twice', async (host) => {
  const { afterwards } = (await endingsOf(host)).governed['later with transforms'];

  expect(afterwards?.inputs).toEqual([{ amount: 500, day: '2020-01-02T00:00:00.000Z', isDate: true }]);
});

it.each(HOSTS)('%s asks again if a fact has changed that the approver saw', async (host) => {
  const { afterwards } = (await endingsOf(host)).governed['changed facts'];

  expect(afterwards).toEqual({ inputs: [], outcomes: [], openRequests: 1 });
});

it.each(HOSTS.filter(hasContextAndValidators))(
  '%s fails a later call that reads a context which is gone',
  async (host) => {
    const { governed, warnings } = await endingsOf(host);

    expect(governed['tenant read'].afterwards).toMatchObject({
      inputs: [],
      outcomes: [{ status: 'unknown', error: saying('Pass runtime to runApproved') }],
    });
    expect(warnings.match(/pass runtime to runApproved/g)).toHaveLength(1);
  },
);

it.each(HOSTS.filter(hasContextAndValidators))(
  '%s runs a later call that ignores its context, or gets it',
  async (host) => {
    const { governed } = await endingsOf(host);

    expect(governed['tenant ignored'].afterwards?.inputs).toEqual([{ amount: 250, currency: 'EUR' }]);
    expect(governed['tenant supplied'].afterwards?.inputs).toEqual([{ amount: 250, currency: 'EUR', tenant: 'acme' }]);
  },
);

it.each(HOSTS.filter(hasContextAndValidators))(
  "%s validates an edit as it does the model's arguments",
  async (host) => {
    const { governed } = await endingsOf(host);

    expect(governed['invalid edit']).toMatchObject({
      inputs: [],
      told: [expect.stringMatching(/invalid.*(?:little|220)/s)],
    });
    expect(governed['valid edit'].inputs).toMatchObject([{ amount: 200 }]);
  },
);
