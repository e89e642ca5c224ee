// Programs and models read the stored reasons, so those keep their wording. People read these instead.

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

function reword(stored: string, rewordings: Rewordings): string {
  return rewordings.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), stored);
}
