import type { ShownWarning } from '../../contract/call/shown-call.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import { splitConcern } from '../../policy/approval/agent-call-request.ts';
import { formatDateValue } from '../../values/date-text.ts';
import type { ShowField } from '../rule-line.ts';
import { labelFact } from './shown-values.ts';

// Programs and models read the stored reasons and warnings, so those keep their wording. People read these instead.

type Rewordings = readonly (readonly [RegExp, string])[];

const REASONS: Rewordings = [
  [/^no line of the rules file matches this call$|^no rule names this call$/, 'no rule allows this automatically'],
  [/^this agent has no rules file;.*/, 'this agent has no rules yet, so everything it does needs approval'],
  [/the rules file allows this call$/, 'the rules allow this'],
  [/the rules file requires an approval for this call$/, 'the rules require approval for this'],
  [
    /the rules file denies this call; if you need the call, ask a person to change the rule$/,
    "the rules don't allow this",
  ],
  [/^the rules file has mistakes, .*/s, 'the rules are invalid, so nothing runs until they are fixed'],
  [/^the rules allow this call, but it may be a repeat$/, 'this is normally allowed, but it may be a duplicate'],
  [/^the rules allow this call, but its facts have changed$/, 'this is normally allowed, but the facts have changed'],
  [
    /^the condition cannot be evaluated \(.*?\), so it counts as met: /s,
    'some information is missing or invalid, so Mandate assumes that this applies: ',
  ],
  [
    /^the condition cannot be evaluated .*/s,
    "some information is missing or invalid, so Mandate couldn't check the rules",
  ],
  [
    /^the budget cannot count this call, .*/s,
    "some information is missing or invalid, so Mandate couldn't check the budget",
  ],
  [/^the call exceeds the budget of .*\b(?:input|context)\..*/s, 'this is over the budget'],
  [/^an approval is required by .*/, "your organization's rules require approval for this"],
  [/( allowed this tool for the session) in request \S+$/, '$1'],
];

/** Rewords the stored reason for a verdict. A rule's own `because` stays as written. */
export function rewordReason(because: string): string {
  return reword(because, REASONS);
}

const WARNINGS: Rewordings = [
  [/An equal call was already executed at /, 'The same call already ran on '],
  [/A watched call with the same key was already executed at /, 'The same call already ran on '],
  [/A watched call with the same key may have taken effect at /, 'The same call may already have run on '],
  [
    /An equal call took effect as action \S+, and its client may not know that/,
    'The same call already ran, but the agent may not know that',
  ],
  [
    /An equal call had no answer yet, so this one may be its retry/,
    "The same call hadn't finished yet, so this may be a retry",
  ],
  [/An equal call/g, 'The same call'],
  [/An approval executes it again/g, 'If you approve, it runs again'],
  [/An approval can execute it twice/, 'If you approve, it may run twice'],
  [/An approval also accepts the definition/, 'If you approve, you also accept its definition'],
  [/Mandate was restored, and has no record/, 'Mandate was restored from a backup and has no record'],
];

const UTC_TIME = /\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g;
const CHANGED_FACTS = /These facts have changed since this call was first judged: (.+?)( and \d+ more)?\.(?= |$)/;

/** Rewords a stored warning, with its times in the reader's time zone and its facts under their labels. */
export function rewordWarning(stored: string, zone: string | undefined, show: readonly ShowField[] = []): ShownWarning {
  const { sentence, diff } = splitConcern(stored);
  const text = reword(sentence, WARNINGS)
    .replaceAll(UTC_TIME, (time) => formatDateValue(time, zone) ?? time)
    .replace(CHANGED_FACTS, (_, paths: string, more: string | undefined) => {
      const labels = paths.split(', ').map((path) => labelFact(path, show));
      return `These facts have changed since the first request: ${labels.join(', ')}${more ?? ''}.`;
    });
  return { text: capitalizeFirstLetter(text), ...(diff !== '' && { diff }) };
}

/** Returns a badge's label for a stored warning. */
export function labelWarning(stored: string): string {
  if (/^(?:This may be a reworded repeat|An equal call|A watched call)/.test(stored)) return 'Possible duplicate';
  return stored.startsWith('These facts have changed') ? 'Facts changed' : 'Warning';
}

function reword(stored: string, rewordings: Rewordings): string {
  return rewordings.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), stored);
}
