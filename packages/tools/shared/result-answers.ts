// A result often wraps what its tool has answered: in a receipt's field, in MCP's content, or as JSON in a text.

export type ResultObject = Readonly<Record<string, unknown>>;

const MCP_FIELD = /^(?:content|structuredContent|isError|is_error|_meta)$/;
const JSON_START = /^\s*(?:[[{]|false\s*$)/;

/** Returns a result without its wrapping. An MCP result has two answers: its text, and its structured content. */
export function listAnswers(result: unknown): unknown[] {
  if (typeof result === 'string') return [parseAnswer(result)];
  if (Array.isArray(result)) return listAnswersInParts(result);
  if (!isResultObject(result)) return [result];
  const { content, structuredContent } = result;
  if (Array.isArray(content) && Object.keys(result).every((name) => MCP_FIELD.test(name)))
    return [...listAnswersInParts(content), ...listAnswers(structuredContent)];
  const text = unwrapText(result);
  return [text === undefined ? result : parseAnswer(text)];
}

/** Any other list is data, such as the rows that a search has found. */
function listAnswersInParts(parts: readonly unknown[]): unknown[] {
  const texts = parts.flatMap((part) => readTextPart(part) ?? []);
  return texts.length === 0 ? [] : [parseAnswer(texts.join('\n'))];
}

function parseAnswer(text: string): unknown {
  if (!JSON_START.test(text)) return text;
  try {
    const parsed: unknown = JSON.parse(text);
    return (isResultObject(parsed) ? unwrapText(parsed) : undefined) ?? parsed;
  } catch {
    return text;
  }
}

/** A receipt has a plain text as `{ text }` or `{ result }`, and FastMCP returns `{ result: [{ type: 'text', text }] }`. */
export function unwrapText(result: ResultObject): string | undefined {
  if (Object.keys(result).length !== 1) return undefined;
  const value = result['text'] ?? result['result'] ?? result['content'];
  if (Array.isArray(value)) return readTextPart(value[0]);
  return typeof value === 'string' ? value : undefined;
}

function readTextPart(part: unknown): string | undefined {
  const text = isResultObject(part) && part['type'] === 'text' ? part['text'] : undefined;
  return typeof text === 'string' ? text : undefined;
}

/** Leaves out a `Buffer`, which has a key for each byte. */
export function isResultObject(value: unknown): value is ResultObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !ArrayBuffer.isView(value);
}
