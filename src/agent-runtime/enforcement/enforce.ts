import type { AgentRunInput } from '../../contract/agent/agent.ts';
import type { ProposalEvent } from '../../contract/agent/protocol.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Detection } from '../../contract/enforcement.ts';
import { isDelivery } from '../../policy/agent/delivery.ts';
import { findClaimsOfFinishedWork, judgeUnsupportedClaims } from '../../policy/enforcement/claims.ts';
import {
  applyHandlerAnswer,
  toJudgedAction,
  type Enforced,
  type JudgedAction,
} from '../../policy/enforcement/handling.ts';
import { OBSERVE, type Ladder } from '../../policy/enforcement/ladder.ts';
import { judgeIdentifierOrigin, listScalars, type SourceText } from '../../policy/enforcement/provenance.ts';
import {
  findHighestConfidence,
  recommendIntervention,
  type EnforcementPolicy,
  type Recommended,
} from '../../policy/enforcement/recommendation.ts';
import { judgeRepetition } from '../../policy/enforcement/repetition.ts';
import { StoreUnavailable } from '../../store/database/unavailable.ts';
import { findMissingEvidence, type EvidenceDeps } from './evidence.ts';
import { UnknownHandler, type Handlers } from './handlers.ts';
import { readTextsAvailableToAgent } from './sources.ts';

export interface EnforcementDeps extends EvidenceDeps {
  readonly enforcement: {
    readonly ladder: Ladder;
    readonly policy: EnforcementPolicy;
    readonly handlers: Handlers;
  };
}

/**
 * Judges a proposal by the findings of all detectors. Returns undefined if there are none. A detector that fails is
 * mentioned in the reason and otherwise ignored. Throws only if the database is unavailable.
 */
export async function runDetectors(proposed: Proposed, deps: EnforcementDeps): Promise<JudgedAction | undefined> {
  const { ladder, policy } = deps.enforcement;
  const { mode, handler } = proposed.spec.enforcement;
  // Detectors look for the mistakes of a model, and no model writes a delivery.
  const all: typeof DETECTORS = isDelivery(proposed.spec, proposed.proposal.action) ? {} : DETECTORS;
  const detectors = Object.entries(all).filter(([name]) => name !== 'origin' || proposed.isForPlan !== true);
  const found = await Promise.all(
    detectors.map(async ([name, detect]): Promise<Detection> => {
      try {
        return await detect(proposed, deps);
      } catch (error) {
        if (error instanceof StoreUnavailable) throw error;
        return { confidence: 'NONE', reason: `detector ${name} failed: ${String(error)}`, unsupported: [] };
      }
    }),
  );
  const verdict = mergeVerdicts(found);
  const asked = recommendIntervention(proposed.proposal.action.kind, verdict, { policy, ladder, mode });
  if (verdict.reason === '' && asked.decided === OBSERVE) return undefined;
  return toJudgedAction(await callHandler(handler, asked, deps), asked, ladder);
}

/** The run was accepted with this handler, but the agents' machine may lack it. */
async function callHandler(
  name: string,
  recommendation: Recommended,
  { enforcement }: EnforcementDeps,
): Promise<Enforced> {
  const { handlers, ladder } = enforcement;
  try {
    return await (
      await handlers.requireHandler(name)
    )(recommendation, ladder);
  } catch (error) {
    if (error instanceof UnknownHandler)
      return applyHandlerAnswer(name, { fault: error.message }, recommendation, ladder);
    throw error;
  }
}

function mergeVerdicts(verdicts: readonly Detection[]): Detection {
  return {
    confidence: findHighestConfidence(verdicts.map(({ confidence }) => confidence)),
    reason: verdicts.flatMap(({ reason }) => (reason === '' ? [] : [reason])).join('; '),
    unsupported: verdicts.flatMap(({ unsupported }) => unsupported),
  };
}

export interface Proposed {
  /** The id of the agent's workflow. */
  readonly id: string;
  readonly spec: AgentRunInput;
  readonly proposal: ProposalEvent;
  /** What a workflow's own tools have returned. */
  readonly seen?: readonly string[] | undefined;
  /** Returns what Mandate has told the agent, such as its approvers' comments. */
  readonly readTold?: (() => Promise<SourceText>) | undefined;
  /** In an exact plan, an unknown ID is only a warning on its step. */
  readonly isForPlan?: boolean;
}

type Detector = (proposed: Proposed, around: EvidenceDeps) => Promise<Detection>;

/** Each detector loads the data for its rule in `policy/enforcement`. */
export const DETECTORS: Readonly<Record<string, Detector>> = {
  origin: detectUnknownIdentifiers,
  repetition: detectRepetition,
  claims: detectUnsupportedClaims,
};

/** The stage and `seen` nearly always have everything that the action uses, so other sources are loaded last. */
export async function detectUnknownIdentifiers(
  { id, spec, proposal, seen, readTold, isForPlan }: Proposed,
  deps: EvidenceDeps,
): Promise<Detection> {
  const given = { text: listScalars([spec, seen]).join('\n') };
  const verdict = judgeIdentifierOrigin(proposal.action, [given]);
  if (verdict.confidence === 'NONE') return verdict;
  const told = (await readTold?.()) ?? { text: '' };
  // A plan's turn was told of all receipts, and gets no new ones. Reading thousands for each step would be slow.
  const available = await readTextsAvailableToAgent(id, spec, deps, { withReceipts: isForPlan !== true });
  return judgeIdentifierOrigin(proposal.action, [given, told, ...available]);
}

async function detectRepetition({ id, proposal }: Proposed, { store }: EvidenceDeps): Promise<Detection> {
  const alike = await store.agents.listProposalResults(id, digestOf(proposal.action));
  // A proposal that is repeated after an interrupted turn does not count again.
  return judgeRepetition(alike.filter(({ name }) => name !== proposal.id));
}

/** Looks for claims of finished work that nothing in the run confirms. */
async function detectUnsupportedClaims({ spec, proposal }: Proposed, deps: EvidenceDeps): Promise<Detection> {
  const { title = '', reason = '', action } = proposal;
  const made = findClaimsOfFinishedWork([title, reason, ...listScalars(action.payload)].join('\n'));
  const missing = await Promise.all(made.map((claim) => findMissingEvidence(claim, spec, deps)));
  return judgeUnsupportedClaims(missing.filter((each) => each !== undefined));
}
