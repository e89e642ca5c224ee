import { findPatchProblem, type Patch } from '../../activities/review/read-patches.ts';
import { ALLOWED_FOR } from '../../contract/agent/agent-call.ts';
import type { ShownWarning } from '../../contract/call/shown-call.ts';
import type { UnusedApproval } from '../../contract/call/unused-approval.ts';
import { isOpen, type RequestState } from '../../policy/approval/request-state.ts';
import { readJudgedCall } from '../../policy/approval/agent-call-request.ts';
import { findEdits, type CallRequest } from '../../policy/call/call-request.ts';
import { toRuleInput } from '../../policy/dispatch/ruling.ts';
import type { RunName } from '../../policy/display-names.ts';
import { offersChanges } from '../../policy/review/requested-changes.ts';
import type { CallAttempt } from '../../store/dispatch/calls.ts';
import type { FieldError } from '../frame/field-error.tsx';
import { Fold } from '../frame/fold.tsx';
import { RequestedCall, WhyItAsks } from './agent-call.tsx';
import { Byline } from './byline.tsx';
import { CallContext } from './call-context.tsx';
import { ClosedRequest } from './closed-request.tsx';
import { Deadline } from './deadline.tsx';
import { AllowAskingAgainForm, DecideForm } from './decide-form.tsx';
import { cannotDecideReasonText, mayDecide } from './decision-state.ts';
import { EarlierCallsSection, type EarlierCalls } from './earlier-calls.tsx';
import { readFormEdits, type Form } from './form-edits.ts';
import { RequestFacts } from './facts.tsx';
import { RequestFiles, type RequestFile } from './files.tsx';
import { DecisionHistory } from './history.tsx';
import type { Clock } from '../frame/clock.ts';
import { BackLink, Frame, type Viewer } from '../frame/frame.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { OtherCalls, type RequestSession } from './other-calls.tsx';
import { ChangesSheet, RejectSheet } from './reject-sheets.tsx';
import {
  AdjustedValues,
  AgentExplanation,
  EditedValues,
  RequestedAction,
  TechnicalDetails,
} from './request-sections.tsx';
import { findAgentNamedInRequest, findAuthor, requestPath, summarizeRequest } from './request-summary.ts';
import { RequestHeading, RequestTitle } from './request-title.tsx';
import type { RequestRules } from './rule-line.ts';
import { listArgumentRows } from '../../judge/display/shown-values.ts';
import type { RequestPlace, ShownItem } from './requests.tsx';
import { EvidenceSections, PatchSections } from './review.tsx';
import { EarlierWorkSection, type EarlierWork } from '../record/track-record.tsx';
import { markSeenDuplicates } from './seen-duplicates.ts';
import { SentBackSection } from './sent-back.tsx';
import type { EditSetting } from './value-editors.ts';
import { Warnings } from './warnings.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';

export interface RequestProps {
  readonly viewer: Viewer;
  readonly item: ShownItem;
  readonly state: RequestState;
  readonly rules: RequestRules;
  readonly warnings: readonly ShownWarning[];
  /** Why its call needs approval. */
  readonly why: string | undefined;
  readonly setting: EditSetting;
  readonly earlierCalls?: EarlierCalls | undefined;
  /** The earlier version of its call, to which changes were requested. */
  readonly sentBack?: CallRequest | undefined;
  /** The record of its agent. */
  readonly earlier?: EarlierWork | undefined;
  readonly run?: RunName | undefined;
  /** The session of its call. */
  readonly session?: RequestSession | undefined;
  readonly files: readonly RequestFile[];
  readonly patches?: readonly Patch[];
  readonly attempts: readonly CallAttempt[];
  readonly place: RequestPlace;
  /** The pause that delays the action after its approval. */
  readonly paused?: string | undefined;
  readonly unused?: UnusedApproval | undefined;
  /** The action that has taken over from an interrupted one. */
  readonly continuation?: RequestState | undefined;
  /** Whether the viewer can allow the rejected action to be proposed again. */
  readonly mayAskAgain: boolean;
  readonly notice?: Html | undefined;
  /** The form that the viewer sent before an error. */
  readonly entered?: Form | undefined;
  readonly error?: FieldError | undefined;
}

/** Shows one request, with warnings first and the decision always in reach. */
export function RequestPage(props: RequestProps): Html {
  const { viewer, item, state, earlier, run, session, files, place, paused, mayAskAgain, notice, entered } = props;
  const {
    patches = [],
    rules,
    setting,
    earlierCalls,
    sentBack,
    attempts,
    warnings,
    why = '',
    unused,
    continuation,
    error,
  } = props;
  const summary = summarizeRequest(item);
  const { clock } = viewer;
  const isMine = mayDecide(item, viewer);
  const agent = findAgentNamedInRequest(item);
  const call = readJudgedCall(item);
  const previewPath = `${requestPath(item.requestId)}/preview`;
  const payload = item.isRuled ? toRuleInput(item.action, item.converted) : item.action.payload;
  const edits = isMine ? { ...readFormEdits(entered ?? {}, setting), payload, previewPath, error } : undefined;
  // How long an approval lasts is stored as an edit, but changes no argument.
  const isArgumentEdited = Object.keys((state.draft && findEdits(state.draft)) ?? {}).some(
    (name) => name !== ALLOWED_FOR,
  );
  const editor =
    call?.isFromHook === true || (call?.isForSession === true && !isArgumentEdited) ? undefined : findEditor(item);
  const takesComments = isMine && item.review?.mayRequestChanges === true;
  const isHeld = paused !== undefined && ['pending', 'approved'].includes(state.draft?.status ?? '');
  const author = findAuthor(state);
  const { requestId } = item;
  const isSessionFolded = earlierCalls !== undefined && earlierCalls.calls.length > 0;
  const values = { input: call?.input ?? {}, context: item.facts?.context ?? {} };
  const rows = listArgumentRows(values, rules.show, { zone: setting.zone, editable: item.editable });
  return (
    <Frame
      title={summary.sentence}
      place="Inbox"
      viewer={viewer}
      top={<RequestNavigation place={place} total={viewer.counts.requests} back={viewer.searchPath} />}
      notice={notice}
    >
      <article
        class="request"
        data-address={requestPath(item.requestId)}
        data-version={`${item.digest} ${isMine} ${markSeenDuplicates(warnings)}`}
        data-deadline={item.deadline}
        data-comments={takesComments ? item.requestId : undefined}
      >
        <header class="request-head">
          <h1>
            <RequestHeading item={item} />
          </h1>
          <p class="byline">
            {isOpen(item) && item.priority === 'P0' && <span class="badge badge-final">Critical</span>}{' '}
            {isOpen(item) && summary.undo?.possible === 'no' && <span class="badge badge-final">Cannot be undone</span>}{' '}
            <Byline item={item} author={author} run={run} clock={clock} />{' '}
            {summary.effect !== undefined && <>{escapeMisleadingCharacters(summary.effect)}.</>}
          </p>
          <Warnings item={item} warnings={warnings} />
          {item.mayRequestChanges === false && warnings.length === 0 && (
            <p class="warnings">The agent has made this call more than once. Check below whether a copy has run.</p>
          )}
          <div data-live="pause" hidden={!isHeld}>
            {isHeld && (
              <p class="warnings">This won't run until an operator resumes {escapeMisleadingCharacters(paused)}.</p>
            )}
          </div>
          {item.undelivered !== undefined && (
            <Fold label="Not every approver could be notified">{escapeMisleadingCharacters(item.undelivered)}</Fold>
          )}
          {isOpen(item) || <ClosedRequest {...{ item, state, viewer, unused, continuation }} />}
        </header>
        <div class="request-body">
          {item.review !== undefined && <EvidenceSections review={item.review} title={summary.sentence} />}
          <PatchSections patches={patches} requestId={item.requestId} />
          {sentBack !== undefined && <SentBackSection {...{ sentBack, state, setting }} />}
          {call === undefined ? (
            <RequestedAction item={item} author={author} editor={editor} edits={edits} />
          ) : (
            <RequestedCall
              {...{ call, rows, edits, editor, clock }}
              isTitled={item.call?.namedBy === 'title'}
              isAction={item.isRuled === true}
              endedAt={session?.endedAt}
            />
          )}
          <AdjustedValues item={item} />
          {editor !== undefined && <EditedValues {...{ item, state, editor, setting }} />}
          {call !== undefined && <WhyItAsks call={call} why={why} rules={rules} />}
          {item.facts !== undefined && (
            <CallContext facts={item.facts} input={values.input} show={rules.show} clock={clock} />
          )}
          {call !== undefined && earlierCalls !== undefined && (
            <EarlierCallsSection earlier={earlierCalls} tool={call.tool} rules={rules} clock={clock} />
          )}
          <RequestFiles
            files={files.filter(({ digest }) => !patches.some((patch) => patch.digest === digest))}
            requestId={item.requestId}
          />
          {(call === undefined || item.isRuled) && <AgentExplanation item={item} />}
        </div>
        <div class="request-more">
          {session !== undefined && !isSessionFolded && (
            <OtherCalls {...{ session, requestId, clock }} isFolded={false} />
          )}
          {agent !== undefined && earlier !== undefined && (
            <EarlierWorkSection agent={agent} earlier={earlier} clock={clock} />
          )}
          <DecisionHistory {...{ item, state, viewer, setting, attempts }} />
          <div>
            {session !== undefined && isSessionFolded && <OtherCalls {...{ session, requestId, clock }} isFolded />}
            <TechnicalDetails item={item} advice={state.draft?.call?.warning} />
          </div>
        </div>
        <div class="request-side">
          <RequestFacts item={item} state={state} summary={summary} viewer={viewer} />
          {isMine ? (
            <DecideForm
              item={item}
              setting={setting}
              summary={summary}
              viewer={viewer}
              entered={entered}
              error={error}
              warnings={warnings}
              paused={paused}
              isUnreadable={findPatchProblem(patches) !== undefined}
              hasSessionEnded={session?.endedAt !== undefined}
            />
          ) : (
            <CannotDecideNotice item={item} state={state} viewer={viewer} next={place.upNext[0]} />
          )}
          {mayAskAgain && <AllowAskingAgainForm item={item} viewer={viewer} />}
          <UpNext items={place.upNext} clock={clock} />
        </div>
      </article>
      {isMine && <RejectSheet item={item} viewer={viewer} entered={entered} />}
      {isMine && offersChanges(item) && <ChangesSheet item={item} viewer={viewer} entered={entered} />}
    </Frame>
  );
}

function RequestNavigation({
  place: { position, previous, next },
  total,
  back = '/inbox',
}: {
  place: RequestPlace;
  total: number;
  back: string | undefined;
}): Html {
  return (
    <>
      <BackLink href={back}>Inbox</BackLink>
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
}: Pick<RequestProps, 'item' | 'state' | 'viewer'> & { next: ShownItem | undefined }): Html {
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

function UpNext({ items, clock }: { items: readonly ShownItem[]; clock: Clock }): Html {
  if (items.length === 0) return <></>;
  return (
    <aside class="up-next small">
      <h2>Up next</h2>
      <ul>
        {items.map((item) => (
          <li>
            <a href={requestPath(item.requestId)}>
              <RequestTitle item={item} /> <Deadline {...item} clock={clock} />
            </a>
          </li>
        ))}
      </ul>
    </aside>
  );
}

/** Returns the approver who has changed the action. */
function findEditor({ digest, digests, votes }: ShownItem): string | undefined {
  return digest === digests[0] ? undefined : (votes.find(({ verdict }) => verdict === 'approve')?.by ?? 'an approver');
}
