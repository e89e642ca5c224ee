// An operations assistant with three governed tools.
import { CallError, runCall } from 'mandate/tools';
import { CALLS, correct } from './model.mjs';

const ACCOUNTS = { northwind: { stage: 'active', seats: 40, owner: 'gus', auto_renew: false } };

const TOOLS = {
  send_email({ to, cc = [], subject, body }) {
    console.log(`The mail server sends "${subject}" to ${[...to, ...cc].join(', ')}:\n${body}\n`);
    return 'Sent.';
  },
  update_account({ account, fields }) {
    console.log(`The CRM saves ${account}: ${JSON.stringify(fields)}`);
    return 'Saved.';
  },
  run_sql({ database, sql }) {
    console.log(`The ${database} database runs: ${sql}`);
    return 'Done.';
  },
};

// The rules show this fact next to the new values.
const FACTS = { update_account: ({ account }) => ({ account: ACCOUNTS[account] }) };

async function callTool(tool, input) {
  const options = { session: process.argv[2] ?? 'renewal-1', context: FACTS[tool], waitSeconds: 3_600 };
  try {
    const { result, note = '' } = await runCall({ tool, input }, TOOLS[tool], options);
    console.log(`The model reads from ${tool}: ${result} ${note}`);
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    console.log(`The model reads from ${tool}: ${error.message}`);
    if (error.status === 'invalid' || error.status === 'unreachable') process.exit(1);
    if (error.requestedChanges === undefined) return;

    const corrected = correct(input, error.requestedChanges);
    if (corrected) await callTool(tool, corrected);
    else console.log("A model would now correct its call, but this script can only change the email's discount.");
  }
}

console.log('Three calls need your approval. Open the web UI, or run "mandate inbox" in another terminal.');
await Promise.all(Object.entries(CALLS).map(([tool, input]) => callTool(tool, input)));
