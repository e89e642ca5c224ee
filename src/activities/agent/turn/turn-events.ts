import { Context } from '@temporalio/activity';
import type { Plan } from '../../../contract/agent/plan.ts';
import type { DecisionLine, OutputEvent, ProposalEvent } from '../../../contract/agent/protocol.ts';
import type { UsageEvent } from '../../../contract/agent/workflow-protocol.ts';
import { digestOf } from '../../../contract/canonical.ts';
import type { JsonObject } from '../../../contract/json.ts';
import type { LedgerEntryType } from '../../../contract/ledger.ts';
import { omitRoundedIntegers } from '../../../contract/large-integer.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import type { AgentLifecycle } from '../../../policy/agent/agent-lifecycle.ts';
import { applyReportedUsage } from '../../../policy/agent/budget.ts';
import { addMessage } from '../../../policy/agent/decision-message.ts';
import { outputClass } from '../../../policy/agent/phase.ts';
import { markOutcomeReceived } from '../../../policy/agent/program.ts';
import type { ProposalAnswer } from '../../../policy/agent/proposal.ts';
import { isAgentWorking, type AgentRecord } from '../../../policy/agent/record.ts';
import { applyRequestedChanges, hasRounds, listRequestedChanges } from '../../../policy/agent/rounds.ts';
import { newId } from '../../../lib/new-id.ts';
import type { AgentDeps } from '../../../agent-runtime/agent-deps.ts';
import type { TurnEvent } from '../../../agent-runtime/command/turn-reader.ts';
import { findWorkspaceFile } from '../../../agent-runtime/command/workspace-file.ts';
import { wouldTimeoutCancelRun, NOBODY_DECIDED } from '../../../agent-runtime/agent-record.ts';
import type { RetryIfUnavailable } from '../../../agent-runtime/turn-recorder.ts';
import type { Redirections } from '../../../agent-runtime/clarified-plans.ts';
import { hasActionStarted } from './drafts.ts';
import { waitForDraftOutcome } from './outcome.ts';
import { admitProposal, deriveDraftId, submitProposal } from './proposals.ts';

interface TurnEventsOptions {
  readonly id: string;
  readonly agent: AgentRecord;
  /** Used to derive the ids of the agent's drafts. Default: the run id of its workflow. */
  readonly secret: string | undefined;
  readonly workspace: string;
  readonly deps: AgentDeps;
  readonly retrying: RetryIfUnavailable;
  /** Fires when the program has ended and reads no more answers. */
  readonly gone: AbortSignal;
  /** Missing if no program runs that could receive new instructions. */
  readonly redirections?: Redirections;
  /** The id of the agent's new instructions, if an operator gave any. */
  readonly planId?: string;
  /** If set, a proposal whose action has not started gets no answer: the agent's workflow runs the action. */
  readonly leavesActionsToWorkflow?: boolean;
  /** Set for a single event that Temporal may deliver again. `claim` returns false if the event must not count. */
  readonly once?: { readonly key: string; readonly claim: (changing: AgentLifecycle) => boolean };
}

/** Handles the events of one turn: judges proposals and records everything else. */
export class TurnEvents {
  /** The last plan that the agent reported. */
  plan: Plan | undefined;
  lastError: string | undefined;
  private readonly options: TurnEventsOptions;
  private readonly stopper = new AbortController();
  private readonly outputs: { readonly name: string; readonly checksum: string }[] = [];
  private readonly drafts = new Map<string, string>();
  private readonly proposed = new Map<string, string>();
  private recorded = 0;

  constructor(options: TurnEventsOptions) {
    this.options = options;
  }

  /** Fires when the turn must end. */
  get stopped(): AbortSignal {
    return this.stopper.signal;
  }

  stopTurn(): void {
    this.stopper.abort();
  }

  async handleEvent(event: TurnEvent | UsageEvent): Promise<DecisionLine | undefined> {
    const { agent, workspace, deps, retrying } = this.options;
    switch (event.type) {
      case 'proposal':
        return retrying(() => this.submitProposal(event));
      case 'heartbeat':
        // The event only shows that the agent is alive.
        break;
      case 'error': {
        this.lastError = event.message;
        const outputs = await this.listOutputs();
        await this.applyEvent((changing) => changing.applyReportedError(event.errorType, event.message, outputs));
        break;
      }
      case 'confidence':
        await this.applyEvent((changing) => changing.applyConfidence(event.value, event.about));
        break;
      case 'finding':
        await this.applyEvent((changing) => changing.handleFinding(event));
        break;
      case 'usage':
        await this.applyEvent((changing) => applyReportedUsage(changing, event));
        break;
      case 'plan':
        this.plan = event.plan;
        await this.recordFact('agent.event', { event: 'plan', plan: event.plan });
        break;
      case 'output': {
        const kept = await retrying(() => storeOutput(event, agent, workspace, deps));
        this.outputs.push(kept);
        await this.recordFact('output.recorded', kept);
      }
    }
    return undefined;
  }

  /** Changes the agent's record, and ends the turn if the change stops the agent. */
  async updateAgent(change: (changing: AgentLifecycle) => void): Promise<AgentRecord> {
    const { id, deps, retrying } = this.options;
    const after = await retrying(() =>
      deps.store.agents.update(id, (changing) => {
        change(changing);
      }),
    );
    if (!isAgentWorking(after)) this.stopTurn();
    return after;
  }

  /** Records that the agent received an answer: the outcome of its proposal, and new instructions. */
  async recordOutcomeReceivedByAgent({ proposal, clarifiedPlans = [] }: DecisionLine): Promise<void> {
    const draftId = this.drafts.get(proposal);
    if (draftId === undefined && clarifiedPlans.length === 0) return;
    await this.updateAgent((changing) => {
      changing.receiveInstructions(clarifiedPlans.map(({ id }) => id));
      if (draftId !== undefined) changing.agent = markOutcomeReceived(changing.agent, draftId);
    });
  }

  async recordFact(type: LedgerEntryType, body: JsonObject): Promise<void> {
    const { agent, deps, retrying, once } = this.options;
    const { runId, stage } = agent.spec;
    const { workflowExecution, activityId, attempt } = Context.current().info;
    const source = once?.key ?? `${workflowExecution?.runId}/${activityId}/${attempt}`;
    this.recorded += 1;
    const fact = {
      entryId: `${source}/${this.recorded}`,
      run: runId,
      agent: stage.agent.id,
      type,
      time: new Date().toISOString(),
      body: { stage: stage.name, phase: agent.phase, ...body },
    };
    await retrying(() => deps.store.ledger.append([fact]));
  }

  /** Applies what an action's outcome means for the turn, and returns the agent's answer. */
  async applyOutcome(draftId: string, decision: DecisionLine): Promise<DecisionLine> {
    const { agent, deps } = this.options;
    if (decision.outcome === 'expired' && (await wouldTimeoutCancelRun([draftId], deps.store))) {
      await this.updateAgent((changing) => changing.markAsFailing(NOBODY_DECIDED));
    }
    if (decision.outcome === 'rejected' && hasRounds(agent)) await this.returnWork(draftId);
    return this.addNewPlans(decision);
  }

  answerRefusal(proposal: string, answer: Extract<ProposalAnswer, { outcome: 'refused' }>): Promise<DecisionLine> {
    const { reason, revoked = false, endsTurn = false, correction, earlier } = answer;
    // A proposal that ended an earlier turn gets the same answer again, but must not end this turn too.
    const isKnown = this.options.agent.deferred?.some(({ proposalId }) => proposalId === proposal) ?? false;
    if (revoked || (endsTurn && !isKnown)) this.stopTurn();
    const details = omitUndefined({ correction, earlier });
    return this.addNewPlans(addMessage({ type: 'decision', proposal, outcome: 'refused', reason, ...details }));
  }

  private async applyEvent(change: (changing: AgentLifecycle) => void): Promise<void> {
    await this.updateAgent((changing) => {
      if (this.options.once?.claim(changing) !== false) change(changing);
    });
  }

  /** The handler of a single event hasn't seen the earlier outputs. */
  private async listOutputs(): Promise<string[]> {
    const { agent, deps, once } = this.options;
    const { runId: run, stage } = agent.spec;
    const outputs = once === undefined ? this.outputs : await deps.store.outputs.list({ run, stage: stage.name });
    return outputs.map(({ name, checksum }) => `${name} (${checksum})`);
  }

  /** Ends the turn and starts a new round if all who rejected a draft have requested changes. */
  private async returnWork(draftId: string): Promise<void> {
    const { id, agent, deps } = this.options;
    const approval = (await deps.store.requests.get(draftId))?.state.question?.approval;
    const changes = approval && listRequestedChanges(approval);
    if (changes === undefined) return;
    const after = await deps.store.agents.update(id, (changing) => applyRequestedChanges(changing, draftId, changes));
    if (after.round !== agent.round) this.stopTurn();
  }

  /** Adds new instructions to an answer. Agents that cannot restart receive them this way. */
  private async addNewPlans(decision: DecisionLine): Promise<DecisionLine> {
    const clarifiedPlans = (await this.options.redirections?.takeNewPlans()) ?? [];
    return clarifiedPlans.length === 0 ? decision : { ...decision, clarifiedPlans };
  }

  /**
   * Judges a proposal and waits for its outcome. If the proposal ends the agent or the turn, the program is stopped
   * immediately.
   */
  private async submitProposal(proposal: ProposalEvent): Promise<DecisionLine | undefined> {
    const { id, agent, secret = Context.current().info.workflowExecution?.runId, planId, deps, gone } = this.options;
    const { store } = deps;
    const { leavesActionsToWorkflow = false } = this.options;
    const submitProposalWithId = (proposalId: string): Promise<ProposalAnswer> => {
      // Noted before the first wait, because proposals that arrive together are judged in any order.
      this.proposed.set(proposalId, digestOf(proposal.action));
      return (leavesActionsToWorkflow ? admitProposal : submitProposal)(
        id,
        agent.spec,
        { ...proposal, id: proposalId },
        deriveDraftId(id, proposalId, secret ?? newId()),
        deps,
        { proposed: this.proposed },
      );
    };
    // Programs number their proposals from 1 in each turn, and propose different actions after new instructions and in
    // each round. Earlier rounds come first, so that an action that is proposed again keeps its outcome.
    const rounds = Array.from({ length: (agent.round ?? 1) - 1 }, (_, index) => `round-${index + 2}`);
    let answer = await submitProposalWithId(proposal.id);
    for (const suffix of [...rounds, ...(planId === undefined ? [] : [planId])]) {
      if (answer.outcome !== 'refused' || answer.isNameTaken !== true) break;
      answer = await submitProposalWithId(`${proposal.id}@${suffix}`);
    }
    if (answer.outcome === 'refused') return this.answerRefusal(proposal.id, answer);
    if (leavesActionsToWorkflow && !(await hasActionStarted(answer.draftId, store))) return undefined;
    this.drafts.set(proposal.id, answer.draftId);
    const decision = await waitForDraftOutcome({ proposal: proposal.id, accepted: answer, agent }, store, gone);
    return decision && this.applyOutcome(answer.draftId, decision);
  }
}

/** Stores an output, including the file's content. Returns the body of its ledger entry. */
async function storeOutput(
  { name, path, content = null, mediaType }: OutputEvent,
  { spec, phase }: AgentRecord,
  workspace: string,
  { store, artifacts, user }: AgentDeps,
): Promise<JsonObject & { readonly name: string; readonly checksum: string }> {
  const { runId, stage } = spec;
  // Checked again, because the file may have been replaced by a link since the event was read.
  const file = path === undefined ? undefined : await findWorkspaceFile(workspace, path);
  if (file?.kind === 'refused') throw new Error(file.reason);
  const kept = file && (await artifacts.storeFile(file.path, user));
  const type = omitUndefined({ mediaType });
  const { checksum } = await store.outputs.saveOutputAsLatest({
    run: runId,
    stage: stage.name,
    agent: stage.agent.id,
    phase,
    class: outputClass(phase) ?? 'beta',
    name,
    content: {
      ...(kept === undefined ? { content: omitRoundedIntegers(content) } : { path: path ?? '', ...kept }),
      ...type,
    },
    time: new Date().toISOString(),
    ...omitUndefined({ artifactDigest: kept?.digest }),
  });
  return { name, checksum, ...kept, ...type };
}
