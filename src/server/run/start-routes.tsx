import type { Context } from 'hono';
import { listStartable } from '../../activities/run/named-start.ts';
import { MandateError } from '../../client/error.ts';
import { explainMissingServer } from '../../client/unavailable.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Pipeline } from '../../contract/run/pipeline.ts';
import { capitalizeFirstLetter, Line } from '../../contract/text.ts';
import { newRunId } from '../../lib/new-id.ts';
import { asText } from '../../values/own-value.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import type { FieldError } from '../frame/field-error.tsx';
import { explainClientError } from '../frame/error-words.ts';
import type { Viewer } from '../frame/frame.tsx';
import { MessagePage, type PageRefusal } from '../frame/message.tsx';
import { findPendingStart } from '../pending-start.ts';
import type { Page, PageEnv, ServerOptions } from '../routes.ts';
import { createUnsentFormPage } from '../sign-in/unsent-form.tsx';
import { startNamedRun, UsedRunId } from '../start-named.ts';
import { dryRunPath, showDryRunPage } from './dry-run-page.tsx';
import { runPath } from './run-text.ts';
import { fillForm, listStartFields, readStartFields } from './start-fields.ts';
import { StartPage } from './start-form.tsx';

const ALREADY_SENT = 'This form has already started a run. To start another with these inputs, press Start.';

const MAY_HAVE_STARTED = "The run may have started. Press Start again to find out, which won't start a second one.";

const INPUTS_CHANGED = "This job's inputs have changed since you opened the form. Check them, and try again.";

/** Adds the form that starts a pipeline by name, and the page that shows a dry run's plan. */
export function addStartRoutes(app: Page): void {
  app.get('/runs/:id/plan', (context) => showDryRunPage(context, context.req.param('id')));

  app.on(['GET', 'POST'], '/pipelines/:name', async (context: Context<PageEnv>) => {
    const options = context.get('options');
    const viewer = context.get('viewer');
    const startable = await listStartable(viewer.person, options);
    const entry = startable.find(({ name }) => name === context.req.param('name'));
    if (entry === undefined)
      return sendUnavailable(context, `You can't start a job with this name. Ask ${viewer.operators}.`, 404);
    const { pipeline } = entry;
    if (pipeline === undefined)
      return sendUnavailable(context, `This job is disabled until its file is fixed. Ask ${viewer.operators}.`, 503);
    if (context.req.method === 'POST') return submitForm(context, pipeline, options);
    const previewedId = Line.safeParse(context.req.query('previewed')).data;
    const previewed = previewedId === undefined ? undefined : await options.store.runs.get(previewedId);
    const inputs = previewed?.request.requester === viewer.person ? previewed.request.inputs : {};
    const fields = listStartFields(pipeline, fillForm(pipeline, inputs));
    // The cause can quote the file.
    const fault = viewer.isOperator ? entry.fault : undefined;
    return context.html(<StartPage {...{ viewer, pipeline, fields, fault }} runId={createRunId(pipeline)} />);
  });
}

async function submitForm(context: Context<PageEnv>, pipeline: Pipeline, options: ServerOptions): Promise<Response> {
  const viewer = context.get('viewer');
  const form = await context.req.parseBody();
  const fields = listStartFields(pipeline, form);
  const sentId = asText(form['run']) ?? '';
  const showAgain = (
    error: FieldError & PageRefusal,
    status: 400 | 409 | 503,
    runId = sentId,
  ): Response | Promise<Response> =>
    context.html(<StartPage {...{ viewer, pipeline, runId, fields, error }} />, status);

  const isPreview = form['preview'] !== undefined;
  if (form['version'] !== undefined && form['version'] !== digestOf(pipeline.inputs)) {
    const earlier = isPreview ? undefined : await findPendingStart(viewer.person, sentId, options);
    if (earlier?.is === 'opened' || earlier?.is === 'queued') return context.redirect(runPath(sentId), 303);
    return showAgain({ field: '', text: INPUTS_CHANGED }, 409);
  }

  const read = readStartFields(fields);
  if ('error' in read) return showAgain(read.error, 400);
  const start = { pipeline: pipeline.name, inputs: read.inputs, requester: viewer.person };
  try {
    if (isPreview) {
      // The form's ID stays free, so that the starter can go back and press Start, or preview again.
      const { runId } = await startNamedRun({ ...start, dryRun: true }, createRunId(pipeline), options);
      return context.redirect(dryRunPath(runId), 303);
    }
    await startNamedRun(start, sentId, options);
    return context.redirect(runPath(sentId), 303);
  } catch (error) {
    if (error instanceof UsedRunId)
      return showAgain(
        { field: '', text: ALREADY_SENT, link: { href: runPath(sentId), label: 'Open that run' } },
        409,
        createRunId(pipeline),
      );
    const refusal = explainMissingServer(error, '') ?? error;
    if (!(refusal instanceof MandateError)) throw error;
    // Temporal may have accepted the start before it went silent, so a second try has to keep the ID.
    if (refusal.type === 'Unavailable')
      return showAgain({ field: '', ...explainOutage(refusal, isPreview, viewer) }, 503);
    const fault = refusal.faults.find(({ path }) => fields.some(({ name }) => name === path));
    const problem =
      fault === undefined
        ? { field: '', ...explainClientError(refusal, viewer) }
        : { field: fault.path, text: ensureEndPunctuation(capitalizeFirstLetter(fault.message)) };
    return showAgain(problem, 400, isPreview ? sentId : createRunId(pipeline));
  }
}

function explainOutage(error: MandateError, isPreview: boolean, viewer: Viewer): PageRefusal {
  const refusal = explainClientError(error, viewer);
  if (error.code !== undefined) return refusal;
  return { ...refusal, text: `Mandate isn't responding. ${isPreview ? 'Try again later.' : MAY_HAVE_STARTED}` };
}

async function sendUnavailable(context: Context<PageEnv>, why: string, status: 404 | 503): Promise<Response> {
  if (context.req.method !== 'POST') return context.html(<MessagePage title="Not available" text={why} />, status);
  return context.html(await createUnsentFormPage(context, { why, link: { href: '/runs', label: 'Runs' } }), status);
}

function createRunId({ name }: Pipeline): string {
  return `${name}-${newRunId()}`;
}
