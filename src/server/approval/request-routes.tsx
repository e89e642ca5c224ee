import type { Context } from 'hono';
import { newId } from '../../lib/new-id.ts';
import { viewCodingAgentSession } from '../../agent-runtime/view-agent-session.ts';
import { findPatchProblem, readPatches } from '../../activities/review/read-patches.ts';
import { readReview } from '../../activities/review/read-review.ts';
import { MandateError } from '../../client/error.ts';
import type { IncomingDecision } from '../../contract/approval/decision.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import { describeEdit } from '../../activities/approval/edited-title.ts';
import { readCurrentContext, readShownFacts } from '../../activities/approval/shown-facts.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { standingApprovalAction, type StandingApproval } from '../../contract/standing-approval.ts';
import { listRejecters } from '../../policy/approval/earlier-rejection.ts';
import { readCodingAgentCall } from '../../policy/approval/agent-call-request.ts';
import { isOpen } from '../../policy/approval/request-state.ts';
import { REPEAT_LIMITS, findRepeatScope } from '../../policy/standing-approval/repeat-scope.ts';
import { parseDiff } from '../../policy/review/diff.ts';
import type { TypingPlace } from '../../values/typed-date.ts';
import { requestRunApproval } from '../ask-as.ts';
import { describePauseDelayingAction } from './action-pause.ts';
import { ConfirmIrreversibleActionPage } from './confirm.tsx';
import { DiffFilePage } from './diff.tsx';
import { mayDecide } from './decision-state.ts';
import { sendDecisionAsTokenOwner, parseDecisionForm, isResentAcceptedForm } from './decision-form.ts';
import type { EditSetting } from './edit-fields.ts';
import { readFormEdits, type Form } from './form-edits.ts';
import { Clock } from '../frame/clock.ts';
import type { Html } from '../frame/icon.tsx';
import { MessagePage, Notice, runOrderWithNotice } from '../frame/message.tsx';
import { ordersOf } from '../orders.ts';
import { readEarlierCalls } from './earlier-calls.tsx';
import { readRequestRules } from './rule-line.ts';
import { FilePage, listRequestFiles } from './files.tsx';
import { RequestPage } from './request.tsx';
import { createDecisionNotice } from './just-decided.tsx';
import { findApprovalRequest, findPlaceInInbox, extractInboxRows, type FoundRequest } from './requests.tsx';
import type { PageEnv, Page, ServerOptions } from '../routes.ts';
import { findAgentNamedInRequest, doesMandateExecuteAction, requestPath, summarizeRequest } from './request-summary.ts';
import type { EarlierWork } from '../record/track-record.tsx';

// Enough entries for the few calls that a request lists, of which each can have two.
const RECENT_CALLS = 14;

/** Adds the pages of single requests, where people decide them. */
export function addRequestRoutes(app: Page, options: ServerOptions): void {
  const { store, mandate, artifacts } = options;
  app.get('/requests/:id', (context) => showRequest(context, context.req.param('id')));

  app.get('/requests/:id/files/:digest', async (context) => {
    const { id, digest } = context.req.param();
    const found = await findApprovalRequest(store, id);
    const file = found && (await listRequestFiles(found.item.action, artifacts)).find((each) => each.digest === digest);
    const bytes = file && (await artifacts?.read(digest));
    if (file === undefined || bytes === undefined) {
      return context.html(
        <MessagePage
          title="Not found"
          text={`This file is not on the server of this page. Print the file on the machine of the agents, with: mandate artifact ${file?.digest ?? 'DIGEST'}`}
        />,
        404,
      );
    }
    return context.html(<FilePage viewer={context.get('viewer')} requestId={id} file={file} bytes={bytes} />);
  });

  app.get('/requests/:id/diff/:digest/:index{[0-9]+}', async (context) => {
    const { id, digest, index } = context.req.param();
    const found = await findApprovalRequest(store, id);
    const patch = found && (await readPatches(found.item.action, artifacts)).find((each) => each.digest === digest);
    const file = parseDiff(patch?.text ?? '')[Number(index)];
    if (found === undefined || file === undefined) {
      return context.html(<MessagePage title="Not found" text={patch?.problem ?? 'The diff has no such file.'} />, 404);
    }
    const from = Math.max(Number.parseInt(context.req.query('from') ?? '', 10) || 0, 0);
    const viewer = context.get('viewer');
    const takesComments =
      mayDecide(found.item, viewer) && (await readReview(found.item, store))?.mayRequestChanges === true;
    return context.html(<DiffFilePage {...{ viewer, file, from, takesComments }} requestId={id} />);
  });

  app.get('/requests/:id/confirm', async (context) => {
    const found = await findApprovalRequest(store, context.req.param('id'));
    if (found === undefined) return showRequestNotFound(context);
    return showConfirmation(context, found, { digest: context.req.query('digest') }, {});
  });

  // Says what the typed values mean: to the script while the approver types, and otherwise on the whole page.
  app.post('/requests/:id/preview', async (context) => {
    const id = context.req.param('id');
    const found = await findApprovalRequest(store, id);
    if (found === undefined) return showRequestNotFound(context);
    const form = await context.req.parseBody();
    if (context.req.header('Accept') !== 'application/json') return showRequest(context, id, undefined, 200, form);
    const { notes } = readFormEdits(form, await readEditSetting(context, found, form));
    return context.json([...notes]);
  });
  app.get('/requests/:id/preview', (context) => context.redirect(requestPath(context.req.param('id')), 303));

  // The second step repeats the edits and the comment.
  app.post('/requests/:id/confirm', async (context) => {
    const id = context.req.param('id');
    const found = await findApprovalRequest(store, id);
    if (found === undefined) return showRequestNotFound(context);
    const form = await context.req.parseBody();
    const decision = parseDecisionForm(form, readFormEdits(form, await readEditSetting(context, found, form)));
    if (typeof decision === 'string') return showRequest(context, id, <Notice isBad>{decision}</Notice>, 400, form);
    return showConfirmation(context, found, decision, form);
  });

  app.post('/requests/:id', async (context) => {
    const id = context.req.param('id');
    const found = await findApprovalRequest(store, id);
    if (found === undefined) return showRequestNotFound(context);
    const form = await context.req.parseBody();
    const { confirmation } = form;
    const summary = summarizeRequest(found.item);
    const decision = parseDecisionForm(form, readFormEdits(form, await readEditSetting(context, found, form)));
    if (typeof decision === 'string') return showRequest(context, id, <Notice isBad>{decision}</Notice>, 400, form);
    if (isResentAcceptedForm(form, decision, found.state)) {
      return context.redirect(await findPathAfterDecision(context, found.item, undefined), 303);
    }
    const patches = decision.verdict === 'approve' ? await readPatches(found.item.action, artifacts) : [];
    if (findPatchProblem(patches) !== undefined) {
      return showRequest(context, id, <Notice isBad>The diff cannot be shown. Nothing was decided.</Notice>, 409, form);
    }
    if (
      decision.verdict === 'approve' &&
      summary.undo?.possible === 'no' &&
      (typeof confirmation !== 'string' || confirmation.trim() !== summary.confirmation.trim())
    ) {
      const notice = <Notice isBad>{`To approve, type ${summary.confirmation}. Nothing was decided.`}</Notice>;
      return showConfirmation(context, found, decision, form, notice);
    }
    const { answer, problem } = await sendDecisionAsTokenOwner(context.get('session').token, id, decision, mandate);
    if (answer?.outcome !== 'accepted') {
      const notice = <Notice isBad={answer?.outcome !== 'Recorded'}>{problem ?? ''}</Notice>;
      return showRequest(context, id, notice, answer === undefined ? 400 : 409, form);
    }
    // A form that is sent twice grants one standing approval.
    const wantsMore = answer.status === 'approved' && answer.duplicate !== true && form['again'] === 'on';
    const more = wantsMore ? await grantStandingApprovalForRun(context, found) : undefined;
    if (typeof more === 'object') return showRequest(context, id, more.refused);
    return context.redirect(await findPathAfterDecision(context, found.item, more), 303);
  });

  app.post('/requests/:id/ask-again', async (context) => {
    const id = context.req.param('id');
    const orders = ordersOf(context.get('session'), options);
    const { notice, status } = await runOrderWithNotice(() => orders.askAgain({ requestId: id }));
    return showRequest(context, id, notice, status);
  });

  app.post('/requests/:id/take-back', async (context) => {
    const id = context.req.param('id');
    const orders = ordersOf(context.get('session'), options);
    const { notice, status } = await runOrderWithNotice(() => orders.takeBack({ requestId: id }));
    return showRequest(context, id, notice, status);
  });

  async function readEditSetting(
    context: Context<PageEnv>,
    { item, state }: FoundRequest,
    form: Form,
  ): Promise<EditSetting> {
    const shown = { ...item, ...omitUndefined({ facts: await readShownFacts(state, store) }) };
    const { show } = await readRequestRules(shown, state, store);
    return { item: shown, show, ...findTypingPlace(context, form) };
  }

  /** Shows the second step to people who may decide and have seen the current action. Others see the request. */
  async function showConfirmation(
    context: Context<PageEnv>,
    found: FoundRequest,
    { digest, edits, reason }: ShownAction,
    form: Form,
    notice?: Html,
  ): Promise<Response> {
    const { item, state } = found;
    if (!mayDecide(item, context.get('viewer'))) return showRequest(context, item.requestId, undefined, 409);
    if (digest !== item.digest) {
      const text =
        'The action may have changed since you saw it. Nothing was decided. Check the current version below and decide again.';
      return showRequest(context, item.requestId, <Notice isBad>{text}</Notice>, 409);
    }
    // The approver confirms the call as she has changed it: "Refund 60.00 EUR (edited)?"
    const edited = { ...item.action, payload: { ...item.action.payload, ...edits } };
    const isEditedCall = edits !== undefined && item.kind === TOOL_CALL;
    const subject = isEditedCall && state.question ? describeEdit(state.question, state.draft, edited) : undefined;
    const setting = await readEditSetting(context, found, form);
    const page = (
      <ConfirmIrreversibleActionPage
        item={item}
        summary={{ ...summarizeRequest(item), ...(subject && { sentence: subject.title }) }}
        viewer={context.get('viewer')}
        edits={edits}
        typed={readFormEdits(form, setting).typed}
        setting={setting}
        comment={reason}
        paused={describePauseDelayingAction(item, await store.pauses.list())}
        notice={notice}
      />
    );
    return context.html(page, notice === undefined ? 200 : 400);
  }

  async function showRequest(
    context: Context<PageEnv>,
    id: string,
    notice?: Html,
    status: 200 | 400 | 409 = 200,
    entered?: Readonly<Record<string, unknown>>,
  ): Promise<Response> {
    const found = await findApprovalRequest(store, id);
    if (found === undefined) return showRequestNotFound(context);
    const viewer = context.get('viewer');
    const { state, item } = found;
    const sessionId = readCodingAgentCall(item)?.session;
    const [place, earlier, runs, rejected, files, pauses, decided, session, review, patches] = await Promise.all([
      findPlaceInInbox(store, viewer.person, item),
      findEarlierWorkOfAgent(item),
      store.runs.readNames(item.runId === undefined ? [] : [item.runId]),
      item.status === 'rejected' && item.runId !== undefined
        ? store.rejections.findRejections(item.runId, item.digests)
        : [],
      listRequestFiles(item.action, artifacts),
      store.pauses.list(),
      createDecisionNotice(context, store),
      sessionId === undefined ? undefined : viewCodingAgentSession(sessionId, store, RECENT_CALLS),
      readReview(item, store),
      readPatches(item.action, artifacts),
    ]);
    const [facts, current, earlierCalls] = await Promise.all([
      readShownFacts(state, store),
      readCurrentContext(item, state, store),
      sessionId === undefined ? undefined : readEarlierCalls(item, store),
    ]);
    const shown = { ...item, context: current, ...omitUndefined({ review, facts }) };
    const rules = await readRequestRules(shown, state, store, options.approvalRules ?? {});
    // An open page asks again after each change in the ledger, and keeps its diffs.
    const isUpdate = context.req.header('X-Live-Update') !== undefined;
    return context.html(
      <RequestPage
        unused={await store.unusedApprovals.find(state, viewer.clock.nowMs)}
        viewer={viewer}
        item={shown}
        rules={rules}
        setting={{ item: shown, show: rules.show, ...findTypingPlace(context, entered ?? {}) }}
        earlierCalls={earlierCalls}
        state={state}
        earlier={earlier}
        run={runs.get(item.runId ?? '')}
        session={session ?? undefined}
        files={files}
        patches={isUpdate ? patches.map((patch) => ({ ...patch, text: '' })) : patches}
        place={place}
        paused={describePauseDelayingAction(item, pauses)}
        mayAskAgain={
          !viewer.isAuditor && rejected.some(({ request }) => listRejecters(request).includes(viewer.person))
        }
        notice={notice ?? decided}
        entered={entered}
      />,
      status,
    );
  }

  /** Loads the record of the agent that proposed the action. */
  async function findEarlierWorkOfAgent(item: InboxItem): Promise<EarlierWork | undefined> {
    const agent = findAgentNamedInRequest(item);
    // A call shows the other calls of its session instead.
    if (agent === undefined || !doesMandateExecuteAction(item) || item.kind === TOOL_CALL) return undefined;
    const [record, states] = await Promise.all([
      store.trust.readTrackRecord(agent),
      store.requests.listStates({ agent, limit: 100 }),
    ]);
    const draftStatuses = new Map(states.map(({ requestId, draft }) => [requestId, draft?.status]));
    const alike = extractInboxRows(states)
      .filter((row) => row.kind === item.kind && row.requestId !== item.requestId && !isOpen(row))
      .map((row) => ({ ...row, draftStatus: draftStatuses.get(row.requestId) }));
    return { record, alike };
  }

  /**
   * Requests a standing approval for the rest of the run, and approves it as the person who has just approved the action.
   * Returns its id, or the reason why it was not granted.
   */
  async function grantStandingApprovalForRun(
    context: Context<PageEnv>,
    { item, state }: FoundRequest,
  ): Promise<string | { readonly refused: Html }> {
    const scope = findRepeatScope(item);
    const { person } = context.get('viewer');
    const { approvers = [], terms } = state.question?.approval ?? {};
    // Includes the groups for which the person decides.
    const approver = approvers.find(({ id }) => id === person);
    if (scope === undefined || terms === undefined || approver === undefined) {
      return { refused: createApprovedOnlyOnceNotice('actions of this kind need an approval each time') };
    }
    const id = newId();
    const wanted: StandingApproval = {
      id,
      scope,
      maxUses: REPEAT_LIMITS.uses,
      expiresAt: new Date(Date.now() + REPEAT_LIMITS.hours * 3_600_000).toISOString(),
      reason: `allow the action of request ${item.requestId} again for the rest of the run`,
    };
    try {
      const { rule, timeoutSeconds, escalation } = terms;
      // A person who was asked as a member of a group grants it as one, so that it ends when they leave.
      const askedAs = state.question?.askedAs?.flat() ?? [];
      const groups = askedAs.filter((each) => 'group' in each && approver.groups.includes(each.group));
      const isNamed = groups.length === 0 || askedAs.some((each) => 'id' in each && each.id === person);
      const approval = { approvers: isNamed ? [approver] : groups, rule, timeoutSeconds, escalation };
      const asked = await requestRunApproval(
        { mandate: wanted, requester: item.requester, approval },
        { mandate, store },
      );
      const { error } = await asked.fetchOutcome();
      if (error !== undefined) return { refused: createApprovedOnlyOnceNotice(error) };
    } catch (error) {
      if (!(error instanceof MandateError)) throw error;
      return { refused: createApprovedOnlyOnceNotice(error.message) };
    }
    const decision = {
      verdict: 'approve',
      digest: digestOf(standingApprovalAction(wanted)),
      reason: wanted.reason,
    } as const;
    const { answer, problem = '' } = await sendDecisionAsTokenOwner(
      context.get('session').token,
      id,
      decision,
      mandate,
    );
    if (answer?.outcome === 'accepted' && answer.status === 'approved') return id;
    return {
      refused: createApprovedOnlyOnceNotice(
        answer?.outcome === 'accepted'
          ? 'other approvers must also allow the repetition, and have been asked'
          : problem,
      ),
    };
  }

  /** Returns the path of the next request in the inbox, or of the inbox if there is none. */
  async function findPathAfterDecision(
    context: Context<PageEnv>,
    item: InboxItem,
    standingApprovalId: string | undefined,
  ): Promise<string> {
    const { upNext } = await findPlaceInInbox(store, context.get('viewer').person, item);
    const query = new URLSearchParams({
      decided: item.requestId,
      ...(standingApprovalId !== undefined && { mandate: standingApprovalId }),
    });
    const [next] = upNext;
    return `${next === undefined ? '/inbox' : requestPath(next.requestId)}?${query.toString()}`;
  }
}

/** The digest that the viewer saw, with their edits and comment. */
interface ShownAction extends Pick<Partial<IncomingDecision>, 'edits' | 'reason'> {
  readonly digest: string | undefined;
}

/** A form is read in the time zone in which it was shown. */
function findTypingPlace(context: Context<PageEnv>, { zone: shown }: Form): TypingPlace {
  const { clock } = context.get('viewer');
  const { zone } = typeof shown === 'string' ? new Clock(clock.nowMs, shown) : clock;
  return { zone: zone ?? new Intl.DateTimeFormat().resolvedOptions().timeZone, nowMs: clock.nowMs };
}

function createApprovedOnlyOnceNotice(why: string): Html {
  return (
    <Notice isBad>{`The action is approved once, but not for the rest of the run: ${why.replace(/\.$/, '')}.`}</Notice>
  );
}

function showRequestNotFound(context: Context): Response | Promise<Response> {
  return context.html(
    <MessagePage title="Not found" text="Request not found. Check the address, or search the inbox." />,
    404,
  );
}
