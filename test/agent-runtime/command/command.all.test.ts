import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { aDecision, aPacket, program, runAgent, sh } from '../../support/agents/run-agent.ts';
import { isGone } from '../../support/processes.ts';

const DONE = `echo '{"type":"done"}'`;
const PROPOSE = `echo '{"type":"proposal","id":"p","action":{"kind":"ledger_done","target":{"item":"a"},"payload":{}}}'`;

afterEach(() => void vi.unstubAllEnvs());

describe('a successful turn', () => {
  it("passes the packet and the decision to the agent, and the agent's events on in order", async () => {
    const script = `
      read -r packet
      echo '{"type":"heartbeat","note":"at work"}'
      echo '{"type":"confidence","value":0.5}'
      ${PROPOSE}
      read -r decision
      case $decision in *'"completed"'*) echo '{"type":"done","summary":"decided"}' ;; esac`;

    const turn = await runAgent(sh(script), {
      onEvent: async (event) => (event.type === 'proposal' ? aDecision(event.id) : undefined),
    });

    expect(turn.outcome).toEqual({ status: 'done', summary: 'decided' });
    expect(turn.events.map((event) => event.type)).toEqual(['heartbeat', 'confidence', 'proposal']);
  });

  it('answers two proposals in the order of their decisions, and receives heartbeats in between', async () => {
    const packet = aPacket();
    const heard = deferred();
    const secondDecided = deferred();

    const turn = await runAgent(program('two-proposals.mjs'), {
      packet,
      async onEvent(event) {
        if (event.type === 'heartbeat') heard.resolve();
        if (event.type !== 'proposal') return undefined;
        await heard.promise;
        if (event.id === 'first') await secondDecided.promise;
        else secondDecided.resolve();
        return aDecision(event.id, { receipt: { item: event.id } });
      },
    });

    expect(turn.outcome).toMatchObject({ status: 'done', summary: 'two decisions' });
    expect(turn.events).toContainEqual({ type: 'output', name: 'packet', content: packet });
    expect(turn.events).toContainEqual({
      type: 'output',
      name: 'decisions',
      content: [
        aDecision('second', { receipt: { item: 'second' } }),
        aDecision('first', { receipt: { item: 'first' } }),
      ],
    });
  });

  it('handles one event at a time', async () => {
    let atWork = 0;
    let most = 0;

    const turn = await runAgent(sh(`for i in 1 2 3 4 5; do echo '{"type":"heartbeat"}'; done; ${DONE}`), {
      async onEvent() {
        atWork += 1;
        most = Math.max(most, atWork);
        await sleep(5);
        atWork -= 1;
      },
    });

    expect(turn.events).toHaveLength(5);
    expect(most).toBe(1);
  });

  it('waits for the decisions on all proposals after the agent has finished', async () => {
    let decided = false;

    const turn = await runAgent(sh(`${PROPOSE}; ${DONE}`), {
      async onEvent(event) {
        await sleep(200);
        decided = true;
        return event.type === 'proposal' ? aDecision(event.id) : undefined;
      },
    });

    expect(turn.outcome.status).toBe('done');
    expect(decided).toBe(true);
  });

  it.each([
    ['CR LF', `printf '{"type":"heartbeat"}\\r\\n{"type":"done"}\\r\\n'`],
    ['no newline at the end', `printf '{"type":"heartbeat"}\\n{"type":"done"}'`],
  ])('reads lines with %s', async (_, script) => {
    const turn = await runAgent(sh(script));

    expect(turn).toMatchObject({ outcome: { status: 'done' }, refusals: [] });
    expect(turn.events).toHaveLength(1);
  });

  it('ignores that an agent does not read a large packet', async () => {
    const turn = await runAgent(sh(DONE), { packet: aPacket({ inputs: { large: 'x'.repeat(3_000_000) } }) });

    expect(turn.outcome.status).toBe('done');
  });

  it('ignores that an agent closes its input before it is answered', async () => {
    const script = `exec 0<&-; ${PROPOSE}; echo nonsense; sleep 0.3; ${DONE}`;

    const turn = await runAgent(sh(script), {
      onEvent: async (event) => (event.type === 'proposal' ? aDecision(event.id) : undefined),
    });

    expect(turn.outcome.status).toBe('done');
  });

  it('passes exactly the given environment to the agent', async () => {
    vi.stubEnv('MANDATE_TEST_SECRET', 'secret');

    const turn = await runAgent(program('environment.mjs'), { env: { ONLY: 'this' } });

    expect(turn.events).toEqual([{ type: 'output', name: 'environment', content: { ONLY: 'this' } }]);
  });
});

describe('a refused line', () => {
  it('is recorded and answered, and the turn continues', async () => {
    const script = `
      read -r packet
      printf 'not \\033[31m json\\n'
      read -r answer
      case $answer in '{"type":"refused","line":1,'*) ${DONE} ;; esac`;

    const turn = await runAgent(sh(script));

    expect(turn.outcome).toMatchObject({ status: 'done' });
    expect(turn.refusals).toEqual([
      { line: 1, reason: expect.stringContaining('the output line is not JSON'), excerpt: 'not \\u{1b}[31m json' },
    ]);
  });

  it('may have 10 MB, without being held in memory', async () => {
    const turn = await runAgent(sh(`head -c 10000000 /dev/zero | tr '\\0' a; echo; ${DONE}`));

    expect(turn.outcome).toMatchObject({ status: 'done' });
    expect(turn.refusals[0]?.reason).toContain('longer than 1048576 bytes');
    expect(turn.refusals[0]?.excerpt).toHaveLength(200);
  });

  it('is a proposal with an id that was already used in the turn', async () => {
    const turn = await runAgent(sh(`${PROPOSE}; ${PROPOSE}; ${DONE}`));

    expect(turn.events).toHaveLength(1);
    expect(turn.refusals).toMatchObject([{ line: 2, reason: expect.stringContaining('was already used') }]);
  });

  it('is a proposal above the limit of waiting ones, so that heartbeats still arrive', async () => {
    const heard = deferred();
    const many = `for i in $(seq 17); do ${PROPOSE.replace('"p"', `"'$i'"`)}; done`;

    const turn = await runAgent(sh(`${many}; echo '{"type":"heartbeat"}'; ${DONE}`), {
      async onEvent(event) {
        if (event.type === 'heartbeat') heard.resolve();
        else await heard.promise;
      },
    });

    expect(turn.events.map((event) => event.type)).toEqual([
      ...Array.from({ length: 16 }, () => 'proposal'),
      'heartbeat',
    ]);
    expect(turn.refusals).toMatchObject([{ line: 17, reason: expect.stringContaining('propose again') }]);
  });

  it('is an output whose file is missing, is a folder, or is outside the workspace', async () => {
    const output = (path: string): string => `echo '{"type":"output","name":"o","path":"${path}"}'`;
    const script = `
      mkdir -p folder; echo x > folder/file; ln -s /etc/passwd link; ln -s folder/file inner
      ${['none', 'folder', 'link', 'folder/file', 'inner'].map(output).join('\n')}
      ${DONE}`;

    const turn = await runAgent(sh(script));

    expect(turn.refusals.map((refusal) => refusal.reason)).toEqual([
      'path: the file "none" does not exist; write the file before you send its path',
      'path: "folder" is not a file; name a single file',
      'path: the file "link" is outside the workspace; copy the file into the workspace',
    ]);
    expect(turn.events).toMatchObject([{ path: 'folder/file' }, { path: 'inner' }]);
  });
});

describe('a program that cannot start', () => {
  it.each([
    [['no-such-program'], 'program_missing', 'The program "no-such-program" was not found in the PATH'],
    [['./missing'], 'program_missing', 'The program "./missing" was not found.'],
    [[], 'program_missing', 'A command in the pipeline file is empty'],
    [['/'], 'not_executable', 'The program "/" is not executable'],
    [[import.meta.filename], 'not_executable', 'chmod +x'],
  ])('%j fails as %s', async (command, failure, message) => {
    const turn = await runAgent(command);

    expect(turn.outcome).toMatchObject({ status: 'failed', failure, message: expect.stringContaining(message) });
  });

  it.each(['/no/such/folder', import.meta.filename])('is rejected for the folder %s', async (cwd) => {
    const turn = await runAgent(sh(DONE), { cwd });

    expect(turn.outcome).toMatchObject({ status: 'failed', failure: 'folder_missing' });
  });
});

describe('a failing program', () => {
  it('exits with 1: fails with the end of its log', async () => {
    const turn = await runAgent(sh(`echo '{"type":"heartbeat"}'; echo why >&2; exit 1`));

    expect(turn.outcome).toMatchObject({ status: 'failed', failure: 'exited', exitCode: 1, stderrTail: 'why\n' });
    expect(turn.events).toHaveLength(1);
  });

  it('exits with 1 after its done event: fails', async () => {
    const turn = await runAgent(sh(`${DONE}; exit 1`));

    expect(turn.outcome).toMatchObject({ failure: 'exited', exitCode: 1, message: expect.stringContaining('after') });
  });

  it('exits with 0 without a done event: fails', async () => {
    const turn = await runAgent(sh('exit 0'));

    expect(turn.outcome).toMatchObject({ failure: 'ended_without_done', exitCode: 0 });
  });

  it('exits with 0 after a refused done event: fails, and says why the event was refused', async () => {
    const turn = await runAgent(sh(`echo '{"type":"done","sumary":"x"}'`));

    expect(turn.outcome).toMatchObject({
      failure: 'ended_without_done',
      message: expect.stringMatching(
        /without a done event\. Mandate refused line 1 of the agent's output: .*sumary: unknown field; .*\. Write/,
      ),
    });
  });

  it('closes its output without a done event and keeps running: is stopped, and fails', async () => {
    const turn = await runAgent(sh('exec 1>&-; exec sleep 60'), { lingerMs: 200 });

    expect(turn.outcome).toMatchObject({ failure: 'ended_without_done', message: expect.stringContaining('closed') });
  });

  it('is killed by a signal: fails, and names the signal', async () => {
    const turn = await runAgent(sh('kill -9 $$'));

    expect(turn.outcome).toMatchObject({ failure: 'killed_by_signal', signal: 'SIGKILL' });
  });

  it('fails immediately, even while its proposal is being handled', async () => {
    const turn = await runAgent(sh(`${PROPOSE}; exit 1`), { onEvent: async () => new Promise(() => undefined) });

    expect(turn.outcome).toMatchObject({ failure: 'exited' });
  });

  it('fails if its proposal could not be handled after it has ended', async () => {
    const gone = new AbortController();
    const turn = await runAgent(sh(`${PROPOSE}; ${DONE}`), {
      onProgramEnded: () => gone.abort(),
      onEvent: async () => {
        await once(gone.signal, 'abort');
        throw new Error('the store is down');
      },
    });

    expect(turn.outcome).toMatchObject({ failure: 'handler_failed' });
  });

  it('fails with the cause if an event could not be handled', async () => {
    const cause = new Error('the store is down');

    for (const script of [`echo '{"type":"heartbeat"}'; exec sleep 60`, `${PROPOSE}; exec sleep 60`]) {
      const turn = await runAgent(sh(script), { onEvent: () => Promise.reject(cause) });
      expect(turn.outcome).toMatchObject({ failure: 'handler_failed', cause });
    }
  });

  it('keeps the last 64 KiB of its log', async () => {
    const turn = await runAgent(sh(`head -c 300000 /dev/zero | tr '\\0' e >&2; echo last >&2; exit 3`));

    const tail = turn.outcome.status === 'failed' ? turn.outcome.stderrTail : '';
    expect(tail).toHaveLength(65_536);
    expect(tail.endsWith('elast\n')).toBe(true);
  });
});

describe('a program with too much output', () => {
  it.each([
    ['events', `yes '{"type":"heartbeat"}'`, 'more than 100000 events in one turn'],
    ['invalid lines', 'yes nonsense', 'more than 100 invalid lines'],
    ['bytes without a newline', 'cat /dev/zero', 'more than 268435456 bytes in one turn'],
  ])('is stopped for too many %s', async (_, script, fault) => {
    const turn = await runAgent(sh(script));

    expect(turn.outcome).toMatchObject({ failure: 'flooded', message: expect.stringContaining(fault) });
  });

  it('has to wait while handlers are busy, instead of filling the memory', async () => {
    const line = `head -c 100000 /dev/zero | tr '\\0' a; echo`;
    let writtenMeanwhile = Number.NaN;

    const turn = await runAgent(sh(`i=0; while [ $i -lt 50 ]; do i=$((i+1)); ${line}; echo $i >&2; done; exit 1`), {
      turnMs: 1_000,
      onRefusedLine: async () => new Promise(() => undefined),
    });

    if (turn.outcome.status === 'failed') writtenMeanwhile = Number(turn.outcome.stderrTail.trim().split('\n').at(-1));
    expect(turn.outcome).toMatchObject({ failure: 'timed_out' });
    expect(writtenMeanwhile).toBeLessThan(20);
  });
});

describe('a program that does not end', () => {
  it('is killed on cancellation with all its children, even if they ignore SIGTERM', async () => {
    const controller = new AbortController();
    let pids: Record<string, number> = {};

    const turn = await runAgent(program('family.mjs'), {
      signal: controller.signal,
      killGraceMs: 300,
      async onEvent(event) {
        if (event.type === 'output') pids = event.content as Record<string, number>;
        controller.abort();
      },
    });

    expect(turn.outcome.status).toBe('cancelled');
    expect(Object.keys(pids)).toEqual(['agent', 'child']);
    expect(Object.values(pids).every(isGone)).toBe(true);
  });

  it('does not leave background processes behind', async () => {
    const script = `sleep 600 & echo '{"type":"output","name":"pid","content":'$!'}'; ${DONE}`;

    const turn = await runAgent(sh(script));

    const [event] = turn.events;
    expect(turn.outcome.status).toBe('done');
    expect(event).toMatchObject({ type: 'output', content: expect.any(Number) });
    expect(event?.type === 'output' && !isGone(Number(event.content))).toBe(false);
  });

  it('is killed when it ignores SIGTERM', async () => {
    const controller = new AbortController();
    const script = `trap '' TERM; echo '{"type":"heartbeat"}'; while :; do sleep 0.05; done`;

    const turn = await runAgent(sh(script), {
      signal: controller.signal,
      killGraceMs: 200,
      onEvent: async () => controller.abort(),
    });

    expect(turn.outcome.status).toBe('cancelled');
  });

  it('can clean up on SIGTERM', async () => {
    const script = `trap 'echo tidied >&2; exit 1' TERM; echo '{"type":"heartbeat"}'; while :; do sleep 0.05; done`;

    // Stopped as soon as its trap is set. The long grace period keeps the test stable.
    const turn = await runAgent(sh(script), {
      killGraceMs: 60_000,
      onEvent: () => Promise.reject(new Error('enough')),
    });

    expect(turn.outcome).toMatchObject({ failure: 'handler_failed', stderrTail: expect.stringContaining('tidied') });
  });

  it('is cancelled while a handler is stuck, after which nothing is handled', async () => {
    const controller = new AbortController();
    const stuck = deferred();
    // Written at once, so that the other events are pending while the first is handled.
    const script = `printf '{"type":"%s"}\\n' heartbeat heartbeat heartbeat; exec sleep 60`;

    const turn = await runAgent(sh(script), {
      signal: controller.signal,
      onEvent() {
        controller.abort();
        return stuck.promise;
      },
    });
    stuck.resolve();
    await sleep(50);

    expect(turn.outcome.status).toBe('cancelled');
    expect(turn.events).toHaveLength(1);
  });

  it('is not started if the turn was already cancelled', async () => {
    const turn = await runAgent(['no-such-program'], { signal: AbortSignal.abort() });

    expect(turn.outcome.status).toBe('cancelled');
  });

  it.each([
    ['stays', 'exec sleep 60'],
    ['talks on', 'yes'],
  ])('counts as done if it %s after its done event', async (_, script) => {
    const turn = await runAgent(sh(`${DONE}; ${script}`), { lingerMs: 200 });

    expect(turn.outcome).toMatchObject({ status: 'done' });
  });

  it('is not waited for if it left the group and keeps the output open', async () => {
    const turn = await runAgent(program('runaway.mjs'), { lingerMs: 5_000 });

    const [event] = turn.events;
    const pid = event?.type === 'output' ? Number(event.content) : Number.NaN;
    const stays = !isGone(pid);
    process.kill(pid);
    expect(turn.outcome).toMatchObject({ failure: 'ended_without_done' });
    expect(stays).toBe(true);
  });
});

function deferred(): { promise: Promise<void>; resolve: () => void } {
  let resolve: () => void = () => undefined;
  const promise = new Promise<void>((done) => {
    resolve = done;
  });
  return { promise, resolve };
}
