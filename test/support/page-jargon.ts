import type { Page } from 'playwright-core';

const JARGON = [
  /\w\(\w+: |\w_\w+\(|\w\(\)|expired\(|\{"/,
  /sha256:|\b[\da-f]{8}-[\da-f]{4}-|\b[\da-f]{12,}\b|\bsession\//,
  /Temporal|\b(?:workers?|workflows?|executors?|schemas?)\b/i,
  /\bmandate [a-z]|runApproved|tool_call|\b(?:input|context)\.\w/,
  /Agent :|\bP[0-3]\b|ETIMEDOUT|ECONN|\b[Ll]ine \d|waits for the agent|undefined/,
  /\b(?:BOOTSTRAP|PREFLIGHT|PLAN|EXECUTE|VERIFY|PACKAGE|REPORT|EXIT)\b|\b[A-Z]{3,}_[A-Z_]{3,}\b/,
  /\d{4}-\d\d-\d\dT\d\d:|[?!]\.(?!\.)|\b(?:completed_with_error|needs_reconciliation|verify_failed)\b/,
];

// Someone whose job has one agent only needs the words job, run, plan and step.
const OTHER_FEATURES = /\b(?:stages?|phases?|kinds?|pipelines?|coding agents?|trust tiers?|standing approvals?)\b/i;

/**
 * Returns the lines of a page that an approver shouldn't have to read, including those with a `raw` value. Closed folds,
 * addresses and the contents of fields aren't part of a page's visible text.
 */
export function findJargon(page: Page, raw: readonly string[] = []): Promise<string[]> {
  return findLines(page, JARGON, raw);
}

/** The same for a page of a job with one agent. */
export function findJobJargon(page: Page, raw: readonly string[] = []): Promise<string[]> {
  return findLines(page, [...JARGON, OTHER_FEATURES], raw);
}

async function findLines(page: Page, patterns: readonly RegExp[], raw: readonly string[]): Promise<string[]> {
  const text = `${await page.title()}\n${await page.locator('body').innerText()}`;
  const hasJargon = (line: string) => {
    // The names of files and folders are the user's own.
    const words = line.replaceAll(/(?<!\S)\/\S+/g, '');
    return patterns.some((each) => each.test(words)) || raw.some((each) => line.includes(each));
  };
  return text.split('\n').filter(hasJargon);
}
