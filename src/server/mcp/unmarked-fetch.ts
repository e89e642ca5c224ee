import { createServerToolEntrance } from '../../integrations/calls/entrances/mcp.ts';
import { isUnrestricted } from '../../integrations/calls/ruling.ts';
import type { JsonObject } from '../../contract/json.ts';
import { leaveToPerson, type FactProblem } from '../../judge/facts/fault.ts';
import { adviseOnUnmarked } from '../../judge/facts/unmarked.ts';
import type { Greeting } from '../../integrations/mcp/gate.ts';
import { describeMachine } from '../../integrations/mcp/wrapped-tool.ts';
import type { McpSession } from './session.ts';

/** The rules that an operator has applied, or those of the project in which the key was created. */
export const KEY_RULES = "the rules for this agent's key";

/** Returns why a fetch must not call a tool that isn't marked as read-only, or undefined if it may. */
export async function checkUnmarkedFetch(
  session: McpSession,
  target: NonNullable<Greeting['target']>,
  name: string,
  input: JsonObject,
): Promise<FactProblem | undefined> {
  const { folder, shared } = session;
  const tool = `${target.name}/${name}`;
  const cause = `the server does not mark ${tool} as read-only`;

  const applied = await session.loadAppliedRules?.();
  const inProject = adviseOnUnmarked(target.name, name, await session.loadRules());
  const inApplied = applied && adviseOnUnmarked(target.name, name, applied);
  const steps: string[] = [];
  if (inProject !== undefined) steps.push(`in the project's rules, ${inProject}`);
  if (inApplied !== undefined) steps.push(`in ${KEY_RULES}, ${inApplied}`);
  if (shared.calls.isRestricted(tool))
    steps.push(`in Mandate's configuration, remove the approval rule or cooldown that covers ${tool}`);
  if (steps.length > 0)
    return { cause, advice: leaveToPerson(`check that the tool only reads, and then, ${steps.join('; and ')}`) };

  // Rules for commands, SQL and paths depend on the arguments, which may come from the model.
  const machine = target.isLocal ? describeMachine(shared) : {};
  const serverTool = { server: target.name, name, isReading: false, folder, ...machine };
  const ruling = await createServerToolEntrance(session, serverTool, input).judge(input);
  if (isUnrestricted(ruling)) return undefined;
  return {
    cause: `${cause}, and rule ${ruling.rule} restricts the arguments of this fetch`,
    advice:
      'If an argument is wrong, correct it. Otherwise tell the user that a person must first change that rule, or "with" for this fact.',
    detail: ruling.because,
  };
}
