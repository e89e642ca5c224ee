import type { Page } from 'playwright-core';

const JARGON = [
  /\w\(\w+: |\w_\w+\(|\w\(\)|expired\(|\{"/,
  /sha256:|\b[\da-f]{8}-[\da-f]{4}-|\b[\da-f]{12,}\b|\bsession\//,
  /Temporal|\b(?:workers?|workflows?|executors?|schemas?)\b/i,
  /\bmandate [a-z]|runApproved|tool_call|\b(?:input|context)\.\w/,
  /Agent :|\bP[0-3]\b|ETIMEDOUT|ECONN|\b[Ll]ine \d|waits for the agent|undefined/,
];

/**
 * Returns the lines of a page that an approver shouldn't have to read, including those with a `raw` value. Closed folds,
 * addresses and the contents of fields aren't part of a page's visible text.
 */
export async function findJargon(page: Page, raw: readonly string[] = []): Promise<string[]> {
  const text = `${await page.title()}\n${await page.locator('body').innerText()}`;
  const hasJargon = (line: string) => JARGON.some((each) => each.test(line)) || raw.some((each) => line.includes(each));
  return text.split('\n').filter(hasJargon);
}
