import { once } from 'node:events';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { writeFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { openCli } from '../cli/support/mandate-cli.ts';
import { castVote } from '../support/cast-vote.ts';
import { withDev } from '../support/dev-session.ts';
import { anAgentStage, aProposal, aRunRequest, DONE } from '../support/pipelines.ts';
import { startReceiver } from '../support/receiver.ts';
import { until } from '../support/until.ts';

const { ExportTraceServiceRequest } = createRequire(import.meta.url)(
  '@opentelemetry/otlp-transformer/build/src/generated/root.js',
).opentelemetry.proto.collector.trace.v1;

const TRACE = 'ab'.repeat(16);

/** A collector that speaks OTLP over HTTP. */
async function startCollector() {
  const spans: { name: string; traceId: Buffer }[] = [];
  const server = createServer((request, response) => {
    void buffer(request).then((body) => {
      const { resourceSpans } = ExportTraceServiceRequest.decode(body);
      for (const { scopeSpans } of resourceSpans) for (const scope of scopeSpans) spans.push(...scope.spans);
      return response.end();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    /** Returns the names in the trace that has a span of this name. */
    traceOf(name: string) {
      const { traceId } = spans.find((span) => span.name === name) ?? {};
      return spans.filter((span) => traceId?.equals(span.traceId)).map((span) => span.name);
    },
  };
}

it('follows a run and a tool call to their effects', async () => {
  const [collector, receiver] = [await startCollector(), await startReceiver()];
  const env = { ...receiver.env, OTEL_EXPORTER_OTLP_ENDPOINT: collector.url };
  const cli = await openCli(env);
  onTestFinished(async () => void (await Promise.all([receiver.close(), cli.remove()])));
  const action = { kind: 'webhook', target: { url: `${receiver.url}/ok` }, payload: { body: {} } };
  const stage = anAgentStage([aProposal({ action }), DONE], {
    actions: [{ kind: 'webhook', approval: { approvers: [{ id: 'ana' }] } }],
  });
  const file = join(cli.folder, 'pipeline.yaml');
  writeFileSync(file, JSON.stringify(aRunRequest([stage]).pipeline));

  await withDev(cli, {}, async ({ client }) => {
    const running = cli.run(['run', file, '--json']);
    const mandate = createMandate(client());
    const { requestId: id } = await until('the request', async () => (await mandate.inbox())[0]);
    await castVote(mandate, id, { verdict: 'approve', by: 'ana' });
    expect(await running).toMatchObject({ exitCode: 0 });

    const { key, url } = await cli.json<{ key: string; url: string }>(['keys', 'create', 'support']);
    const headers = { authorization: `Bearer ${key}`, traceparent: `00-${TRACE}-${'1'.repeat(16)}-01` };
    const post = async (path: string, body: object) =>
      (
        await fetch(`${url}/api/calls${path}`, { method: 'POST', headers, body: JSON.stringify(body) })
      ).json() as Promise<{ id: string; status: string }>;
    const call = { session: 'one', tool: 'refund', input: {}, attempt: 'a'.repeat(22) };
    const asked = await post('', { ...call, waitSeconds: 0 });
    await until('its request', async () => (await cli.run(['approve', asked.id])).exitCode === 0);
    await until('the claim', async () => (await post('', call)).status === 'run');
    await post(`/${asked.id}/outcome`, { attempt: call.attempt, outcome: 'happened' });
  });

  expect(collector.traceOf('StartWorkflow:governedRun')).toEqual(
    expect.arrayContaining(['RunActivity:openRun', 'StartWorkflow:action', 'RunActivity:carryOut']),
  );
  expect(collector.traceOf('POST /api/calls')).toEqual(
    expect.arrayContaining(['RunActivity:open', expect.stringMatching(/^POST .*\/outcome$/)]),
  );
});
