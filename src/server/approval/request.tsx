import { findPatchProblem } from '../../activities/review/read-patches.ts';
import type { Patch } from '../../activities/review/read-patches.ts';
import type { Action } from '../../contract/action.ts';
import type { AgentSessionView } from '../../contract/agent/session.ts';
import { findBuiltIn } from '../../contract/dispatch/kinds.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { isOpen } from '../../policy/approval/request-state.ts';
import { readCodingAgentCall } from '../../policy/approval/agent-call-request.ts';
import { ActionView } from './action-view.tsx';
import { OtherCalls, RequestedCall, TextWithUnbrokenWords } from './agent-call.tsx';
import { PayloadChanges } from './changes.tsx';
import { Deadline } from './deadline.tsx';
import { AllowAskingAgainForm, ChangesSheet, DecideForm, RejectSheet } from './decide-form.tsx';
import { cannotDecideReasonText, mayDecide } from './decision-state.ts';
import { readEditable } from './editable.tsx';
import type { EditableFields } from './editable.tsx';
import { RequestFacts } from './facts.tsx';
import { RequestFiles } from './files.tsx';
import type { RequestFile } from './files.tsx';
import { DecisionHistory } from './history.tsx';
import { CollapsibleText } from './long-text.tsx';
import type { Clock } from '../frame/clock.ts';
import { BackLink, Frame } from '../frame/frame.tsx';
import type { Viewer } from '../frame/frame.tsx';
import { Icon } from '../frame/icon.tsx';
import type { Html } from '../frame/icon.tsx';
import { findAgentNamedInRequest, doesMandateExecuteAction, requestPath, summarizeRequest } from './request-summary.ts';
import type { RequestPlace } from './requests.tsx';
import { EvidenceSections, PatchSections } from './review.tsx';
import { EarlierWorkSection } from '../record/track-record.tsx';
import type { EarlierWork } from '../record/track-record.tsx';
import { Warnings } from './warnings.tsx';
import { escapeNonAscii, Paragraphs, Quote, escapeMisleadingCharacters } from '../frame/escape-text.tsx';

export interface RequestProps {
  readonly viewer: Viewer;
  readonly item: InboxItem;
  readonly state: RequestState;
  /** The record of its agent. */
  readonly earlier?: EarlierWork | undefined;
  /** The pipeline of its run. */
  readonly pipeline?: string | undefined;
  /** The session of its call. */
  readonly session?: AgentSessionView | undefined;
  readonly files: readonly RequestFile[];
  readonly patches?: readonly Patch[];
  readonly place: RequestPlace;
  /** The pause that delays the action after its approval. */
  readonly paused?: string | undefined;
  /** Whether the viewer can allow the rejected action to be proposed again. */
  readonly mayAskAgain: boolean;
  readonly notice?: Html | undefined;
  /** The form that the viewer sent before an error. */
  readonly entered?: Readonly<Record<string, unknown>> | undefined;
}

/** Shows one request, with warnings first and the decision always in reach. */
export function RequestPage(props: RequestProps): Html {
  const { viewer, item, state, earlier, pipeline, session, files, place, paused, mayAskAgain, notice, entered } = props;
  const { patches = [] } = props;
  const summary = summarizeRequest(item);
  const { clock } = viewer;
  const isMine = mayDecide(item, viewer);
  const agent = findAgentNamedInRequest(item);
  const call = readCodingAgentCall(item);
  const edits = isMine ? readEditable(item, entered) : undefined;
  // The only edit of a hook's call is how long its approval lasts.
  const editor = call?.isFromHook === true ? undefined : findEditor(item);
  const comment = entered?.['reason'];
  return (
    <Frame
      title={summary.sentence}
      place="Inbox"
      viewer={viewer}
      top={<RequestNavigation place={place} total={viewer.counts.requests} />}
      notice={notice}
    >
      <article
        class="request"
        data-address={requestPath(item.requestId)}
        data-version={`${item.digest} ${isMine}`}
        data-deadline={item.deadline}
      >
        <header class="request-head">
          {isOpen(item) && (item.priority === 'P0' || summary.undo?.possible === 'no') && (
            <p>
              {item.priority === 'P0' && <span class="badge badge-final">Critical</span>}{' '}
              {summary.undo?.possible === 'no' && <span class="badge badge-final">Cannot be undone</span>}
            </p>
          )}
          <h1>
            {call === undefined ? (
              escapeMisleadingCharacters(summary.sentence)
            ) : (
              <TextWithUnbrokenWords text={summary.sentence} />
            )}
          </h1>
          <p class="byline">
            <Asker item={item} pipeline={pipeline} />
          </p>
          <Warnings item={item} />
        </header>
        <div class="request-body">
          {item.review !== undefined && <EvidenceSections review={item.review} />}
          <PatchSections patches={patches} requestId={item.requestId} />
          {call === undefined ? (
            <RequestedAction item={item} editor={editor} edits={edits} />
          ) : (
            <RequestedCall {...{ call, edits, editor, clock }} isOpen={isOpen(item)} endedAt={session?.endedAt} />
          )}
          {editor !== undefined && <Changes item={item} state={state} editor={editor} />}
          <RequestFiles
            files={files.filter(({ digest }) => !patches.some((patch) => patch.digest === digest))}
            requestId={item.requestId}
          />
          {call === undefined && <AgentExplanation item={item} />}
          {session !== undefined && <OtherCalls session={session} requestId={item.requestId} clock={clock} />}
          {agent !== undefined && earlier !== undefined && (
            <EarlierWorkSection agent={agent} earlier={earlier} clock={clock} />
          )}
          <DecisionHistory item={item} state={state} viewer={viewer} />
          <ExactActionDetails item={item} />
        </div>
        <div class="request-side">
          <RequestFacts item={item} state={state} summary={summary} viewer={viewer} />
          {isMine ? (
            <DecideForm
              item={item}
              summary={summary}
              viewer={viewer}
              comment={typeof comment === 'string' ? comment : undefined}
              paused={paused}
              isUnreadable={findPatchProblem(patches) !== undefined}
              hasSessionEnded={session?.endedAt !== undefined}
            />
          ) : (
            <CannotDecideNotice item={item} state={state} viewer={viewer} next={place.upNext[0]} />
          )}
          {mayAskAgain && <AllowAskingAgainForm item={item} viewer={viewer} />}
          <UpNext rows={place.upNext} clock={clock} />
        </div>
      </article>
      {isMine && <RejectSheet item={item} viewer={viewer} />}
      {isMine && item.review?.mayRequestChanges === true && <ChangesSheet item={item} viewer={viewer} />}
    </Frame>
  );
}

function RequestNavigation({
  place: { position, previous, next },
  total,
}: {
  place: RequestPlace;
  total: number;
}): Html {
  return (
    <>
      <BackLink href="/inbox">Inbox</BackLink>
      {position !== undefined && (
        <span>
          {position.toLocaleString('en')} of {total.toLocaleString('en')}
        </span>
      )}
      {previous !== undefined && (
        <a class="top-button" href={requestPath(previous)} aria-label="Previous request" data-key="k">
          <Icon name="up" />
        </a>
      )}
      {next !== undefined && (
        <a class="top-button" href={requestPath(next)} aria-label="Next request" data-key="j">
          <Icon name="down" />
        </a>
      )}
    </>
  );
}

/** Replaces the buttons if the viewer cannot decide, and shows the reason. */
function CannotDecideNotice({
  item,
  state,
  viewer,
  next,
}: Pick<RequestProps, 'item' | 'state' | 'viewer'> & { next: InboxRow | undefined }): Html {
  const { endedAtMs } = state.question?.approval ?? {};
  const decidedAt = endedAtMs === undefined ? undefined : new Date(endedAtMs).toISOString();
  return (
    <div class="decide">
      <div class="decision-bar">
        <p class="bar-line" aria-live="polite" data-live="bar-line">
          {escapeMisleadingCharacters(cannotDecideReasonText(item, decidedAt, viewer))}
        </p>
        {next !== undefined && (
          <p class="buttons">
            <a class="button" href={requestPath(next.requestId)}>
              Next request
            </a>
          </p>
        )}
      </div>
    </div>
  );
}

function UpNext({ rows, clock }: { rows: readonly InboxRow[]; clock: Clock }): Html {
  if (rows.length === 0) return <></>;
  return (
    <aside class="up-next small">
      <h2>Up next</h2>
      <ul>
        {rows.map((row) => (
          <li>
            <a href={requestPath(row.requestId)}>
              <span>{escapeMisleadingCharacters(row.summary ?? row.title)}</span>{' '}
              <Deadline deadline={row.deadline} clock={clock} />
            </a>
          </li>
        ))}
      </ul>
    </aside>
  );
}

function Asker({ item, pipeline }: { item: InboxItem; pipeline: string | undefined }): Html {
  const agent = findAgentNamedInRequest(item);
  const call = readCodingAgentCall(item);
  if (call !== undefined) {
    return (
      <>
        <b>{escapeNonAscii(call.client)}</b> asks before it makes this call.
      </>
    );
  }
  const run = item.runId !== undefined && (
    <>
      , in the run{' '}
      <a href={`/runs/${encodeURIComponent(item.runId)}`}>{escapeMisleadingCharacters(pipeline ?? item.runId)}</a>,
    </>
  );
  if (agent !== undefined && doesMandateExecuteAction(item)) {
    return (
      <>
        The agent <b>{escapeNonAscii(agent)}</b>
        {run} wants to do this for {escapeNonAscii(item.requester)}.
      </>
    );
  }
  return (
    <>
      <b>{escapeNonAscii(item.requester)}</b>
      {run} asks for this{agent !== undefined && <>, and says that the agent {escapeNonAscii(agent)} wants it</>}.
    </>
  );
}

/** Returns the approver who has changed the action. */
function findEditor({ digest, digests, votes }: InboxItem): string | undefined {
  return digest === digests[0] ? undefined : (votes.find(({ verdict }) => verdict === 'approve')?.by ?? 'an approver');
}

interface RequestedProps {
  readonly item: InboxItem;
  readonly editor: string | undefined;
  readonly edits: EditableFields | undefined;
}

function RequestedAction({ item, editor, edits }: RequestedProps): Html {
  return (
    <section>
      <h2>{isOpen(item) ? 'What will be done' : 'What was requested'}</h2>
      <ActionView
        action={withoutShownFiles(item)}
        who={editor ?? findAgentNamedInRequest(item) ?? item.requester}
        isEdited={editor !== undefined}
        edits={edits}
      />
    </section>
  );
}

function Changes({ item, state, editor }: { item: InboxItem; state: RequestState; editor: string }): Html {
  const before = state.question?.approval.terms.action;
  if (before === undefined) return <></>;
  return (
    <section>
      <h2>What was changed</h2>
      <PayloadChanges before={before} after={item.action} by={editor} />
    </section>
  );
}

/** Omits the digests of files that the page shows as a diff or a list. The exact action has them. */
function withoutShownFiles({ action, review, editable }: InboxItem): Action {
  // Only the requests of runs have evidence, so Mandate has written or checked these members.
  const shown = review === undefined ? [] : listFieldsShownAsFiles(action.kind);
  const rest = Object.entries(action.payload).filter(([name]) => !shown.includes(name) || editable.includes(name));
  return { ...action, payload: Object.fromEntries(rest) };
}

function listFieldsShownAsFiles(kind: string): readonly string[] {
  if (kind === 'gate') return ['artifacts'];
  return findBuiltIn(kind) === 'git_push' ? ['bundle', 'diff'] : [];
}

/** Shows the title and the reason that the agent wrote. */
function AgentExplanation({ item }: { item: InboxItem }): Html {
  const { reason, titledBy } = item.context;
  const agent = findAgentNamedInRequest(item);
  const texts = [titledBy === undefined ? undefined : item.title, reason].filter((each) => typeof each === 'string');
  if (agent === undefined || texts.length === 0) return <></>;
  const text = texts.join('\n\n');
  return (
    <section>
      <h2>What the agent says</h2>
      <Quote who={agent}>
        <CollapsibleText text={text}>
          <Paragraphs text={text} />
        </CollapsibleText>
      </Quote>
    </section>
  );
}

function ExactActionDetails({ item: { action, digest, digests } }: { item: InboxItem }): Html {
  return (
    <details class="more">
      <summary>
        <Icon name="right" tone="arrow" /> The exact action, as recorded
      </summary>
      <div>
        <pre>
          <code>{escapeMisleadingCharacters(JSON.stringify(action, null, 2))}</code>
        </pre>
        <p class="small">
          Your decision applies only to the action with this digest: <span class="digest">{digest}</span>
        </p>
        {digests.length > 1 && (
          <p class="small">
            Digest before it was edited: <span class="digest">{digests[0]}</span>
          </p>
        )}
      </div>
    </details>
  );
}
