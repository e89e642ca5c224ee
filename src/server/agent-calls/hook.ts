import type { Context } from 'hono';
import type { WaitingNotice } from '../../contract/agent/agent-call.ts';
import { CLIENT_IDS, type AgentClient } from '../../contract/coding-clients.ts';
import type { Env } from '../../files/client-places.ts';
import { parseVariables, VARIABLES_HEADER } from '../../integrations/coding-judge/hook/moves.ts';

/** The hook that has sent a message. */
export interface Hook {
  /** The client whose form the answer has. Other clients may run its hook too. */
  readonly client: AgentClient;
  /** The folder where the session started, if the message does not name it. */
  readonly sessionFolder: string | undefined;
  /** Set if the session has no rules of its own, and only acts in a project that has some. */
  readonly isVisitor?: boolean;
  /** Its variables that move the folders of clients. */
  readonly variables?: Env;
  /** Whether a person sits at the client's terminal. */
  readonly isAttended: boolean;
  /** Whether an approval by people may spare the client's own question. */
  readonly takesApproval?: boolean | undefined;
  /** False for the hook's script, which leaves waiting to its program. */
  readonly mayWait: boolean;
  /** How long a hook on another machine will go on asking. */
  readonly totalWaitSeconds?: number | undefined;
  /** The address of the page for links. */
  readonly pageUrl: string;
  readonly signal: AbortSignal;
  /** Rejects if the agent key of a hook on another machine is no longer valid. */
  readonly checkCaller?: () => Promise<void>;
  /** The id under which a hook on another machine wants a denial recorded. */
  readonly denialId?: string | undefined;
  /** Tells the hook that its call waits for a person. */
  readonly notify: (notice: WaitingNotice) => void;
  /** Called if the wait ends before a decision. */
  readonly onStillWaiting?: () => void;
}

/** Reads the headers of a hook. Returns undefined for an unknown client. */
export function readHook({ req }: Context, pageUrl: string | undefined): Omit<Hook, 'notify'> | undefined {
  const client = CLIENT_IDS.find((each) => each === req.header('X-Agent-Client'));
  if (client === undefined) return undefined;
  const folder = req.header('X-Agent-Folder');
  return {
    client,
    // Node reads headers as Latin-1.
    sessionFolder: folder && Buffer.from(folder, 'latin1').toString(),
    isVisitor: req.header('X-Agent-Visitor') === '1',
    variables: parseVariables(req.header(VARIABLES_HEADER)),
    isAttended: req.header('X-Agent-Attended') === '1',
    takesApproval: req.header('X-Agent-Takes-Approval') === '1',
    mayWait: req.header('X-Agent-Wait') !== 'no',
    pageUrl: pageUrl ?? `http://${req.header('Host')}`,
    signal: req.raw.signal,
  };
}
