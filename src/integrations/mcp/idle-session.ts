import { isRecord } from '../../values/own-value.ts';

// "Checkout session 7 timed out" is a tool's timeout, so nothing else may be in the message.
const IDLE_SESSION =
  /^(?:(?:bad request|not found): )?(?:the |mcp )?session (?:has )?(?:timed out|expired)(?: (?:due to |\()(?:idle|inactivity)(?: timeout)?\)?)?(?:[.,] please re-?(?:initiali[sz]e|connect))?\.?$/i;

/** Returns whether the body of an HTTP error only says that the MCP session has timed out. */
export function reportsIdleSession(body: string): boolean {
  return IDLE_SESSION.test(readOnlyMessage(body).trim());
}

function readOnlyMessage(body: string): string {
  try {
    const parsed: unknown = JSON.parse(body);
    const found = isRecord(parsed) ? (parsed['error'] ?? parsed['detail'] ?? parsed['message']) : parsed;
    const message = isRecord(found) && found['data'] === undefined ? found['message'] : found;
    return typeof message === 'string' ? message : '';
  } catch {
    return body;
  }
}
