import type { Context } from 'hono';
import { listStartable } from '../../activities/run/named-start.ts';
import { MandateError } from '../../client/error.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import type { InputSpec } from '../../contract/run/pipeline.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import { newRunId } from '../../lib/new-id.ts';
import { parseTypedNumber, type Typed } from '../../values/typed-number.ts';
import { parseJson } from '../approval/value-editors.ts';
import { INVALID_FIELD, InvalidFieldNote, type FieldError } from '../frame/field-error.tsx';
import { BackLink, Frame } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { MessagePage, Notice } from '../frame/message.tsx';
import type { Page, PageEnv, ServerOptions } from '../routes.ts';
import { startNamedRun } from '../start-named.ts';
import { runPath } from './run-text.ts';

/** Adds the form that starts a pipeline. It carries the run's ID, so sending it twice starts one run. */
export function addStartRoutes(app: Page, options: ServerOptions): void {
  app.on(['GET', 'POST'], '/pipelines/:name', async (context: Context<PageEnv>) => {
    const viewer = context.get('viewer');
    const startable = await listStartable(viewer.person, options);
    const { pipeline } = startable.find(({ name }) => name === context.req.param('name')) ?? {};
    if (pipeline === undefined) {
      const text = `You can't start this pipeline. Ask ${viewer.operators}.`;
      return context.html(<MessagePage title="Not available" text={text} />, 404);
    }
    const isSent = context.req.method === 'POST';
    const sent = Object.entries(isSent ? await context.req.parseBody() : {});
    const form = Object.fromEntries(sent.filter((field): field is [string, string] => typeof field[1] === 'string'));
    const runId = /^[\w.-]{1,100}$/.exec(form['run'] ?? '')?.[0] ?? `${pipeline.name}-${newRunId()}`;
    const specs = Object.entries(pipeline.inputs);
    const inputs: JsonObject = {};
    let error: FieldError | undefined;
    for (const [name, spec] of isSent ? specs : []) {
      const text = form[`inputs.${name}`] ?? '';
      // The default may be a template, which only the run can fill in.
      if (spec.default !== undefined && text === formatValue(spec.default)) continue;
      const typed = parseValue(spec, text);
      if ('problem' in typed) error ??= { field: `inputs.${name}`, text: typed.problem };
      else inputs[name] = typed.value;
    }
    if (isSent && error === undefined) {
      try {
        await startNamedRun({ pipeline: pipeline.name, inputs, requester: viewer.person }, runId, options);
        return context.redirect(runPath(runId), 303);
      } catch (thrown) {
        if (!(thrown instanceof MandateError)) throw thrown;
        const fault = thrown.faults.find(({ path }) => path.startsWith('inputs.'));
        error = { field: fault?.path ?? '', text: capitalizeFirstLetter(fault?.message ?? thrown.message) };
      }
    }
    const title = `Start ${pipeline.name}`;
    const notice = error?.field === '' ? <Notice isBad>{error.text}</Notice> : undefined;
    return context.html(
      <Frame {...{ title, viewer, notice }} place="Runs" top={<BackLink href="/runs">Runs</BackLink>}>
        <header class="head">
          <h1>{title}</h1>
          <p class="byline">{pipeline.description}</p>
        </header>
        <form class="card start-form" method="post">
          <input type="hidden" name="form" value={viewer.formToken} />
          <input type="hidden" name="run" value={runId} />
          {specs.map(([name, spec]) => (
            <Field {...{ name, spec, error }} text={form[`inputs.${name}`] ?? formatValue(spec.default ?? '')} />
          ))}
          <p>
            <button class="button button-primary">Start</button>
          </p>
        </form>
      </Frame>,
      error === undefined ? 200 : 400,
    );
  });
}

interface FieldProps {
  readonly name: string;
  readonly spec: InputSpec;
  readonly text: string;
  readonly error: FieldError | undefined;
}

function Field({ name, spec, text, error }: FieldProps): Html {
  const problem = error?.field === `inputs.${name}` ? error.text : undefined;
  const field = { name: `inputs.${name}`, required: spec.default === undefined, ...(problem && INVALID_FIELD) };
  const choices = listChoices(spec)?.map(formatValue);
  return (
    <div>
      <label class="field">
        {capitalizeFirstLetter(name.replaceAll(/[_-]/g, ' '))}
        {choices !== undefined ? (
          <select {...field}>
            {[...(field.required ? [''] : []), ...choices].map((choice) => (
              <option selected={choice === text}>{choice}</option>
            ))}
          </select>
        ) : spec.type === 'number' ? (
          <input {...field} value={text} inputmode="decimal" autocomplete="off" />
        ) : (
          <textarea {...field} rows={2} placeholder={spec.type === 'string' ? undefined : 'JSON'}>
            {text}
          </textarea>
        )}
        {spec.description !== undefined && <small>{spec.description}</small>}
      </label>
      <InvalidFieldNote text={problem} />
    </div>
  );
}

function listChoices({ type, choices }: InputSpec): readonly Json[] | undefined {
  return choices ?? (type === 'boolean' ? [true, false] : undefined);
}

function formatValue(value: Json): string {
  if (typeof value === 'boolean') return value ? 'Yes' : 'No';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

function parseValue(spec: InputSpec, text: string): Typed<Json> {
  const choices = listChoices(spec);
  if (choices !== undefined) return { value: choices.find((each) => formatValue(each) === text) ?? text };
  if (spec.type === 'number') return parseTypedNumber(text, 0);
  return spec.type === 'string' ? { value: text.replaceAll('\r\n', '\n') } : parseJson(text);
}
