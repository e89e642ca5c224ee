import { createRequire } from 'node:module';
import proto from '@temporalio/proto';

export type History = proto.temporal.api.history.v1.IHistory;

interface ProtoJson {
  fromJson(type: unknown, json: unknown, options: { readonly ignoreUnknownFields: boolean }): History;
  toJson(type: unknown, message: unknown): { readonly events: unknown[] };
}

const { History: HistoryType } = proto.temporal.api.history.v1;

/**
 * Returns the converter of the protobufjs that defines Temporal's messages. The SDK's `historyFromJSON` fails with
 * "type must be a Type" where npm has given each of its packages a copy of protobufjs, as in a new project.
 */
function loadProtoJson(): ProtoJson {
  const protoPackage = createRequire(import.meta.url).resolve('@temporalio/proto');
  return createRequire(protoPackage)('protobufjs/ext/protojson') as ProtoJson;
}

/** Converts the JSON that Temporal's command line and web interface write. */
export function parseHistory(json: unknown): History {
  // A newer server may write fields that this SDK does not know.
  return loadProtoJson().fromJson(HistoryType, json, { ignoreUnknownFields: true });
}

/** Returns the same JSON, with one line for each event. */
export function formatHistory(history: History, replacer?: (key: string, value: unknown) => unknown): string {
  const { events } = loadProtoJson().toJson(HistoryType, HistoryType.fromObject(history));
  return `{"events":[\n${events.map((event) => JSON.stringify(event, replacer)).join(',\n')}\n]}\n`;
}
