import type { Client } from '@temporalio/client';
import { waitAtMost } from '../lib/wait.ts';
import type { Answer } from '../notifications/channel.ts';
import { createChannels, type Channels } from '../notifications/channels.ts';
import { createMailCodeDeriver } from '../notifications/mail-secret.ts';
import { startReplyWorkflowForAnswer } from '../activities/reply/take-answer.ts';
import type { Config } from '../config/config.ts';
import { readOutgoingMailSettings } from '../config/mail.ts';
import type { Store } from '../store/open.ts';
import { isMailReaderRunning } from './mail-presence.ts';
import { runInBackground, type BackgroundTask } from './role-worker.ts';

/** Creates the configured channels. Without outgoing mail, a secret from the database signs the codes in messages. */
export async function createConfiguredChannels(
  config: Config,
  store: Pick<Store, 'addresses'>,
  client: Client,
): Promise<Channels> {
  const mailServer = readOutgoingMailSettings(config.mail);
  const secret = await store.addresses.ensureSigningSecret();
  const codes = createMailCodeDeriver(mailServer?.secret ?? secret, mailServer?.from);
  const answerKey = createMailCodeDeriver(secret);
  // The mailbox's settings are a secret of the role `mail`, which may run in another process.
  const isMailRead = async (): Promise<boolean> => config.mail.imapUrl !== undefined || isMailReaderRunning(client);
  return createChannels(
    { ...config.notifications, mailServer, isMailRead },
    { codes, answerKey, page: config.page.url },
  );
}

export interface AnswerListenerOptions {
  readonly client: Client;
  readonly store: Pick<Store, 'addresses' | 'mails'>;
  readonly channels: Channels;
  readonly onTrouble: (trouble: unknown) => void;
}

const SECOND_ANSWER_WAITS_MS = 10_000;

/** Receives the answers of all channels that keep a connection open for them. */
export function listenForAnswers({ client, store, channels, onTrouble }: AnswerListenerOptions): BackgroundTask {
  const { answerKey, byName } = channels;
  const listening = [...byName.values()].flatMap(({ name, receiveAnswersUntilAborted }) => {
    if (receiveAnswersUntilAborted === undefined || answerKey === undefined) return [];
    const listActiveAddresses = async (): Promise<string[]> =>
      (await store.addresses.listForActivePeople(name)).map(({ address }) => address);
    const judging = new Map<string, Promise<unknown>>();
    const startReplyWorkflowInOrder = async (answer: Answer): Promise<void> => {
      // A person's first answer to a message counts, so the second one must not overtake it.
      const key = `${answer.code} ${answer.from ?? ''}`;
      const first = judging.get(key);
      if (first !== undefined) await waitAtMost(first, SECOND_ANSWER_WAITS_MS, undefined);
      const reply = await startReplyWorkflowForAnswer(name, answer, { client, store, answerKey });
      if (reply === undefined) return;
      const judged = reply.result().catch(() => undefined);
      judging.set(key, judged);
      void judged.then(() => judging.get(key) === judged && judging.delete(key));
    };
    return [
      runInBackground(
        (signal) =>
          receiveAnswersUntilAborted({
            onAnswer: startReplyWorkflowInOrder,
            onTrouble,
            listAddresses: listActiveAddresses,
            signal,
          }),
        onTrouble,
      ),
    ];
  });
  return {
    async stop() {
      await Promise.all(listening.map((each) => each.stop()));
    },
  };
}
