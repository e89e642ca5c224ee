import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { getProgramName } from '../../../judge/shell/arguments.ts';
import { formatPlaceholders, hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { Invocation } from '../shell/visitor.ts';

/** The commands of Mandate that change no control. All others, including future ones, are for people. */
export const HARMLESS_COMMANDS: readonly string[] = [
  'agents list',
  'agents show',
  'artifact',
  'calls',
  'check',
  'classify',
  'completion',
  'doctor',
  'executor status',
  'follow',
  'inbox',
  'judge',
  'keys list',
  'ledger export',
  'ledger verify',
  'limits show',
  'logs',
  'new',
  'paused',
  'people list',
  'report',
  'restored',
  'routes',
  'rules',
  'runs',
  'schedule list',
  'schedule show',
  'show',
  'standing list',
  'status',
  'tokens list',
];

/** Finds commands of Mandate that decide, change control or start work in a person's name. */
export function findMandateCommand({ words }: Invocation): readonly RuleMatch[] {
  const [program = '', ...args] = words;
  return getProgramName(program) !== 'mandate' || isHarmlessMandateCommand(args)
    ? []
    : [ruleMatch('change-guardrails', formatPlaceholders(['mandate', ...args].join(' ')).slice(0, 100))];
}

export function isHarmlessMandateCommand(args: readonly string[]): boolean {
  const [command = '', second = ''] = args;
  if (/^(?:|help|-h|--help|-V|--version)$/.test(command)) return true;
  if (args.every((arg) => /^(?:help|-h|--help|--all)$/.test(arg))) return true;
  // After another option, `--help` may be its value.
  if (/^(?:-h|--help)$/.test(args.find((arg) => arg.startsWith('-')) ?? '')) return true;
  if (command === 'restored' && args.some((arg) => hasPlaceholder(arg) || /^--(?:accept|close-gap)/.test(arg)))
    return false;
  if (command === 'new' && args.some(mayNameGuardedTemplate)) return false;
  if (HARMLESS_COMMANDS.includes(command) || HARMLESS_COMMANDS.includes(`${command} ${second}`)) return true;
  // Without a subcommand, a group prints its list or its help.
  const isGroup = HARMLESS_COMMANDS.some((each) => each.startsWith(`${command} `));
  return isGroup && args.slice(1).every((arg) => arg.startsWith('-'));
}

/**
 * A playground has a rules file, which replaces that of the project for an agent that changes into its folder. A new
 * project is trusted, as after `mandate trust`.
 */
function mayNameGuardedTemplate(arg: string, index: number, args: readonly string[]): boolean {
  if (hasPlaceholder(arg)) return true;
  const template = args[index - 1] === '--template' ? arg : /^--template=(.*)/s.exec(arg)?.[1];
  return template !== undefined && !['pipeline', 'tools'].includes(template);
}
