import type { ActionRule, AgentStage, Pipeline } from '../../contract/run/pipeline.ts';

/**
 * Gives `approval: rules` to the actions with `mayFollowRules` whose kinds are listed, and takes it from the others. A
 * run keeps this, so removing a kind from `rules.kinds` doesn't free the steps that wait.
 */
export function bindToRules(pipeline: Pipeline, listed: readonly string[]): Pipeline {
  const bind = (rule: ActionRule): ActionRule => {
    if (rule.mayFollowRules !== true) return rule;
    const { followsRules: _earlier, ...unbound } = rule;
    return followListedKind(unbound, listed);
  };
  const stages = pipeline.stages.map((stage) =>
    stage.kind === 'agent' ? { ...stage, actions: stage.actions.map(bind) } : stage,
  );
  return { ...pipeline, stages };
}

/** Also applies to each proposal, because its kind may have been listed since the run started. */
export function followListedKind(rule: ActionRule, listed: readonly string[] = []): ActionRule {
  return rule.mayFollowRules === true && listed.includes(rule.kind) ? { ...rule, followsRules: true } : rule;
}

/** Returns whether a kind's `approval: none` was filled in by Mandate. Nobody has waived the requester's proof then. */
export function hasImplicitApproval({ actions }: AgentStage, kind: string): boolean {
  return actions.some((rule) => rule.kind === kind && rule.mayFollowRules === true);
}
