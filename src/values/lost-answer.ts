const LOST_ANSWER =
  /timed?[ _-]?out|deadline[ _]?exceeded|ECONNRESET|EPIPE|hang up|fetch failed|disconnected|network error|broken pipe|unexpected EOF|(?:^|: )(?:EOF|terminated)$|: EOF\b|context cancell?ed|operation was aborted|transport is closing|forcibly closed|end of file from server|\b50[024] (?:internal )?server error|other side closed|connection[ _]?(?:was )?(?:reset|closed|lost|aborted|terminated|error)|(?:lost|closed) (?:the )?connection|failed to respond|bad gateway|(?:HTTP|status|code)\W{0,3}50[024]\b/i;
// In `column "timeout" does not exist`, the word is only a name. Databases also quote the line of the query.
const MISSING_NAME =
  /\b(?:column|relation|table|function) \S+ does(?: not|n't) exist|\b(?:no such|unknown|invalid) (?:column|table|field)(?: name)?:? \S+|^LINE \d+: .*/gim;

/** Returns whether an error reports a timeout or a lost connection, after which the other system may still have acted. */
export function reportsLostAnswer(error: string): boolean {
  return LOST_ANSWER.test(error.replaceAll(MISSING_NAME, ''));
}
