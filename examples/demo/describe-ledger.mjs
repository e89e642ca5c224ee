// Turns the output of `mandate ledger export` into the short record that ends the demo.

/** The types of entry that tell the story. Each function returns nothing for an entry that does not. */
const DESCRIPTIONS = {
  'run.started': ({ requester }) => `${requester} gave the task`,
  'agent.event': ({ verdict, rule, title }) => verdict === 'deny' && `denied: ${title} (rule ${rule})`,
  'check.ran': ({ phase, name, passed }) => phase === 'VERIFY' && `${name} ${passed ? 'passed' : 'failed'}`,
  'approval.decision': ({ by, verdict, title }) => `${by} ${verdict === 'approve' ? 'approved' : 'rejected'}: ${title}`,
  'effect.settled': ({ kind, status, receipt }) =>
    kind === 'git_push' && status === 'completed' && `pushed ${receipt.commit.slice(0, 7)} to ${receipt.branch}`,
};

/** Returns a line with the local time for each main entry. */
export function describeLedger(exported) {
  return exported
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
    .flatMap(({ type, time, body, content }) => {
      // The words of a call are stored apart, so that they can be erased.
      const description = DESCRIPTIONS[type]?.({ ...body, ...content?.values });
      return description ? `  ${new Date(time).toTimeString().slice(0, 8)}  ${description}` : [];
    });
}
