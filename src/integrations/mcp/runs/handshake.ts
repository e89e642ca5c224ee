import { describeHttpStatus, type NoAnswer } from '../link.ts';
import { createPacket, META, type Packet, type RpcFields } from '../message.ts';
import { HANDSHAKE_VERSIONS, STATED_VERSION } from '../stand-in.ts';
import type { Upstream } from '../upstream.ts';

const CLIENT = { name: 'mandate', version: '1' };
// Without capabilities, a server can't ask for a model, for input or for other folders.
const HANDSHAKE = { protocolVersion: HANDSHAKE_VERSIONS[0], capabilities: {}, clientInfo: CLIENT };
const ENVELOPE = {
  _meta: {
    [`${META}protocolVersion`]: STATED_VERSION,
    [`${META}clientInfo`]: CLIENT,
    [`${META}clientCapabilities`]: {},
  },
};
// An older server may never answer `server/discover`.
const DISCOVERY_SECONDS = 5;

/** What a server has answered to its first request. */
export interface Introduction {
  /** Set in the protocol of 2026, where every request has to carry these parameters. */
  readonly envelope?: RpcFields;
  readonly instructions: string | undefined;
}

/** Prefers a protocol with sessions, which keeps plans apart on a server that speaks both. */
export async function shakeHands(upstream: Upstream): Promise<Introduction | NoAnswer> {
  const answer = await upstream.ask('initialize', HANDSHAKE);
  if ('why' in answer) return answer;
  if (answer.rpc.error === undefined) {
    upstream.notify(createPacket({ method: 'notifications/initialized' }));
    return { instructions: readInstructions(answer) };
  }
  const refusal = describeRefusal(answer);
  if (refusal.isTemporary) return refusal;

  const seconds = refusal.isWrongVersion ? upstream.startSeconds : DISCOVERY_SECONDS;
  const discovery = await upstream.ask('server/discover', ENVELOPE, seconds);
  if ('rpc' in discovery && Array.isArray(discovery.rpc.result?.['supportedVersions']))
    return { envelope: ENVELOPE, instructions: readInstructions(discovery) };
  if (!refusal.isWrongVersion) return refusal;
  return 'why' in discovery ? discovery : describeRefusal(discovery);
}

function describeRefusal(answer: Packet): NoAnswer {
  const why = `refuses a session: ${answer.rpc.error?.message ?? 'it names no protocol version'}`;
  return { why, isSent: false, isFinal: true, ...describeHttpStatus(answer) };
}

function readInstructions({ rpc }: Packet): string | undefined {
  const instructions = rpc.result?.['instructions'];
  return typeof instructions === 'string' ? instructions.trim() || undefined : undefined;
}
