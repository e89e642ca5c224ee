import type { Context } from 'hono';
import { explainClientError } from '../frame/error-words.ts';
import { MessagePage, sendNotFound } from '../frame/message.tsx';
import { findPendingStart } from '../pending-start.ts';
import type { PageEnv, ServerOptions } from '../routes.ts';
import { runPath } from './run-text.ts';

const RELOAD_SECONDS = 2;

/** Responds for a run that isn't in the database, which its starter may just have queued. */
export async function showPendingRun(
  context: Context<PageEnv>,
  runId: string,
  options: ServerOptions,
  path = runPath(runId),
): Promise<Response> {
  const start = await findPendingStart(context.get('viewer').person, runId, options);
  if (start.is === 'unknown') return sendNotFound(context, "This run doesn't exist. Check the address.");
  if (start.is === 'refused')
    return context.html(
      <MessagePage title="Not started" {...explainClientError(start.error, context.get('viewer'))} />,
      409,
    );
  context.header('Refresh', `${start.is === 'opened' ? 0 : RELOAD_SECONDS}; url=${path}`);
  const text = "Your run starts as soon as Mandate is ready, and this page then shows it. Don't start it again.";
  return context.html(<MessagePage title="Queued" text={text} />, 202);
}
