// What judging adds to a proposal, and rules judged in a second beside another policy engine: npm run bench:enforcement
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import os from 'node:os';
import path from 'node:path';
import { createHandlers } from '../src/agent-runtime/enforcement/handlers.ts';
import { runDetectors } from '../src/agent-runtime/enforcement/enforce.ts';
import { AgentRunInput } from '../src/contract/agent/agent.ts';
import type { ProposalEvent } from '../src/contract/agent/protocol.ts';
import { BuiltInKind } from '../src/contract/dispatch/kinds.ts';
import { processProposal } from '../src/policy/agent/proposal.ts';
import { AgentLifecycle } from '../src/policy/agent/agent-lifecycle.ts';
import { EnforcementSettings } from '../src/policy/enforcement/settings.ts';
import { openStore } from '../src/store/open.ts';
import { percentile } from './statistics.ts';

const PROPOSALS = 150;
const RULES = 500_000;
const ID = 'agent/run-1/work';
const OTHER = '@microsoft/agent-governance-sdk';

const spec = AgentRunInput.parse({
  runId: 'run-1',
  path: 'stages[0]',
  requester: 'gus',
  inputs: { repo: 'acme/web', issue: 4410 },
  artifacts: [],
  stage: {
    kind: 'agent',
    name: 'work',
    agent: { id: 'worker-1', adapter: 'command', command: ['true'], objective: 'Answer issue 4410 of acme/web.' },
    actions: BuiltInKind.options.map((kind) => ({ kind, approval: 'none' })),
  },
});
const proposalOf = (id: string): ProposalEvent => ({
  type: 'proposal',
  id,
  title: 'Answer the question',
  action: {
    kind: 'github_comment',
    target: { repo: 'acme/web', issue: 4410 },
    payload: { body: `It is in the manual, at number ${id}.` },
  },
});

const working = AgentLifecycle.createForNewAgent(spec, 'request-1', []);
working.enterPhase('PREFLIGHT');
working.beginWork();

await measureProposals();
await measureRules();

/** Against the transaction that records a proposal, which every one takes. */
async function measureProposals(): Promise<void> {
  const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-bench-'));
  const store = await openStore({ file: path.join(folder, 'enforcement.db') });
  const times = { judging: [] as number[], recording: [] as number[] };
  try {
    await store.migrate();
    await store.agents.getOrCreate(ID, { run: 'run-1', agent: 'worker-1' }, () => working);
    const settings = EnforcementSettings.parse({});
    const enforcement = { ...settings, handlers: createHandlers([], console.warn) };
    for (let index = 0; index < PROPOSALS; index += 1) {
      const proposal = proposalOf(`p${index}`);
      const began = performance.now();
      const judged = await runDetectors(
        { id: ID, spec, proposal },
        { store, workspaces: folder, startFolder: process.cwd(), hostEnv: process.env, enforcement },
      );
      const between = performance.now();
      await store.agents.judgeProposalOnce(ID, proposal, (agent) => {
        const changed = new AgentLifecycle(agent);
        return { ...processProposal(changed, proposal, `draft-${index}`, { judged }), changed };
      });
      times.judging.push(between - began);
      times.recording.push(performance.now() - between);
    }
  } finally {
    await store.close();
    await rm(folder, { recursive: true, force: true });
  }
  for (const [name, all] of Object.entries(times)) {
    const [p50, p99] = [0.5, 0.99].map((share) => `${percentile(all, share).toFixed(2)} ms`);
    console.log(`${name} a proposal: p50 ${p50}, p99 ${p99}`);
  }
}

/** The same allow-list of kinds, asked for the same action. */
async function measureRules(): Promise<void> {
  const proposal = proposalOf('p1');
  const ours = perSecond(() => processProposal(new AgentLifecycle(working.agent), proposal, 'draft-1').answer.outcome);
  console.log(`rules of a stage judged in a second: ${ours}`);
  const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-bench-'));
  try {
    const install = ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund', '--silent', OTHER];
    execFileSync('npm', install, { stdio: 'inherit' });
    const { PolicyEngine } = createRequire(path.join(folder, 'x.js'))(OTHER) as { PolicyEngine: PolicyEngine };
    const { kind, target } = proposal.action;
    const rules = BuiltInKind.options.map((each) => ({
      name: each,
      condition: `kind == '${each}'`,
      ruleAction: 'allow',
    }));
    const engine = new PolicyEngine(BuiltInKind.options.map((action) => ({ action, effect: 'allow' })));
    engine.loadPolicy({ name: 'work', agent: 'worker-1', rules, default_action: 'deny' });
    const byPolicy = perSecond(() => engine.evaluatePolicy('worker-1', { kind, target }).action);
    console.log(`the same by ${OTHER}, as a policy of the agent: ${byPolicy}`);
    const byName = perSecond(() => engine.evaluate(kind, { target }));
    console.log(`the same by ${OTHER}, by the name of the action alone: ${byName}`);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

type PolicyEngine = new (rules: readonly object[]) => {
  loadPolicy(policy: object): void;
  evaluatePolicy(agent: string, context: object): { readonly action: string };
  evaluate(action: string, context: object): string;
};

/** By the time of this process alone, since the machine may have other work. */
function perSecond(judge: () => string): string {
  const microseconds = (): number => process.cpuUsage().user;
  const judgeAll = (): void => {
    for (let index = 0; index < RULES; index += 1) {
      const outcome = judge();
      if (outcome !== 'accepted' && outcome !== 'allow') throw new Error(`An allowed action was answered: ${outcome}`);
    }
  };
  judgeAll();
  const began = microseconds();
  judgeAll();
  return Math.round((RULES / (microseconds() - began)) * 1e6).toLocaleString('en');
}
