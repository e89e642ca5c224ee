// The names that people know, for pages and terminals. Ids, stored data and output for programs do not use them.
import type { AgentSession } from '../contract/agent/session.ts';
import { truncate } from '../values/truncate.ts';
import { sessionPlaceText } from './agent/activity-text.ts';
import { displayNameOfAgent } from './approval/agent-call-request.ts';
import { redactSecrets } from '../values/secrets.ts';

/** What people call a run. */
export interface RunName {
  /** Its pipeline's filled-in `title`, the first line of its task, or else the name of its pipeline. */
  readonly title: string;
  /** Tells runs apart if `title` is only their pipeline's name. */
  readonly objective?: string | undefined;
  readonly isTask: boolean;
  /** The folder in which a task was given. */
  readonly project?: string | undefined;
}

/** A session, with the run in which it works. */
export interface NamedSession extends Pick<AgentSession, 'sessionId' | 'folder'> {
  readonly runName?: RunName | undefined;
}

const MAX_TASK = 100;

/** Returns `Claude Code` for `claude`. An MCP client that Mandate does not know is stored as the agent `mcp`. */
export function nameAgent(agent: string): string {
  return agent === 'mcp' ? 'MCP client' : displayNameOfAgent(agent);
}

/** Returns `github/create_issue` for `mcp__github__create_issue`, and any other text as it is. */
export function nameTool(tool: string): string {
  return tool.replace(/^mcp__([\w.-]+?)__(?=[\w.-]+$)/, '$1/');
}

/** Returns, for example, `Claude Code in storefront`, `support in chat-2291` or `Codex: Fix the failing test`. */
export function nameSession(session: NamedSession): string {
  const agent = nameAgent(session.sessionId.split('/', 1)[0] ?? '');
  return `${agent}${session.runName?.isTask === true ? ':' : ' in'} ${nameWorkplace(session)}`;
}

/** Returns the task, pipeline or project of a session, or else the name that its application gave it. */
export function nameWorkplace(session: NamedSession): string {
  return session.runName?.title ?? sessionPlaceText(session);
}

/** Returns one line that tells a run from the others: `Offboard Jonas`, or `offboarding: Remove Jonas's access.` */
export function formatRunName({ title, objective }: Pick<RunName, 'title' | 'objective'>): string {
  return objective === undefined ? title : `${title}: ${objective}`;
}

/** Names a run. The pipeline of a task has only three of its words as a name, which many tasks share. */
export function nameRun(pipeline: string, task?: { readonly objective: string; readonly folder: string }): RunName {
  const [line = ''] = (task?.objective ?? '').trim().split(/[\n\r]/, 1);
  // `mandate do` escapes braces with this variable. Any other template is not what the agent was told.
  const parts = line.split('{{variables.braces}}');
  if (task === undefined || line === '' || parts.some((part) => part.includes('{{')))
    return { title: pipeline, isTask: false };
  const text = redactSecrets(parts.join('{{'));
  const project = task.folder.split(/[/\\]/).findLast((part) => part !== '');
  return {
    title: text.length > MAX_TASK ? `${truncate(text, MAX_TASK - 1).trimEnd()}…` : text,
    isTask: true,
    project: project === undefined || /^\.+$|\{\{/.test(project) ? undefined : project,
  };
}
