import { omitUndefined } from '../../values/omit-undefined.ts';
import { toBudgetFields } from '../../judge/budget.ts';
import { explainCall, formatLineNotes } from '../../coding-judge/explain.ts';
import type { RuleDecision } from '../../coding-judge/hook/decide.ts';
import { nameFallback } from '../../coding-judge/hook/faults.ts';
import { describeRulesOff, judgeInTime } from '../../coding-judge/rule-set.ts';
import type { ClientToolCall } from '../../judge/tool-names.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { listSources } from '../../rules/decide-in-projects.ts';
import { RULES_FILE } from '../../rules/file.ts';
import { EXIT, invalidInput } from '../errors.ts';
import { printAnswer } from '../output.ts';
import { predictHook, type HookPrediction, type TrialOptions } from './predict-hook.ts';

const VERBS = { allow: 'Allowed', ask: 'A person decides', deny: 'Denied' } as const;
const FOR_KEYS = 'This is the answer of a hook to a coding agent. For an agent with a key, add: --agent NAME';

/** Prints what the hook of a coding agent would do with a call. */
export async function printHookJudgement(
  call: ClientToolCall,
  options: TrialOptions & { readonly json: boolean; readonly mayMeanKey?: boolean },
): Promise<void> {
  const prediction = await predictHook(call, options);
  rejectFaults(prediction);
  const { decision, enforced, byLines, context } = prediction;
  const { rules } = byLines.source.loaded;
  const scope = byLines.decidedBy?.project;
  const matching = explainCall(call, scope?.context ?? context, rules, scope?.select(judgeInTime(call, scope.context)));
  const note = describeRulesOff((byLines.own ?? byLines.source).loaded.rules);

  const further = omitUndefined({ project: scope && byLines.source.folder, enforced, note });
  printAnswer(options.json, { ...decision, ...toBudgetFields(decision.budget), ...further, matching }, () => {
    const lines = [...describePrediction(prediction), ...formatLineNotes(matching).map((each) => `  ${each}`)];
    const paragraphs = [lines.map(escapeControls).join('\n'), note, options.mayMeanKey ? FOR_KEYS : undefined];
    return paragraphs.filter((text) => text !== undefined).join('\n\n');
  });
  process.exitCode = decision.verdict === 'allow' ? EXIT.ok : EXIT.denied;
}

/** People try a file after editing it, so a mistake is an error, although the hook goes on with other rules. */
function rejectFaults(prediction: HookPrediction): void {
  const faulty = listSources(prediction.byLines).find(({ loaded }) => loaded.faults !== undefined);
  if (faulty === undefined) return;
  const { folder, loaded } = faulty;
  const place = folder === prediction.context.project ? '' : `In the project ${folder}:\n`;
  const [answer = ''] = describePrediction(prediction);
  const hint = `Until you correct the file, ${nameFallback(loaded)} in hooks. ${escapeControls(answer)}`;
  throw invalidInput(`${place}${loaded.faults}`, { field: RULES_FILE, hint });
}

function describePrediction({ decision, enforced }: HookPrediction): readonly string[] {
  if (enforced === undefined) return describeDecision(decision);
  const actual =
    decision.verdict === 'allow' ? ['Allowed: the call runs, because of "mode: shadow".'] : describeDecision(decision);
  return [...actual, 'With "mode: enforce", the rules would say:', ...describeDecision(enforced)];
}

function describeDecision({ verdict, rule, because, instead, budget, reason }: RuleDecision): readonly string[] {
  // Only the server knows how much of a budget is left.
  const verb = verdict === 'ask' && budget !== undefined ? 'Counted' : VERBS[verdict];
  const by = rule === '' ? '' : ` by rule ${rule}`;
  const first = `${verb}${by}: ${because}.`;
  if (reason !== undefined) return [first, 'Without "# ask:", the call would be denied.'];
  return instead === undefined ? [first] : [first, `Instead: ${instead}`];
}
