import type { ServerProfile } from '../../contract/mcp.ts';
import {
  answerWith,
  getStatedVersion,
  META,
  RPC_CODES,
  UNSUPPORTED_VERSION,
  type Packet,
  type RpcAnswer,
} from './message.ts';

/** The versions with sessions, the latest first. */
export const HANDSHAKE_VERSIONS = ['2025-11-25', '2025-06-18', '2025-03-26', '2024-11-05'];
/** The version whose requests each name it. */
export const STATED_VERSION = '2026-07-28';

const UNCACHED = { ttlMs: 0, cacheScope: 'private' };

/** Answers a request from a profile: for Mandate's own tools, or in place of a server that is late. */
export function answerFromProfile(request: Packet, profile: ServerProfile): Packet {
  return answerWith(request, findAnswer(request, profile));
}

function findAnswer(
  request: Packet,
  { serverInfo, capabilities, instructions, versions, tools }: ServerProfile,
): RpcAnswer {
  const { method, params } = request.rpc;
  const requested = getStatedVersion(request);
  if (requested !== undefined && versions?.includes(requested) === false) {
    const data = { supported: versions, requested };
    return {
      error: { code: UNSUPPORTED_VERSION, message: `Use the protocol version ${versions.join(' or ')}.`, data },
    };
  }
  if (method === 'server/discover' && versions !== undefined) {
    const _meta = { [`${META}serverInfo`]: serverInfo };
    return { result: { supportedVersions: versions, capabilities, instructions, _meta, ...UNCACHED } };
  }
  if (method === 'initialize') {
    const protocolVersion =
      HANDSHAKE_VERSIONS.find((each) => each === params?.['protocolVersion']) ?? HANDSHAKE_VERSIONS[0];
    return { result: { protocolVersion, serverInfo, capabilities, instructions } };
  }
  if (method === 'tools/list') return { result: { tools, ...(requested !== undefined && UNCACHED) } };
  return method === 'ping' ? { result: {} } : { error: { code: RPC_CODES.method, message: 'Method not found' } };
}
