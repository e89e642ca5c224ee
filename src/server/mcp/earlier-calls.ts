import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { getMcpPath, readJson } from '../../config/mcp/files.ts';
import { digestOf } from '../../contract/canonical.ts';
import { identifyCall } from '../../policy/call/call-request.ts';
import { readLegacyWarnings } from '../../policy/old-data/sentences.ts';
import type { McpCallRow } from '../../store/call/mcp-calls.ts';
import type { Store } from '../../store/open.ts';
import { SentCalls } from './sent-calls.ts';

/** A call as releases up to 0.2.0 wrote it to `mcp/calls`, with its arguments. */
interface EarlierCall extends Omit<McpCallRow, 'identity' | 'isAnswered' | 'lastSession' | 'concern'> {
  readonly concern?: string;
  readonly tool: string;
  readonly requestId?: string;
  readonly attempt?: string;
  readonly sent?: readonly string[];
  /** In place of `sent`, in 0.1.0. */
  readonly isSent?: boolean;
  readonly isAnswered?: boolean;
}

/** Moves such calls into the database, and deletes their files. Several processes may do that. */
export async function takeOverEarlierCalls(dataFolder: string, { mcpCalls }: Pick<Store, 'mcpCalls'>): Promise<void> {
  const folder = getMcpPath(dataFolder, 'calls');
  if (!existsSync(folder)) return;
  const sentCalls = new SentCalls(dataFolder);
  for (const name of readdirSync(folder).filter((each) => each.endsWith('.json'))) {
    const call = readJson(join(folder, name)) as EarlierCall | undefined;
    if (call === undefined) continue;
    const { key, digest, session, tool, changedMs, isAnswered = false } = call;
    const [agent] = JSON.parse(call.scope) as [string];
    const id = call.sent?.at(-1) ?? ('isSent' in call ? call.requestId : undefined);
    // The restore of an old backup brings its files back, beside newer notes.
    if (id !== undefined && !isAnswered && sentCalls.get(key) === undefined)
      sentCalls.save({ key, digest, id, holder: digestOf(call.attempt ?? call.message), sentMs: changedMs });
    const identity = identifyCall(agent, { session, tool, key, input: {} });
    const [concern] = readLegacyWarnings(call.concern);
    await mcpCalls.add({
      ...call,
      concern,
      identity,
      isAnswered,
      message: digestOf(call.message),
      lastSession: session,
    });
  }
  rmSync(folder, { recursive: true, force: true });
}
