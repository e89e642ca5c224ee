import { truncate } from '../../values/truncate.ts';

const MAX_SUMMARY = 10_000;

/** Limits the length of an agent's final answer, and marks a cut. */
export function cutSummary(answer: string): string {
  return answer.length > MAX_SUMMARY ? `${truncate(answer, MAX_SUMMARY - 1)}…` : answer;
}
