import type { ClarifiedPlan } from '../contract/agent/plan.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { awaitsExactPlan } from '../policy/agent/answer.ts';
import type { AgentRecord } from '../policy/agent/record.ts';
import type { Store } from '../store/open.ts';

/** Returns all new instructions of a run, oldest first. Fields that an operator omitted keep their value. */
export async function readClarifiedPlans(
  runId: string,
  { ledger }: Pick<Store, 'ledger'>,
  afterPosition?: number,
): Promise<ClarifiedPlan[]> {
  const plans: ClarifiedPlan[] = [];
  for (const { agent, body } of await ledger.listEntries({ run: runId, type: 'plan.clarified', afterPosition })) {
    // Approvers may replace these texts with any JSON, which is shown as text.
    const getFieldAsText = (name: string): string | undefined => {
      const value = body[name];
      return value === undefined || typeof value === 'string' ? value : JSON.stringify(value);
    };
    const [agentId, stage] = [agent ?? '', getFieldAsText('stage') ?? ''];
    const before = findLatestPlanForAgent(plans, agentId, stage);
    plans.push({
      id: getFieldAsText('plan') ?? '',
      agentId,
      stage,
      reason: getFieldAsText('reason') ?? '',
      objective: getFieldAsText('objective') ?? before?.objective ?? '',
      adjustments: getFieldAsText('adjustments') ?? before?.adjustments ?? '',
      ...omitUndefined({ scope: getFieldAsText('scope') ?? before?.scope }),
    });
  }
  return plans;
}

export function findLatestPlanForAgent(
  plans: readonly ClarifiedPlan[],
  agentId: string,
  stage: string,
): ClarifiedPlan | undefined {
  return plans.findLast((plan) => plan.agentId === agentId && plan.stage === stage);
}

/** Returns whether an agent waits for the approval of an exact plan that it made before its latest instructions. */
export async function awaitsOutdatedPlan(agent: AgentRecord, store: Pick<Store, 'ledger'>): Promise<boolean> {
  return awaitsExactPlan(agent) && new Redirections(agent, store).hasNewPlans();
}

/** Instructions that an operator gave since the agent's turn started. */
export class Redirections {
  private readonly known: Set<string>;
  private readonly agent: AgentRecord;
  private readonly store: Pick<Store, 'ledger'>;
  private readonly afterPosition: number | undefined;

  /** Ledger entries after `afterPosition` have not been read yet. */
  constructor(agent: AgentRecord, store: Pick<Store, 'ledger'>, afterPosition?: number) {
    this.agent = agent;
    this.store = store;
    this.afterPosition = afterPosition;
    this.known = new Set(agent.acknowledged);
  }

  async hasNewPlans(): Promise<boolean> {
    return (await this.readNewPlans(this.afterPosition)).length > 0;
  }

  /** Returns new instructions, each once. */
  async takeNewPlans(): Promise<ClarifiedPlan[]> {
    // Read from the start, because omitted fields keep earlier values.
    const fresh = (await this.hasNewPlans()) ? await this.readNewPlans() : [];
    for (const { id } of fresh) this.known.add(id);
    return fresh;
  }

  private async readNewPlans(afterPosition?: number): Promise<ClarifiedPlan[]> {
    const { runId, stage } = this.agent.spec;
    const plans = await readClarifiedPlans(runId, this.store, afterPosition);
    return plans.filter(
      ({ id, agentId, stage: its }) => agentId === stage.agent.id && its === stage.name && !this.known.has(id),
    );
  }
}
