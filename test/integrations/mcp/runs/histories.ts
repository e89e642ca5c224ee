import type { World } from '../../../workflows/workflow-agent/world.ts';

/** Returns all histories of a namespace as one text, with readable payloads. */
export async function readHistories({ mandate: { client } }: World): Promise<string> {
  const texts: string[] = [];
  for await (const { history } of client.workflow.list().intoHistories())
    texts.push(JSON.stringify(decodePayloads(history)));
  return texts.join('\n');
}

function decodePayloads(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  return typeof value === 'object' && value !== null ? Object.values(value).map(decodePayloads) : value;
}
