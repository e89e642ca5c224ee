// Protobuf's JSON is ordinary JSON with another label, so Mandate needs none of the user's message definitions.
import { ActivityClient, type Client } from '@temporalio/client';
import { RawValue, type Payload, type PayloadConverter } from '@temporalio/common';
import type { JsonObject } from '../contract/json.ts';
import type { Origin } from '../contract/payload-origin.ts';
import { recordOrigins } from '../lib/payload-guard.ts';

const PROTOBUF_JSON = 'json/protobuf';

/** Returns an argument that the worker reads as this message. As plain JSON, Go would drop `runId` from `run_id`. */
export function toProtobufArgument(fields: JsonObject, messageType: string): RawValue {
  const metadata = { encoding: Buffer.from(PROTOBUF_JSON), messageType: Buffer.from(messageType) };
  return RawValue.fromPayload({ metadata, data: Buffer.from(JSON.stringify(fields)) });
}

/** Returns a client that also reads messages in results and in the details of errors. It records their `origins`. */
export function createOutcomeReader({ connection, options }: Client, origins: (Origin | undefined)[]): ActivityClient {
  const { payloadConverter: plain } = options.loadedDataConverter;
  const payloadConverter: PayloadConverter = {
    toPayload: (value) => plain.toPayload(value),
    fromPayload: (payload) => plain.fromPayload(relabelAsPlain(payload)),
  };
  const dataConverter = recordOrigins({ ...options.loadedDataConverter, payloadConverter }, origins);
  return new ActivityClient({ connection, namespace: options.namespace, dataConverter });
}

function relabelAsPlain(payload: Payload): Payload {
  if (Buffer.from(payload.metadata?.['encoding'] ?? []).toString() !== PROTOBUF_JSON) return payload;
  return { ...payload, metadata: { encoding: Buffer.from('json/plain') } };
}
