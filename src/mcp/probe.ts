import type { Tool } from '@modelcontextprotocol/server';
import { readKnownServer, saveKnownServer } from '../config/mcp/files.ts';
import type { McpServer } from '../contract/mcp.ts';
import { ToolCatalog } from './catalog.ts';
import { answerWith, createPacket, isRequest, META, RPC_CODES, type RpcFields } from './message.ts';
import { HANDSHAKE_VERSIONS, STATED_VERSION } from './stand-in.ts';
import { Upstream } from './upstream.ts';

const CLIENT = { name: 'mandate', version: '1' };
// Some servers offer further tools to clients with these.
const CAPABILITIES = { roots: {}, sampling: {}, elicitation: { form: {}, url: {} } };

/** Starts a server once, and accepts the definitions of its tools. Rejects with the cause if it does not work. */
export async function probeServer(server: McpServer, folder: string, dataFolder: string): Promise<readonly Tool[]> {
  const upstream: Upstream = new Upstream({
    server,
    folder,
    dataFolder,
    onPacket(packet) {
      if (!isRequest(packet)) return;
      const error = { code: RPC_CODES.method, message: 'Mandate only reads the tools.' };
      upstream.notify(answerWith(packet, packet.rpc.method === 'roots/list' ? { result: { roots: [] } } : { error }));
    },
  });
  const catalog = new ToolCatalog(upstream, dataFolder);
  const open = async (method: string, params: RpcFields): Promise<RpcFields | undefined> => {
    const answer = await upstream.ask(method, params);
    if ('why' in answer) throw new Error(upstream.explain(answer));
    catalog.note(createPacket({ method }), answer);
    return answer.rpc.result;
  };
  try {
    let meta: RpcFields = {};
    let opened = await open('initialize', {
      protocolVersion: HANDSHAKE_VERSIONS[0],
      capabilities: CAPABILITIES,
      clientInfo: CLIENT,
    });
    if (opened === undefined) {
      meta = {
        [`${META}protocolVersion`]: STATED_VERSION,
        [`${META}clientInfo`]: CLIENT,
        [`${META}clientCapabilities`]: CAPABILITIES,
      };
      opened = await open('server/discover', { _meta: meta });
    } else upstream.notify(createPacket({ method: 'notifications/initialized' }));
    if (opened !== undefined && (opened['capabilities'] as RpcFields | undefined)?.['tools'] === undefined) return [];
    const tools = await catalog.list(meta);
    if ('why' in tools) throw new Error(upstream.explain(tools));
    const known = readKnownServer(dataFolder, server.id);
    if (known !== undefined) saveKnownServer(dataFolder, server.id, { ...known, pinned: tools });
    return tools;
  } finally {
    await upstream.close();
  }
}
