import { describe, expect, it } from 'vitest';
import { excerptLog, removeStackTraces } from '../../../src/agent-runtime/command/error-in-log.ts';

const ORDER = 'The order 1017 is not in the shop';

// Logs as the runtimes print them.
const LOGS: readonly (readonly [runtime: string, log: string, error: string])[] = [
  [
    'Node',
    `connecting
file:///app/agent.mjs:3
throw new Error('${ORDER}');
      ^

Error: ${ORDER}
    at file:///app/agent.mjs:3:7
    at ModuleJob.run (node:internal/modules/esm/module_job:325:25)

Node.js v20.20.2
`,
    `Error: ${ORDER}`,
  ],
  [
    'Node, an error with several lines, a cause and members',
    `file:///app/agent.mjs:9
  throw new OrderMissing('The order 1017\\nis not in the shop', { cause });
  ^

OrderMissing: The order 1017
is not in the shop
    at file:///app/agent.mjs:9:9 {
  code: 1017,
  [cause]: Error: HTTP 404
      at file:///app/agent.mjs:8:17
}

Node.js v22.1.0
`,
    `OrderMissing: ${ORDER}; caused by Error: HTTP 404`,
  ],
  [
    'Node, a text',
    `/app/agent.js:1\nthrow '${ORDER}'\n^\n${ORDER}\n(Use \`node --trace-uncaught ...\`)\n\nNode.js v20.1.0`,
    ORDER,
  ],
  [
    'Node, a rejected promise',
    `node:internal/process/promises:394\n      triggerUncaughtException(err, true);\n      ^\n\n[UnhandledPromiseRejection: This error originated either by throwing inside of an async function without a catch block. The promise rejected with the reason "${ORDER}".] {\n  code: 'ERR_UNHANDLED_REJECTION'\n}\n\nNode.js v20.1.0`,
    ORDER,
  ],
  [
    'Python',
    `Traceback (most recent call last):
  File "/app/agent.py", line 4, in f
    {}['x']
    ~~^^^^^
KeyError: 'x'

The above exception was the direct cause of the following exception:

Traceback (most recent call last):
  File "/app/agent.py", line 7, in <module>
    f()
  File "/app/agent.py", line 6, in f
    raise OrderMissing('${ORDER}') from e
shop.OrderMissing: ${ORDER}
`,
    `shop.OrderMissing: ${ORDER}`,
  ],
  [
    'Go',
    `panic: ${ORDER}\n\ngoroutine 1 [running]:\nmain.main()\n\t/app/main.go:4 +0x2c\nexit status 2\n`,
    `panic: ${ORDER}`,
  ],
  [
    'Rust',
    `thread 'main' panicked at src/main.rs:2:5:\n${ORDER}\nnote: run with \`RUST_BACKTRACE=1\` environment variable to display a backtrace\n`,
    `thread 'main' panicked at src/main.rs:2:5: ${ORDER}`,
  ],
  [
    'Java',
    `Exception in thread "main" java.lang.IllegalStateException: ${ORDER}\n\tat Agent.main(Agent.java:5)\nCaused by: java.io.IOException: HTTP 404\n\tat Agent.main(Agent.java:4)\n\t... 1 more\n`,
    `Exception in thread "main" java.lang.IllegalStateException: ${ORDER}; caused by java.io.IOException: HTTP 404`,
  ],
  [
    'Ruby',
    `agent.rb:1:in \`<main>': ${ORDER} (RuntimeError)\n\tfrom agent.rb:3:in \`<main>'\n`,
    `agent.rb:1:in \`<main>': ${ORDER} (RuntimeError)`,
  ],
  [
    'git',
    `fatal: ${ORDER}\nnpm error code 128\nnpm error A complete log of this run can be found in: /x\n`,
    `fatal: ${ORDER}`,
  ],
];

describe("the error in a program's log", () => {
  it.each(LOGS)('is found: %s', (_, log, error) => {
    expect(excerptLog(log).error).toBe(error);
  });

  it('is ignored if many lines follow it', () => {
    const log = `Error: busy, trying again\n    at x.js:1:1\n${'working\n'.repeat(30)}not closed: no`;

    expect(excerptLog(log)).toEqual({ lastLines: [...Array<string>(4).fill('working'), 'not closed: no'] });
  });

  it('is missing if no line looks like an error, and the last lines are returned', () => {
    expect(excerptLog(`begins\nsh: 1: publish: not found\n`)).toEqual({
      lastLines: ['begins', 'sh: 1: publish: not found'],
    });
    expect(excerptLog('')).toEqual({ lastLines: [] });
  });

  it('is found quickly in any output', () => {
    const started = process.cpuUsage();
    for (const part of ['Error', ' ', '^', 'a:1:in ', '"', '\n ', 'x.', "thread '", '    at x\n']) {
      excerptLog(part.repeat(65_536 / part.length));
    }
    // Processor time, since the machine may be busy.
    expect(process.cpuUsage(started).user).toBeLessThan(5_000_000);
  });
});

describe('a log without stack traces', () => {
  const shorten = (runtime: string): string[] =>
    removeStackTraces(LOGS.find(([name]) => name.startsWith(runtime))?.[1].split('\n') ?? []);

  it.each(['Node, an error', 'Python', 'Java'])('keeps the error and no frame: %s', (runtime) => {
    expect(shorten(runtime).join(' ')).toContain('is not in the shop');
    expect(shorten(runtime).filter((line) => /^\s+(?:at |File |code: )|^(?:Traceback|Node\.js|}$)/.test(line))).toEqual(
      [],
    );
  });

  it('keeps the cause of an error, and prose that starts like a frame', () => {
    const log = [
      'node:internal/modules/run_main:123',
      '    triggerUncaughtException(',
      '    ^',
      'TypeError: fetch failed',
      '    at main (file:///app/test.js:5:8) {',
      '  [cause]: Error: connect ECONNREFUSED',
      '}',
      '  at least one test has failed',
    ];

    expect(removeStackTraces(log)).toEqual([log[3], log[5], log[7]]);
  });
});
