import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { bundleProgram } from '../../support/bundle-program.ts';
import { SHORT_LIVED } from '../../support/node-options.ts';

export interface Child {
  /** Sends the start signal and returns the answer. */
  go(): Promise<unknown>;
}

/** The program of a process and its input. */
export interface Order {
  readonly program: string;
  readonly task: object;
}

// To start one takes longer than most tasks do, so they stay for the tests that follow, and end with this process.
const idle: ChildProcess[] = [];

/** Gives real processes a task each, all waiting for the word. */
export async function startChildren(program: string, tasks: readonly object[]): Promise<Child[]> {
  const bundle = await bundleProgram(new URL(program, import.meta.url));
  return Promise.all(tasks.map((task) => startChild({ program: bundle, task })));
}

async function startChild(order: Order): Promise<Child> {
  const child = idle.pop() ?? (await newProcess());
  child.send(order);
  await once(child, 'message');
  return {
    async go() {
      child.send('go');
      const [{ answer }] = (await once(child, 'message')) as [{ answer: unknown }];
      idle.push(child);
      return answer;
    },
  };
}

async function newProcess(): Promise<ChildProcess> {
  const child = fork(await bundleProgram(new URL('child.ts', import.meta.url)), { execArgv: SHORT_LIVED });
  // Waiting callers get this as an error.
  child.once('exit', (code) => child.emit('error', new Error(`A process of the test ended with ${code}.`)));
  child.unref();
  child.channel?.unref();
  return child;
}
