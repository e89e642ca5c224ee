/** For stored sentences, whose reader's time zone is unknown: `2026-03-01 at 14:05 UTC`. */
export function formatMinute(ms: number): string {
  const time = new Date(ms).toISOString();
  return `${time.slice(0, 10)} at ${time.slice(11, 16)} UTC`;
}
