import { findProject } from '../../contract/approval/inbox-row.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import { readCodingAgentCall } from '../../policy/approval/agent-call-request.ts';
import { nameAgent, type RunName } from '../../policy/display-names.ts';
import { findFullStop } from '../../values/plain-text.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { runPath } from '../run/run-text.ts';
import { doesMandateExecuteAction, findAgentNamedInRequest } from './request-summary.ts';

interface BylineProps {
  readonly item: InboxItem;
  /** The agent that wrote a question, such as a plan. */
  readonly author: string | undefined;
  readonly run: RunName | undefined;
  readonly clock: Clock;
}

/** Says who asks, where and since when: "Requested by support, 8 min ago." */
export function Byline({ item, author, run, clock }: BylineProps): Html {
  const [who, other] = nameRequesters(item, author);
  const project = findProject(item) ?? run?.project;
  const runName = run?.isTask === false ? run.title : 'this task';
  // Sessions and standing approvals are recorded like a run, and a client can give any name. Those have no page.
  return (
    <>
      Requested by <b>{escapeMisleadingCharacters(who)}</b>
      {other !== undefined && <> for {escapeMisleadingCharacters(other)}</>}
      {project !== undefined && project !== who && (
        <>
          {' '}
          in <b>{escapeMisleadingCharacters(project)}</b>
        </>
      )}
      , {clock.formatAge(item.createdAt)}.
      {run !== undefined && item.runId !== undefined && (
        <>
          {' '}
          Part of {!run.isTask && 'the run '}
          <a href={runPath(item.runId)}>{escapeMisleadingCharacters(runName)}</a>
          {findFullStop(runName)}
        </>
      )}
    </>
  );
}

/** Returns who asks, and for whom. */
function nameRequesters(item: InboxItem, author: string | undefined): readonly [string, string?] {
  const { requester } = item;
  const call = readCodingAgentCall(item);
  if (call !== undefined) return [nameAgent(call.client)];
  if (author !== undefined) return [nameAgent(author), requester];
  const agent = findAgentNamedInRequest(item);
  if (agent === undefined) return [requester];
  // Another program can name any agent, so its request is the requester's own.
  return doesMandateExecuteAction(item) ? [nameAgent(agent), requester] : [requester, nameAgent(agent)];
}
