import { Webhook } from 'standardwebhooks';
import { listSecrets } from '../../packages/tools/shared/rotated-secret.ts';

/** Returns the headers of Standard Webhooks for a body, with a signature by each secret of the setting. */
export function signWebhook(setting: string, id: string, body: string): Record<string, string> {
  const now = new Date();
  return {
    'webhook-id': id,
    'webhook-timestamp': String(Math.floor(now.getTime() / 1_000)),
    'webhook-signature': listSecrets(setting)
      .map((secret) => new Webhook(secret).sign(id, now, body))
      .join(' '),
  };
}
