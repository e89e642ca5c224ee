import type { AlertWording, Notification } from '../contract/notification.ts';
import { asText } from '../values/own-value.ts';

// FOR OLD ROWS. Versions up to 0.5.0 stored only these sentences, which can no longer change.

const SUMMED_BUDGET = /its budget of (\S+ of .+)\. Beyond it, approvers are asked\.$/;
const EXPIRED_REQUEST = /nobody decided in time\. The request has ended as expired\((\w+)\)\./;
const OVERDUE_TITLE = /^.*(?=: (?:no decision yet|nobody decided in time)\. )/s;
const EXPIRED_CALL = /^A call of .+? has expired without running: .*\.(?= It was a)/s;

/** Returns the wording of an alert that was queued before the upgrade. */
export function inferAlertWording(
  { class: type, subject, message, details }: Notification,
  describeExpiry: (applied: string) => string,
): AlertWording {
  const action = `${asText(details['kind'])} ${subject}`;
  switch (type) {
    case 'effect_unknown': {
      const short = message.replace(` is unknown: ${asText(details['error'])} Check`, ' is unknown. Check');
      return { named: splitAround(short, action), omitsError: message.startsWith('The outcome of ') };
    }
    case 'effect_refused': {
      const plain = message
        .replace(EXPIRED_CALL, () => `${action} has expired without running.`)
        .replace(/ was approved but not executed \(\w+\):/, " was approved but didn't run:");
      return { named: splitAround(plain, action) };
    }
    case 'request_overdue': {
      const reword = (text: string): string =>
        text.replace(EXPIRED_REQUEST, (_, applied: string) => describeExpiry(applied));
      if (!OVERDUE_TITLE.test(message)) return {};
      return { text: reword(message), named: ['', reword(message.replace(OVERDUE_TITLE, ''))] };
    }
    case 'approval_undelivered': {
      const text = message.replace(/ \(P\d\)(?= was delivered over)/, '');
      return { text, named: splitAround(text, `Request ${subject}`) };
    }
    case 'decision_refused':
    case 'order_refused': {
      const text = message.replace(/ was refused as \w+:/, ' was refused:');
      return { text, named: splitAround(text, `request ${asText(details['requestId'])}`) };
    }
    case 'limit_near': {
      const text = message.replace(SUMMED_BUDGET, "a budget. Once it's used up, calls need approval.");
      return { text, budget: SUMMED_BUDGET.exec(message)?.[1] };
    }
    default:
      return {};
  }
}

/** Returns whether the error of a gate without an `errorCode` says that its request expired. */
export function saysGateExpired(error = ''): boolean {
  return error.startsWith('No approver decided before the deadline.');
}

function splitAround(text: string, name: string): AlertWording['named'] {
  const start = text.indexOf(name);
  return start === -1 ? undefined : [text.slice(0, start), text.slice(start + name.length)];
}
