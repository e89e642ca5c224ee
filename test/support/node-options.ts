/**
 * Options for a Node process that lives for seconds. V8 optimizes code and collects garbage in further threads, which
 * pays only if cores are idle.
 */
export const SHORT_LIVED = ['--no-opt', '--single-threaded-gc', '--min-semi-space-size=8'];
