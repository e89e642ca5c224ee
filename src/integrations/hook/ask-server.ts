import type { WaitingNotice } from '../../contract/agent/agent-call.ts';
import type { AgentClient } from '../coding-judge/hook/message.ts';
import { formatVariables, VARIABLES_HEADER } from '../coding-judge/hook/moves.ts';
import { isAnswering, postToServer, wakeServer, type HookServer } from './hook-server.ts';

const FIRST_LOOK_MS = 300;
const LOOK_EVERY_MS = 2_000;
const SIGN_OF_LIFE_MS = 2_000;
// A call that needs a person gains nothing by leaving a slow server.
const PATIENT_SIGN_OF_LIFE_MS = 20_000;

export interface ServerQuestion {
  readonly client: AgentClient;
  readonly message: string;
  readonly sessionFolder: string | undefined;
  readonly isAttended: boolean;
  readonly isVisitor: boolean;
  readonly takesApproval: boolean;
  /** If false, a call that needs a person gets the answer `must wait`. */
  readonly mayWait: boolean;
  /** Whether a suspended server may be continued. */
  readonly mayWake: boolean;
  /** Whether the hook already knows that the call needs a person. */
  readonly isPatient: boolean;
  readonly onWaiting: (notice: WaitingNotice) => void;
}

/** `busy`: the server is there, but cannot answer. `gone`: the announced address has no server of this data folder. */
type ServerAnswer = { readonly text: string } | 'busy' | 'gone' | 'must wait';

/** Sends the message of a hook, and waits for the answer as long as the server gives signs of life. */
export async function askServer(server: HookServer, question: ServerQuestion): Promise<ServerAnswer> {
  const {
    client,
    message,
    sessionFolder = '',
    isAttended,
    takesApproval,
    mayWait,
    mayWake,
    isPatient,
    onWaiting,
  } = question;
  const ended = new AbortController();
  let isWaiting = false;
  const look = async (): Promise<void> => {
    if (mayWake) wakeServer(server);
    const isAlive = await isAnswering(server, isPatient || isWaiting ? PATIENT_SIGN_OF_LIFE_MS : SIGN_OF_LIFE_MS);
    if (!isAlive) ended.abort();
    else if (!ended.signal.aborted) timer = setTimeout(() => void look(), LOOK_EVERY_MS);
  };
  let timer = setTimeout(() => void look(), FIRST_LOOK_MS);
  const answer = await postToServer(server, client, message, {
    headers: {
      'X-Agent-Wait': mayWait ? 'notice' : 'no',
      'X-Agent-Takes-Approval': takesApproval ? '1' : '',
      'X-Agent-Attended': isAttended ? '1' : '',
      'X-Agent-Visitor': question.isVisitor ? '1' : '',
      'X-Agent-Folder': Buffer.from(sessionFolder.replaceAll(/\p{Cc}/gu, '?')).toString('latin1'),
      [VARIABLES_HEADER]: Buffer.from(formatVariables(process.env)).toString('latin1'),
    },
    signal: ended.signal,
    onText(text) {
      const [, notice] = /^waiting (\{[^\n]*\})\n/.exec(text) ?? [];
      if (notice === undefined || isWaiting) return;
      isWaiting = true;
      onWaiting(JSON.parse(notice) as WaitingNotice);
    },
  });
  const isSilent = ended.signal.aborted;
  ended.abort();
  clearTimeout(timer);
  const [, text] = /^(?:waiting [^\n]*\n)?mandate (.*)$/s.exec(answer?.text ?? '') ?? [];
  if (text !== undefined) return { text };
  if (answer?.status === 202) return 'must wait';
  return isSilent || answer?.status === 503 ? 'busy' : 'gone';
}
