import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { startNtfy, type Ntfy } from '../../support/ntfy.ts';
import { until } from '../../support/until.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

describe.skipIf(inject('ntfy') === '')('a new user with a phone', () => {
  let ntfy: Ntfy;
  let receiver: Receiver;
  let cli: Cli;
  beforeAll(async () => {
    ntfy = await startNtfy();
    receiver = await startReceiver();
    cli = await openCli({ ...receiver.env, MANDATE_NTFY_URL: ntfy.url, MANDATE_NTFY_TOKEN: ntfy.token });
  });
  afterAll(async () => {
    await cli.remove();
    await receiver.close();
    await ntfy.remove();
  });

  it('approves an action of "mandate dev" with one tap, and reads there how the run ended', async () => {
    const dev = cli.start(['dev', '--json']);
    await dev.sees(/Ready\. Stop with Ctrl-C/);

    await cli.json(['people', 'add', 'ana']);
    const { topic } = await cli.json<{ topic: string }>(['people', 'phone', 'ana']);
    const order = ['run', cli.file('pipeline.yaml'), '-i', `url=${receiver.url}/ok`, '--as', 'ana', '--detach'];
    const { runId } = await cli.json<{ runId: string }>(order);
    const asked = await until('the request on the phone', async () =>
      (await ntfy.messages(topic)).find(({ actions = [] }) => actions.length > 0),
    );
    await ntfy.tap(asked, 'Approve');

    const ended = await until('the end on the phone', async () =>
      (await ntfy.messages(topic)).find(({ message }) => message.startsWith('Completed: ')),
    );
    expect(ended.message).toContain(`Read the report with: mandate report ${runId}`);
    dev.kill('SIGINT');
    await dev.ended();
  });
});
