import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createMandate, type Mandate as Client } from '../../src/client.ts';
import { createApiAccessProof } from '../../src/client/prove-order.ts';
import { cancelStandingRequest } from '../../src/client/standing-approval.ts';
import type { ServerOptions } from '../../src/server/routes.ts';
import { startPageServer, type PageServer } from '../../src/server/server.ts';
import { createArtifactStore } from '../../src/store/artifact-store.ts';
import { issueAgentKey } from '../support/agent-key.ts';
import { createCallsOn } from '../support/call-deps.ts';
import { castVote } from '../support/cast-vote.ts';
import { PageWorld } from '../support/page-world.ts';
import { aGate } from '../support/pipelines.ts';
import { tokenFor } from '../support/tokens.ts';
import { Offboarding } from '../workflows/plan/offboarding.ts';
import { tool } from '../workflows/workflow-agent/model.ts';
import { Run } from '../workflows/workflow-agent/world.ts';
import { until } from '../support/until.ts';

/** Each department's `mark` is in everything that it enters. Its approver is in the group of its name. */
export const DEPARTMENTS = {
  finance: { mark: 'Quarnstrom', starter: 'sam', approver: 'fay', owner: 'fred' },
  staff: { mark: 'Zwiebelin', starter: 'tom', approver: 'hana', owner: 'hugo' },
} as const;
export type Department = keyof typeof DEPARTMENTS;

/** It's only in transcripts, which not everyone who sees a run may read. */
export const READ_MARK = 'Yggdrasil';

/** Gus is the operator, Ida the auditor, and Eve only has an account. */
const PEOPLE = ['sam', 'fay', 'fred', 'tom', 'hana', 'hugo', 'gus', 'ida', 'eve'] as const;
export type Person = (typeof PEOPLE)[number];

const NAMES = Object.keys(DEPARTMENTS) as Department[];

// Both use the same agent and the same kinds, which is when pages most easily mix their work.
const createJob = (name: Department) => ({
  name,
  title: 'Offboard {{inputs.employee}}',
  inputs: { employee: { type: 'string' } },
  stages: [
    {
      kind: 'agent',
      name: 'work',
      agent: { id: 'oncall', workflow: 'oncall', objective: 'Offboard {{inputs.employee}}.' },
      plan: { agent: true, exact: true, approval: { approvers: [{ group: name }] } },
      actions: ['transfer_files', 'revoke_access'].map((kind) => ({ kind, approval: 'none' })),
    },
  ],
});

const createReview = (name: Department) => ({
  name: `${name}_review`,
  inputs: { employee: { type: 'string' } },
  stages: [aGate({ title: 'Review {{inputs.employee}}', approvers: [{ group: name }] })],
});

const CALL_RULES = {
  version: 2,
  allow: [{ tool: 'look_up' }],
  deny: [{ tool: 'erase' }],
  ask: NAMES.map((name) => ({ tool: `${name}_letter`, approvers: [`group:${name}`] })),
};

/** The IDs of one department's work. */
export interface Work {
  readonly runs: readonly [waiting: string, unknown: string, rejected: string];
  /** Plans, steps, a gate, tool calls, a question to a colleague and a standing approval. */
  readonly requests: readonly string[];
  readonly waitingPlan: string;
  readonly unknownStep: string;
  readonly call: string;
  readonly standingApproval: string;
  readonly agent: string;
  readonly session: string;
  readonly artifact: string;
}

/** A team server that two departments share. */
export class Company extends Offboarding {
  url = '';
  options!: ServerOptions;
  pages!: PageWorld;
  readonly tokens = {} as Record<Person, string>;
  private server!: PageServer;

  override async open({ env }: { env?: Record<string, string> } = {}): Promise<void> {
    const roles = { operators: [{ id: 'gus' }], auditors: [{ id: 'ida' }] };
    const jobs = NAMES.flatMap((name) => [createJob(name), createReview(name)].map((job) => ({ job, of: name })));
    const pipelines = jobs.map(({ job: { name }, of }) => {
      const { starter, owner } = DEPARTMENTS[of];
      return { name, file: `${name}.json`, starters: [{ id: starter }, { id: 'eve' }], owners: [{ id: owner }] };
    });
    await super.open({
      config: { ...roles, pipelines },
      files: Object.fromEntries(jobs.map(({ job }) => [`${job.name}.json`, JSON.stringify(job)])),
      env: { MANDATE_TRUST_NAMESPACE: 'no', ...env },
    });
    const { store, folder, client } = this.mandate;
    for (const name of NAMES) {
      const person = { id: DEPARTMENTS[name].approver, kind: 'person' as const, groups: [name], email: null };
      await store.principals.add(person, { by: 'root', time: new Date().toISOString() });
    }
    for (const person of PEOPLE) this.tokens[person] = await tokenFor(store, person);

    const rulesFile = join(folder, 'mandate.rules.yaml');
    writeFileSync(rulesFile, JSON.stringify(CALL_RULES));
    const calls = createCallsOn(this.mandate, rulesFile);
    this.options = {
      ...roles,
      store,
      calls,
      mandate: this.client,
      loadRules: calls.loadRules,
      artifacts: createArtifactStore(join(folder, 'artifacts')),
      cancelStandingApproval: (id) => cancelStandingRequest(client, id),
      mostAMinute: { 'with a session': 100_000, 'by the API': 100_000 },
      log: () => undefined,
    };
    this.server = await startPageServer(this.options, '127.0.0.1', 0);
    this.url = `http://127.0.0.1:${this.server.port}`;
    this.pages = new PageWorld(store, this.options);
    await this.startWorker();
  }

  /** Returns a person's client for the API. */
  as(person: Person): Client {
    return createMandate({ url: this.url, token: this.tokens[person] });
  }

  /** Posts a body to the API, or gets the path without one. */
  send(person: Person, path: string, body?: object, init: RequestInit = {}): Promise<Response> {
    const headers = { Authorization: `Bearer ${createApiAccessProof(this.tokens[person])}`, 'Last-Event-ID': '0' };
    const post = body && { method: 'POST', body: JSON.stringify(body) };
    return fetch(`${this.url}/api${path}`, { headers, ...post, ...init });
  }

  async startJob(name: Department, pipeline: string = name, starter: Person = DEPARTMENTS[name].starter): Promise<Run> {
    const inputs = { employee: DEPARTMENTS[name].mark };
    return new Run(this, (await this.as(starter).start({ pipeline, inputs, requester: starter })).runId);
  }

  /** Starts a run whose plan waits. The system `Unreachable` loses its answer. */
  async startPlan(name: Department, system = 'Slack'): Promise<{ run: Run; planId: string }> {
    const employee = DEPARTMENTS[name].mark;
    const run = await this.startJob(name);
    const planned = await (
      await run.next()
    ).step(
      tool('transfer_files', { target: { employee }, payload: { to: randomUUID() } }),
      tool('revoke_access', { target: { employee, system }, payload: { reason: randomUUID() } }),
    );
    planned.finish(`${employee} leaves on Friday.`);
    const planId = await run.request();
    await this.saveTranscript(run, planId, `${employee} ${READ_MARK}`);
    return { run, planId };
  }

  /** The departments' agent calls its own model, so Mandate has no transcript of it. */
  private saveTranscript({ id: run }: Run, requestId: string, text: string): Promise<void> {
    const event = { run, stage: 'work', turn: 1, requestId, eventKey: 'prompt', time: new Date().toISOString() };
    const contents = [{ type: 'prompt', role: 'user', text } as const];
    return this.mandate.store.transcripts.append(event, (progress) => ({ contents, progress }));
  }

  async startUnknown(name: Department): Promise<{ run: Run; stepId: string }> {
    const { run, planId } = await this.startPlan(name, 'Unreachable');
    const { approver, mark } = DEPARTMENTS[name];
    await castVote(this.as(approver), planId, { verdict: 'approve', reason: `I know ${mark}` });
    const findStep = async () => (await this.client.unknowns()).find((each) => each.run === run.id);
    return { run, stepId: (await until('an unknown outcome', findStep)).draftId };
  }

  async startRejected(name: Department): Promise<Run> {
    const { approver, mark } = DEPARTMENTS[name];
    const run = await this.startJob(name, `${name}_review`);
    await castVote(this.as(approver), await run.request(), { verdict: 'reject', reason: `${mark} stays` });
    await run.result();
    return run;
  }

  /** Makes a tool call, and runs it if the rules allow that. */
  async call(key: string, name: string, to: string): Promise<{ id: string }> {
    const post = async (path: string, body: object) => {
      const init = { method: 'POST', headers: { Authorization: `Bearer ${key}` }, body: JSON.stringify(body) };
      return (await fetch(`${this.url}/api${path}`, init)).json() as Promise<{ status: string; id: string }>;
    };
    const attempt = randomUUID();
    const { status, id } = await post('/calls', { tool: name, input: { to }, session: 'chat', attempt });
    if (status === 'run') await post(`/calls/${id}/outcome`, { attempt, outcome: 'happened', result: to });
    if (status === 'waiting') await this.client.request(id);
    return { id };
  }

  async fill(name: Department): Promise<Work> {
    const { mark, starter, approver, owner } = DEPARTMENTS[name];
    const { store } = this.mandate;
    const waiting = await this.startPlan(name);
    await this.as(owner).operate(waiting.run.id, { order: 'pause', reason: `Ask ${mark} first` });
    const unknown = await this.startUnknown(name);
    const rejected = await this.startRejected(name);
    const runs = [waiting.run.id, unknown.run.id, rejected.id] as const;

    const agent = `${name}-bot`;
    const key = await issueAgentKey(store, agent);
    for (const each of ['look_up', 'erase', `${name}_letter`]) await this.call(key, each, mark);

    const action = { kind: 'holiday', target: { of: mark }, payload: {} };
    const question = { title: `Leave for ${mark}`, action, approvers: [{ id: approver }], requester: starter };
    const asked = await this.as(starter).ask(question);
    await this.as(starter).request(asked.requestId);

    const standingApproval = await this.grant(name, agent);
    const artifact = await this.saveArtifact(mark, unknown.run.id);
    const ofRuns = await Promise.all(runs.map((run) => store.requests.listStates({ run, limit: 10 })));
    const calls = await store.requests.listStates({ agent, limit: 10 });
    const call = calls.find(({ draft }) => draft?.call !== undefined && draft.status === 'pending');
    return {
      runs,
      requests: [...[...ofRuns.flat(), ...calls].map(({ requestId }) => requestId), asked.requestId, standingApproval],
      waitingPlan: waiting.planId,
      unknownStep: unknown.stepId,
      call: call?.requestId ?? '',
      standingApproval,
      agent,
      session: call?.draft?.call?.sessionId ?? '',
      artifact,
    };
  }

  private async grant(name: Department, agent: string): Promise<string> {
    const { mark, approver } = DEPARTMENTS[name];
    const mandate = {
      id: randomUUID(),
      scope: { kinds: ['archive_mailbox'], targets: [{ employee: '*' }], agents: [agent] },
      maxUses: 3,
      expiresAt: new Date(Date.now() + 3_600_000).toISOString(),
      reason: `While ${mark} is away`,
    };
    const granted = await this.as('gus').grant({
      mandate,
      requester: 'gus',
      approval: { approvers: [{ id: approver }] },
    });
    await castVote(this.as(approver), granted.mandateId, { verdict: 'approve' });
    return granted.mandateId;
  }

  async saveArtifact(mark: string, run: string): Promise<string> {
    const { store, folder } = this.mandate;
    const file = join(folder, 'letter.txt');
    writeFileSync(file, `Dear ${mark}`);
    const { digest } = await createArtifactStore(join(folder, 'artifacts')).storeFile(file);
    const output = { run, stage: 'work', agent: 'oncall', phase: 'EXECUTE', class: 'alpha', name: 'letter' } as const;
    await store.outputs.saveOutputAsLatest({
      ...output,
      content: { digest },
      artifactDigest: digest,
      time: new Date().toISOString(),
    });
    return digest;
  }

  override async close(): Promise<void> {
    await this.server.close();
    await super.close();
  }
}
