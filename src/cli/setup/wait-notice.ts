import { printToStderr } from '../output.ts';

const NOTICE_AFTER_MS = 10_000;

/** Returns a function to call while polling. It prints `text` once, when the wait has become longer than usual. */
export function createWaitNotice(text: string): () => void {
  let noticeAtMs = performance.now() + NOTICE_AFTER_MS;
  return () => {
    if (performance.now() < noticeAtMs) return;
    noticeAtMs = Infinity;
    printToStderr(text);
  };
}
