import type { Context } from 'hono';
import { findPatchProblem, readPatches } from '../../activities/review/read-patches.ts';
import { sendDecisionAsTokenOwner, parseDecisionForm, isResentAcceptedForm } from './decision-form.ts';
import { readFormEdits, type Form } from './form-edits.ts';
import { Notice, runOrderWithNotice } from '../frame/message.tsx';
import { ordersOf } from '../orders.ts';
import { findApprovalRequest, findPlaceInInbox, type FoundRequest } from './requests.tsx';
import type { PageEnv, Page, ServerOptions } from '../routes.ts';
import { requestPath, summarizeRequest } from './request-summary.ts';
import { addRequestFileRoutes } from './request-file-routes.tsx';
import { grantStandingApprovalForRun } from './allow-for-run.tsx';
import { readEditSetting, showConfirmation, showRequest, showRequestNotFound } from './show-request.tsx';

/** Adds the pages of single requests, where people decide them. */
export function addRequestRoutes(app: Page, options: ServerOptions): void {
  app.get('/requests/:id', (context) => showRequest(context, options, context.req.param('id')));
  addRequestFileRoutes(app, options);

  app.get('/requests/:id/confirm', async (context) => {
    const found = await findApprovalRequest(options.store, context.req.param('id'), context.get('viewer').clock);
    if (found === undefined) return showRequestNotFound(context);
    return showConfirmation(context, options, found, { digest: context.req.query('digest') });
  });
  app.get('/requests/:id/preview', (context) => context.redirect(requestPath(context.req.param('id')), 303));

  app.post('/requests/:id/preview', (context) => handleForm(context, options, context.req.param('id'), preview));
  app.post('/requests/:id/confirm', (context) => handleForm(context, options, context.req.param('id'), confirm));
  app.post('/requests/:id', (context) => handleForm(context, options, context.req.param('id'), decide));

  app.post('/requests/:id/ask-again', async (context) => {
    const id = context.req.param('id');
    const orders = ordersOf(context.get('session'), options);
    return showRequest(context, options, id, await runOrderWithNotice(() => orders.askAgain({ requestId: id })));
  });

  app.post('/requests/:id/take-back', async (context) => {
    const id = context.req.param('id');
    const orders = ordersOf(context.get('session'), options);
    return showRequest(context, options, id, await runOrderWithNotice(() => orders.takeBack({ requestId: id })));
  });
}

/** A form that was sent about a request. */
interface Submission {
  readonly context: Context<PageEnv>;
  readonly options: ServerOptions;
  readonly id: string;
  readonly found: FoundRequest;
  readonly form: Form;
}

async function handleForm(
  context: Context<PageEnv>,
  options: ServerOptions,
  id: string,
  handle: (submission: Submission) => Promise<Response>,
): Promise<Response> {
  const found = await findApprovalRequest(options.store, id, context.get('viewer').clock);
  if (found === undefined) return showRequestNotFound(context);
  return handle({ context, options, id, found, form: await context.req.parseBody() });
}

/** Says what the typed values mean: to the script while the approver types, and otherwise on the whole page. */
async function preview(submission: Submission): Promise<Response> {
  const { context, options, id, form } = submission;
  if (context.req.header('Accept') !== 'application/json') return showRequest(context, options, id, { entered: form });
  const { notes } = await readEdits(submission);
  return context.json([...notes]);
}

/** Shows the second step, which repeats the edits and the comment. */
async function confirm(submission: Submission): Promise<Response> {
  const { context, options, found, form } = submission;
  const decision = parseDecisionForm(form, await readEdits(submission));
  if (typeof decision === 'string') return showProblem(submission, decision, 400);
  return showConfirmation(context, options, found, decision, { form });
}

async function decide(submission: Submission): Promise<Response> {
  const { context, options, id, found, form } = submission;
  const decision = parseDecisionForm(form, await readEdits(submission));
  if (typeof decision === 'string') return showProblem(submission, decision, 400);
  if (isResentAcceptedForm(form, decision, found.state)) return redirectAfterDecision(submission, undefined);

  if (decision.verdict === 'approve') {
    const patches = await readPatches(found.item.action, options.artifacts);
    if (findPatchProblem(patches) !== undefined)
      return showProblem(submission, 'The diff cannot be shown. Nothing was decided.', 409);
    const word = findMissingConfirmation(submission);
    if (word !== undefined) {
      const notice = <Notice isBad>{`To approve, type ${word}. Nothing was decided.`}</Notice>;
      return showConfirmation(context, options, found, decision, { form, notice });
    }
  }

  const { answer, problem } = await sendDecisionAsTokenOwner(
    context.get('session').token,
    id,
    decision,
    options.mandate,
  );
  if (answer?.outcome !== 'accepted') {
    const notice = <Notice isBad={answer?.outcome !== 'Recorded'}>{problem ?? ''}</Notice>;
    return showRequest(context, options, id, { notice, status: answer === undefined ? 400 : 409, entered: form });
  }

  // A form that is sent twice grants one standing approval.
  const wantsMore = answer.status === 'approved' && answer.duplicate !== true && form['again'] === 'on';
  const more = wantsMore ? await grantStandingApprovalForRun(context, found, options) : undefined;
  if (typeof more === 'object') return showRequest(context, options, id, { notice: more.refused });
  return redirectAfterDecision(submission, more);
}

async function readEdits({ context, options, found, form }: Submission): Promise<ReturnType<typeof readFormEdits>> {
  return readFormEdits(form, await readEditSetting(context, found, form, options));
}

/** Returns the text that must be typed to approve an irreversible action, unless the form contains it. */
function findMissingConfirmation({ found, form: { confirmation: typed } }: Submission): string | undefined {
  const { undo, confirmation } = summarizeRequest(found.item);
  if (undo?.possible !== 'no') return undefined;
  return typeof typed === 'string' && typed.trim() === confirmation.trim() ? undefined : confirmation;
}

function showProblem({ context, options, id, form }: Submission, text: string, status: 400 | 409): Promise<Response> {
  return showRequest(context, options, id, { notice: <Notice isBad>{text}</Notice>, status, entered: form });
}

/** Leads to the next request in the inbox, or to the inbox if there is none. */
async function redirectAfterDecision(
  { context, options, found: { item } }: Submission,
  standingApprovalId: string | undefined,
): Promise<Response> {
  const { upNext } = await findPlaceInInbox(options.store, context.get('viewer'), item);
  const query = new URLSearchParams({
    decided: item.requestId,
    ...(standingApprovalId !== undefined && { mandate: standingApprovalId }),
  });
  const [next] = upNext;
  return context.redirect(`${next === undefined ? '/inbox' : requestPath(next.requestId)}?${query.toString()}`, 303);
}
