// Executes the calls that people have approved, and tells each chat. Run it from a timer, from cron or on a webhook.
import { runApproved } from 'mandate-tools';
import { toolsOf } from './tools.mjs';

await runApproved({
  tools: toolsOf,
  onOutcome: ({ session, message }) => console.log(`to ${session}: ${message}`),
});
