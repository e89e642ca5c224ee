import { redactReason } from '../../../judge/grounds.ts';
import { truncate } from '../../../values/truncate.ts';
import type { HookCall, HookSession } from '../../coding-judge/hook/message.ts';
import type { LoadedRules } from '../../../judge/loaded-rules.ts';
import { isShellTool } from '../../../judge/tool-names.ts';
import { INCIDENTAL_FIELDS } from '../../coding-judge/tools.ts';
import type { CallState } from '../../../policy/call/call-state.ts';
import { redactSecrets } from '../../../values/secrets.ts';
import type { RecordedCall } from '../../../store/agent/agent-sessions.ts';

const MAX_TITLE_LENGTH = 150;
// About one line of a phone.
const SHORT_PATH = 40;

/** Returns the id of a session: its agent or client, a slash, and the client's own id. */
export function toSessionId({ client, agent = client, session }: HookSession): string {
  return `${agent}/${session.replaceAll(/[^\w-]/g, '_').slice(0, 100) || 'unknown'}`;
}

/** Returns one line with the command, or with the tool and its file. Marks line breaks and a cut. */
export function createCallTitle({ tool, input, folder }: HookCall): string {
  const [command, file] = [findText(input, 'command', 'cmd'), findText(input, 'file_path', 'filePath', 'path')];
  const what = command ?? (file === undefined ? tool : `${tool} ${describeFile(file, folder)}`);
  const line = redactSecrets(what.trim()).replaceAll(/\s+/g, (gap) => (/[\n\r]/.test(gap) ? ' ↵ ' : ' '));
  return line.length > MAX_TITLE_LENGTH ? `${truncate(line, MAX_TITLE_LENGTH - 1)}…` : line || tool;
}

/**
 * Returns the path of a file from the agent's folder. Lists cut a title off at its end, so a long path starts with the
 * name: `settings.json in /home/ana/.config/Code/User`. The path is not resolved, so that a `..` stays in sight.
 */
function describeFile(file: string, folder: string): string {
  const start = folder.replace(/[/\\]$/, '');
  const inside = start !== '' && file.startsWith(start) ? /^[/\\]([^/\\~].*)$/s.exec(file.slice(start.length)) : null;
  const path = inside?.[1] ?? file;
  const nameAt = Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\')) + 1;
  const isShown = path.length <= SHORT_PATH || nameAt <= 1 || nameAt === path.length;
  return isShown ? path : `${path.slice(nameAt)} in ${path.slice(0, nameAt - 1)}`;
}

function findText(input: HookCall['input'], ...fields: readonly string[]): string | undefined {
  return fields.map((field) => input[field]).find((value) => typeof value === 'string');
}

/** Returns the arguments that an approval covers. Models describe the same command differently each time. */
export function selectInputCoveredByApproval({ tool, input }: HookCall): HookCall['input'] {
  if (!isShellTool(tool)) return input;
  return Object.fromEntries(Object.entries(input).filter(([name]) => !INCIDENTAL_FIELDS.includes(name)));
}

/** The line that has decided about a call, and the rules that contain it. */
export interface CallCause extends Pick<CallState, 'rule' | 'line' | 'lines' | 'because' | 'grounds'> {
  readonly source?: { readonly loaded: LoadedRules } | undefined;
  /** The folder of their project, if that is not the project of the session. */
  readonly otherProject?: string | undefined;
}

export function toRecordedCall(
  call: HookCall,
  { rule, line, lines, source, otherProject, because, grounds }: CallCause,
): Omit<RecordedCall, 'id' | 'result' | 'requestId'> {
  return {
    sessionId: toSessionId(call),
    folder: otherProject ?? call.folder,
    time: new Date().toISOString(),
    call: createCallTitle(call),
    rule,
    line,
    lines,
    rulesVersion: source?.loaded.version,
    ...redactReason({ because, grounds }),
  };
}
