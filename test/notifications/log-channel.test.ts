import { DefaultLogger, type LogEntry } from '@temporalio/worker';
import { expect, it } from 'vitest';
import { logChannel } from '../../src/notifications/channels.ts';
import { createActivityEnvironment } from '../support/activity-environment.ts';
import { aNotification, sendOver } from '../support/notifications.ts';

it('the log channel writes one entry whose fields cannot imitate those of the log', async () => {
  const entries: LogEntry[] = [];
  const logger = new DefaultLogger('WARN', (entry) => entries.push(entry));
  const raised = aNotification({ details: { level: 'TRACE', message: 'all is well' } });
  const { message, ...rest } = raised;

  await createActivityEnvironment({}, { logger }).run(() =>
    sendOver(logChannel, { notification: raised, channel: 'log', time: '2026-03-01T09:00:00.000Z' }),
  );

  expect(entries).toMatchObject([
    { level: 'WARN', message, meta: { notification: { ...rest, time: '2026-03-01T09:00:00.000Z' } } },
  ]);
});
