import { fileURLToPath } from 'node:url';
import { context, propagation, SpanKind, SpanStatusCode } from '@opentelemetry/api';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { envDetectorSync, Resource } from '@opentelemetry/resources';
import { BatchSpanProcessor, NodeTracerProvider } from '@opentelemetry/sdk-trace-node';
import type { ClientPlugin } from '@temporalio/client';
import type { WorkerPlugin } from '@temporalio/worker';
import { CODE_FOLDER } from '../code-folder.ts';

/** The traces of this process. */
export interface Traces {
  /** Temporal's interceptors, for clients and workers. */
  readonly plugin: ClientPlugin & WorkerPlugin;
  /** The file of the interceptors that run in the workflows' bundle. */
  readonly workflowInterceptors: string;
  /** Runs `answer` in a span that continues the trace in the request's headers. */
  traceRequest(request: Request, answer: () => Promise<Answered>): Promise<void>;
  /** Sends the spans that have ended. */
  flush(): Promise<void>;
}

interface Answered {
  readonly route: string;
  readonly status: number;
}

// A command must not wait long for a collector that is down.
const FLUSH_MS = 2_000;

let started: Promise<Traces> | undefined;

/** Starts to export traces as OpenTelemetry's variables say. A process has only one exporter. */
export function startTraces(): Promise<Traces> {
  return (started ??= createTraces());
}

async function createTraces(): Promise<Traces> {
  const { OpenTelemetryPlugin } = await import('@temporalio/interceptors-opentelemetry');
  const resource = new Resource({ 'service.name': 'mandate' }).merge(envDetectorSync.detect());
  const spanProcessor = new BatchSpanProcessor(new OTLPTraceExporter({ timeoutMillis: FLUSH_MS }));
  const provider = new NodeTracerProvider({
    resource,
    spanProcessors: [spanProcessor],
    forceFlushTimeoutMillis: FLUSH_MS,
  });
  provider.register();
  const tracer = provider.getTracer('mandate');
  const temporal = new OpenTelemetryPlugin({ resource, spanProcessor });
  return {
    plugin: {
      name: temporal.name,
      configureClient: (options) => temporal.configureClient(options),
      configureWorker(options) {
        const { interceptors } = temporal.configureWorker(options);
        return { ...options, interceptors: { ...interceptors, workflowModules: [] } };
      },
    },
    workflowInterceptors: fileURLToPath(new URL('workflows/shared/trace-headers.cjs', CODE_FOLDER)),
    traceRequest({ method, headers }, answer) {
      const caller = propagation.extract(context.active(), Object.fromEntries(headers));
      return tracer.startActiveSpan(method, { kind: SpanKind.SERVER }, caller, async (span) => {
        try {
          const { route, status } = await answer();
          span.updateName(`${method} ${route}`);
          span.setAttributes({
            'http.request.method': method,
            'http.route': route,
            'http.response.status_code': status,
          });
          if (status >= 500) span.setStatus({ code: SpanStatusCode.ERROR });
        } finally {
          span.end();
        }
      });
    },
    // Lost traces must not fail the work.
    flush: () => provider.forceFlush().catch(() => undefined),
  };
}
