// Executes the approved calls and prints their outcomes. It fails if Mandate is down, so run it as its own process.
import { runApproved } from 'mandate-tools';
import { toolsOf } from './tools.mjs';

await runApproved({
  tools: toolsOf,
  onOutcome: ({ session, message }) => console.log(`to ${session}: ${message}`),
});
