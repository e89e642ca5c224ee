export const LOST_ANSWER =
  /timed?[ _-]?out|deadline[ _]?exceeded|ECONNRESET|EPIPE|hang up|fetch failed|disconnected|network error|broken pipe|unexpected EOF|(?:^|: )(?:EOF|terminated)$|: EOF\b|context cancell?ed|operation was aborted|transport is closing|forcibly closed|end of file from server|\b50[024] (?:internal )?server error|other side closed|connection[ _]?(?:was )?(?:reset|closed|lost|aborted|terminated|error)|(?:lost|closed) (?:the )?connection|failed to respond|bad gateway|(?:HTTP|status|code)\W{0,3}50[024]\b/i;
// In `column "timeout" does not exist`, the word is only a name. Databases also quote the line of the query.
const MISSING_NAME =
  /\b(?:column|relation|table|function) \S+ does(?: not|n't) exist|\b(?:no such|unknown|invalid) (?:column|table|field)(?: name)?:? \S+|^LINE \d+: .*/gim;

/** Returns whether an error reports a timeout or a lost connection, after which the other system may still have acted. */
export function reportsLostAnswer(error: string): boolean {
  return LOST_ANSWER.test(error.replaceAll(MISSING_NAME, ''));
}

// Such as `timeout`, `timeout_ms` or `options.readTimeout`, with or without quotes.
const NAME = String.raw`[\\'"\x60]{0,2}[\w./-]{0,40}time[_-]?out[\w.-]{0,40}[\\'"\x60]{0,2}`;
const DEMAND = String.raw`(?:(?:must|should|has to)(?: not)?|cannot|can't) (?:be|exceed) (?!retr)`;
const TYPE = String.raw`(?:an? )?(?:number|int|float|string|bool)`;
// How validators mention an argument. Any other mention may be an event, so a gap here only costs a reconciliation.
const NAMED_ARGUMENT = new RegExp(
  [
    String.raw`${NAME}(?: (?:argument|parameter|field|value))?[:\s]{1,6}${DEMAND}`,
    String.raw`${NAME} (?:is (?:a )?required|is (?:missing|invalid|too (?:large|small|high|low)|not (?:allowed|supported|an? ))|was unexpected)`,
    String.raw`${NAME}[:\s]{1,6}(?:(?:field )?required|(?:input|number) (?:should|must)|expected ${TYPE}|invalid (?:input|type)|too (?:big|small)|extra inputs)`,
    String.raw`\b(?:argument|parameter|param|property|field|key|option|at|invalid|missing|(?:value|errors?) for|for tool) ${NAME}`,
    String.raw`\btool ${NAME} not found`,
    String.raw`\b(?:missing|required|unknown|unexpected|unrecognized|unsupported) (?:argument|parameter|param|property|field|key|option|tool)(?:s|\(s\))?(?: in object)?:? ${NAME}`,
    String.raw`"(?:path|instancePath|loc|keys|field|param|argument|missingProperty)":[\s[]{0,20}(?:"\w{1,40}",\s{0,20}){0,5}${NAME}`,
    String.raw`['"]${NAME}: ?(?:-?\d|['"[{])`,
  ].join('|'),
  'gi',
);
const TIMEOUT_EVENT =
  /time[_-]?out(?:Error|Exception)|time[_-]?out\W{0,2}(?:of [\d.]+ ?\w* |[\d.]+ ?m?s |was |has )?(?:exceeded|expired|reached|after|while|waiting)\b/i;
// The patterns are too slow for megabytes.
const MAX_REFUSAL = 20_000;

/** Like `reportsLostAnswer`, for an error that claims to refuse a call, and may name an argument called `timeout`. */
export function refusalReportsLostAnswer(error: string): boolean {
  if (!reportsLostAnswer(error)) return false;
  if (error.length > MAX_REFUSAL || TIMEOUT_EVENT.test(error)) return true;
  return reportsLostAnswer(error.replaceAll(NAMED_ARGUMENT, ' '));
}
