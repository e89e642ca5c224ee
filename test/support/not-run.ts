/** Reports tests that are skipped for a missing program. Throws in CI, where a skipped test would hide a defect. */
export function reportNotRun(what: string): void {
  const notice = `NOT RUN: ${what}`;
  if (process.env['CI'] !== undefined) throw new Error(notice);
  process.stderr.write(`\n${notice}\n`);
}
