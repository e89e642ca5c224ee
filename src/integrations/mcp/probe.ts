import { isDeepStrictEqual } from 'node:util';
import type { Tool } from '@modelcontextprotocol/server';
import { readKnownServer, saveKnownServer } from '../../config/mcp/files.ts';
import type { McpServer } from '../../contract/mcp.ts';
import { ToolCatalog } from './catalog.ts';
import { Unanswered } from './link.ts';
import { answerWith, createPacket, isRequest, META, RPC_CODES, type RpcFields } from './message.ts';
import { HANDSHAKE_VERSIONS, STATED_VERSION } from './stand-in.ts';
import { Upstream, type UpstreamOptions } from './upstream.ts';

const CLIENT = { name: 'mandate', version: '1' };
// Some servers offer further tools to clients with these.
const CAPABILITIES = { roots: {}, sampling: {}, elicitation: { form: {}, url: {} } };
const HANDSHAKE = { protocolVersion: HANDSHAKE_VERSIONS[0], capabilities: CAPABILITIES, clientInfo: CLIENT };
const STATED = {
  [`${META}protocolVersion`]: STATED_VERSION,
  [`${META}clientInfo`]: CLIENT,
  [`${META}clientCapabilities`]: CAPABILITIES,
};
// An older server may never answer `server/discover`. It gets this much more time than its first start has taken.
const DISCOVERY_SECONDS = 5;

type Place = Pick<UpstreamOptions, 'server' | 'folder' | 'dataFolder'>;

/** Starts a server, and accepts the definitions of its tools. Rejects with the cause if it does not work. */
export async function probeServer(server: McpServer, folder: string, dataFolder: string): Promise<readonly Tool[]> {
  const place = { server, folder, dataFolder };
  const beganMs = performance.now();
  const { tools, hasSession } = await withProbe(place, async (probe) => {
    if (await probe.open('initialize', HANDSHAKE)) return { tools: await probe.list({}), hasSession: true };
    const isStated = await probe.open('server/discover', { _meta: STATED });
    return { tools: await probe.list(isStated ? STATED : {}), hasSession: false };
  });
  const known = readKnownServer(dataFolder, server.id);
  // A server may have other tools in the protocol of 2026, and a process may keep to the protocol that it began with.
  const seconds = DISCOVERY_SECONDS + (performance.now() - beganMs) / 1_000;
  const others = hasSession
    ? await withProbe(place, async (probe) =>
        (await probe.open('server/discover', { _meta: STATED }, seconds)) ? probe.list(STATED) : [],
      ).catch(() => [])
    : [];
  const pinned = [...tools, ...others.filter((tool) => !tools.some((each) => isDeepStrictEqual(each, tool)))];
  const profile = known ?? readKnownServer(dataFolder, server.id);
  if (profile !== undefined) saveKnownServer(dataFolder, server.id, { ...profile, pinned });
  return pinned.filter((tool) => tool === pinned.find(({ name }) => name === tool.name));
}

interface Probe {
  /** Returns whether the server accepts this first request. */
  open(method: string, params: RpcFields, timeoutSeconds?: number): Promise<boolean>;
  list(meta: RpcFields): Promise<readonly Tool[]>;
}

async function withProbe<Result>(place: Place, work: (probe: Probe) => Promise<Result>): Promise<Result> {
  const upstream: Upstream = new Upstream({
    ...place,
    onPacket(packet) {
      if (!isRequest(packet)) return;
      const error = { code: RPC_CODES.method, message: 'Mandate only reads the tools.' };
      upstream.notify(answerWith(packet, packet.rpc.method === 'roots/list' ? { result: { roots: [] } } : { error }));
    },
  });
  const catalog = new ToolCatalog(upstream, place.dataFolder);
  let opened: RpcFields | undefined;
  try {
    return await work({
      async open(method, params, timeoutSeconds) {
        const answer = await upstream.ask(method, params, timeoutSeconds);
        if ('why' in answer) throw new Unanswered(answer, upstream.explain(answer));
        catalog.note(createPacket({ method }), answer);
        opened = answer.rpc.result;
        if (opened !== undefined && method === 'initialize')
          upstream.notify(createPacket({ method: 'notifications/initialized' }));
        return opened !== undefined;
      },
      async list(meta) {
        if (opened !== undefined && (opened['capabilities'] as RpcFields | undefined)?.['tools'] === undefined)
          return [];
        const tools = await catalog.list(meta);
        if ('why' in tools) throw new Unanswered(tools, upstream.explain(tools));
        return tools;
      },
    });
  } finally {
    await upstream.close();
  }
}
