import { z } from 'zod';
import * as action from '../../contract/action.ts';
import * as roster from '../../contract/agent/roster.ts';
import * as session from '../../contract/agent/session.ts';
import * as trust from '../../contract/agent/trust.ts';
import * as api from '../../contract/api.ts';
import type { Operation } from '../../contract/api.ts';
import * as inbox from '../../contract/approval/inbox-row.ts';
import * as request from '../../contract/approval/request.ts';
import * as call from '../../contract/call/call.ts';
import * as dispatch from '../../contract/dispatch/dispatch.ts';
import * as limits from '../../contract/dispatch/limits.ts';
import * as grant from '../../contract/standing-approval.ts';
import { JsonObject } from '../../contract/json.ts';
import * as ledger from '../../contract/ledger.ts';
import { PROTOCOL, PROTOCOL_HEADER } from '../../contract/protocol.ts';
import * as order from '../../contract/run/order.ts';
import * as pipeline from '../../contract/run/pipeline.ts';
import * as rules from '../../contract/rules.ts';
import * as run from '../../contract/run/run.ts';
import * as pause from '../../contract/pause.ts';
import * as globalStop from '../../contract/global-stop.ts';
import * as health from '../../contract/health.ts';
import { ORDERS } from '../../contract/orders.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';

const MODULES = [
  action,
  roster,
  session,
  trust,
  api,
  inbox,
  request,
  call,
  dispatch,
  limits,
  grant,
  ledger,
  order,
  pipeline,
  rules,
  run,
  pause,
  globalStop,
  health,
];

type Schema = Readonly<Record<string, unknown>>;

/** Describes all operations as an OpenAPI document, from the schemas that validate requests. */
export function createOpenApiDocument(): Schema {
  const operations = Object.entries<Operation>(api.OPERATIONS);
  const names = z.registry<{ readonly id: string }>();
  // Generated clients use these names, so a schema whose type was renamed keeps its first name as `id`.
  for (const [id, schema] of MODULES.flatMap((module) => Object.entries(module))) {
    if (schema instanceof z.ZodType) names.add(schema, { id: schema.meta()?.id ?? id });
  }
  for (const { answer } of Object.values(ORDERS)) {
    const id = answer.meta()?.id;
    if (id !== undefined) names.add(answer, { id });
  }
  const parts = operations.flatMap(([name, { input, answer }]) => [
    ...(input === undefined ? [] : [[`${name} takes`, input] as const]),
    [`${name} answers`, answer] as const,
  ]);
  // Converted together, so that shared schemas appear once.
  const all = z.toJSONSchema(z.object({ error: api.ApiError, ...Object.fromEntries(parts) }), {
    metadata: names,
    // Fields with a default are optional in requests.
    io: 'input',
    // Checks by functions are left out.
    unrepresentable: 'any',
    override: ({ zodSchema, jsonSchema }) => {
      if (zodSchema === JsonObject) jsonSchema.type = 'object';
      delete jsonSchema.readOnly;
    },
  });
  const schemas = all.properties as Readonly<Record<string, Schema>>;
  const paths: Record<string, Record<string, unknown>> = {};
  for (const [name, operation] of operations) {
    const { method, path } = operation;
    paths[path] = {
      ...paths[path],
      [method]: describeOperation(name, operation, schemas[`${name} takes`], schemas[`${name} answers`]),
    };
  }
  const document = {
    openapi: '3.1.1',
    info: {
      title: 'Mandate',
      version: String(PROTOCOL),
      description: `Start and follow runs of AI agents, and approve or reject their actions. To be refused by a server of another protocol version, send the header ${PROTOCOL_HEADER}: ${PROTOCOL}.`,
    },
    servers: [{ url: '/api' }],
    security: [{ proof: [] }],
    paths,
    components: {
      securitySchemes: {
        agentKey: { type: 'http', scheme: 'bearer', description: 'An agent key from `mandate keys create`.' },
        startKey: { type: 'http', scheme: 'bearer', description: 'A key from `mandate keys create --start-only`.' },
        proof: {
          type: 'http',
          scheme: 'bearer',
          description: 'The output of `mandate prove access`, which you run with your personal token in MANDATE_TOKEN.',
        },
      },
      schemas: all.$defs,
    },
  };
  return JSON.parse(JSON.stringify(document).replaceAll('"#/$defs/', '"#/components/schemas/')) as Schema;
}

const TYPES = { events: 'text/event-stream', lines: 'application/jsonl' } as const;

const WRONG = { 'application/json': { schema: { $ref: '#/$defs/ApiError' } } };

function describeOperation(
  name: string,
  { method, path, what, streams, operators, agents, startKeys, queues }: Operation,
  input: Schema | undefined,
  answer: Schema | undefined,
): Schema {
  const type = streams === undefined ? 'application/json' : TYPES[streams];
  const inPath = [...path.matchAll(/\{(\w+)\}/g)].map(([, each]) => ({
    name: each,
    in: 'path',
    required: true,
    schema: { type: 'string' },
  }));
  const inQuery = method === 'get' ? Object.entries((input?.['properties'] ?? {}) as Schema) : [];
  return {
    operationId: name,
    summary: capitalizeFirstLetter(what),
    ...(operators === true && { description: 'For operators.' }),
    ...(startKeys === true && { security: [{ proof: [] }, { startKey: [] }] }),
    ...(agents !== undefined && {
      description: `For agents. The body is limited to ${agents.maxBytes} bytes.`,
      security: [{ agentKey: [] }],
    }),
    parameters: [
      ...inPath,
      ...inQuery.map(([each, schema]) => ({ name: each, in: 'query', schema })),
      ...(streams === 'events' ? [{ name: 'Last-Event-ID', in: 'header', schema: { type: 'string' } }] : []),
    ],
    ...(method === 'post' && { requestBody: { required: true, content: { 'application/json': { schema: input } } } }),
    responses: {
      200: {
        description: streams === undefined ? 'The response' : 'A stream of responses',
        content: { [type]: { schema: answer } },
      },
      ...(queues === true && {
        202: { description: 'The run waits for a worker', content: { [type]: { schema: answer } } },
      }),
      429: {
        description: 'Too many requests',
        headers: { 'Retry-After': { description: 'Seconds to wait', schema: { type: 'integer' } } },
        content: WRONG,
      },
      default: { description: 'The error', content: WRONG },
    },
  };
}
