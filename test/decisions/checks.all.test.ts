import { afterAll, beforeAll, expect, it } from 'vitest';
import { withEnoughTime } from '../support/enough-time.ts';
import { startOffice, type Office } from './office.ts';
import { createRules, createScene, type Scene } from './scene.ts';
import { WAYS, type Way } from './ways.ts';

interface Check {
  readonly play: (scene: Scene) => Promise<string>;
  /** The result in the web UI, in a terminal, by email, in Slack, on a phone and by signal. */
  readonly result: string;
  readonly except?: readonly (readonly [ways: readonly Way[], result: string, reason: string])[];
}

const MESSAGES = ['email', 'slack', 'phone'] as const;
const aNote = (payload: Record<string, string>) => ({ action: { kind: 'note', target: {}, payload } });

const CHECKS: Readonly<Record<string, Check>> = {
  'someone who is no longer an approver': {
    async play({ readRequest, changePerson, person }) {
      const { decide } = await readRequest();
      await changePerson({ leave: [person] });
      return decide();
    },
    result: 'NotAnApprover',
  },
  'a disabled approver': {
    async play({ readRequest, changePerson }) {
      const { decide } = await readRequest();
      await changePerson({ active: false });
      return decide();
    },
    result: 'NotAnApprover',
    except: [[['web'], 'signed out', 'Disabling a person ends their sessions.']],
  },
  "the approver's own request": {
    play: async ({ readRequest, person }) => (await readRequest({ requester: person })).decide(),
    result: 'SelfApproval',
    except: [[MESSAGES, 'not offered', 'Only people who can decide get a message.']],
  },
  'the version before an edit, and then the current one': {
    async play({ readRequest, read, approveAsTom }) {
      const stale = await readRequest({ editable: ['text'], rule: { quorum: 2 } });
      await approveAsTom(stale.id, { text: 'Ship it on Tuesday.' });
      const current = await read(stale.id);
      expect(current.text).toContain('Tuesday');
      return `${await stale.decide()}, ${await current.decide()}`;
    },
    result: 'DigestMismatch, accepted',
  },
  'an approval after the deadline': {
    async play({ readRequest, waitForEnd }) {
      let outcome = '';
      await withEnoughTime(async (timeoutSeconds) => {
        const dueMs = Date.now() + timeoutSeconds * 1_000;
        const { id, decide } = await readRequest({ timeoutSeconds });
        const isReadInTime = Date.now() < dueMs;
        await waitForEnd(id);
        outcome = await decide();
        return isReadInTime;
      });
      return outcome;
    },
    result: 'TooLate',
    except: [[['signal'], 'no workflow', 'Temporal refuses a signal once the workflow has ended.']],
  },
  'a tool call with facts': {
    play: async ({ readRefund }) => (await readRefund({}, { isShipped: false })).decide(),
    result: 'accepted',
    except: [[MESSAGES, 'not_shown', 'Messages never include facts.']],
  },
  'a second vote': {
    async play({ readRequest }) {
      const { decide } = await readRequest({ rule: { quorum: 2 } });
      expect(await decide()).toBe('accepted');
      return decide();
    },
    result: 'AlreadyVoted',
    except: [[MESSAGES, 'used_token', "A message's code only works once."]],
  },
  'an approval without its required reason, and then with it': {
    async play({ readRequest }) {
      const { decide } = await readRequest({ rule: { needsReason: true } });
      return `${await decide()}, ${await decide({ reason: 'I read it' })}`;
    },
    result: 'Invalid, accepted',
    except: [[['phone'], 'not offered, not offered', "A phone's buttons can't ask for a reason."]],
  },
  'a rejection without a reason': {
    play: async ({ readRequest }) => (await readRequest()).decide({ verdict: 'reject' }),
    result: 'Invalid',
    except: [[MESSAGES, 'accepted', 'The approver might miss a refusal, and the rejection would be lost.']],
  },
  'an irreversible action': {
    play: async ({ readRequest }) => (await readRequest({ irreversible: true })).decide({ reason: 'I read it' }),
    result: 'accepted',
    except: [
      [['web'], 'asks to confirm', 'The next request opens in the same place, so a stray click could approve it.'],
      [['phone'], 'not offered', 'Whoever runs the ntfy server could press the button, so people have to opt in.'],
    ],
  },
  'an edit that the rules deny, one to a fraction of a cent, and a valid one': {
    async play({ readRefund, way }) {
      const { decide } = await readRefund();
      const edit = (cents: number) => decide({ edits: { amount: way === 'web' ? cents / 100 : cents } });
      return [await edit(95_000), await edit(450.25), await edit(450)].join(', ');
    },
    result: 'Invalid, Invalid, accepted',
    except: [[MESSAGES, 'not offered, not offered, not offered', 'A message has no fields to edit.']],
  },
  'a secret argument': {
    async play({ readRequest }) {
      const { text, decide } = await readRequest(aNote({ password: 'hunter2' }));
      return `${text.includes('hunter2') ? 'shown' : 'hidden'}, ${await decide()}`;
    },
    result: 'shown, accepted',
    except: [[MESSAGES, 'hidden, accepted', 'Other companies deliver and store messages.']],
  },
  'a text that contains a credential': {
    async play({ readRequest }) {
      const { text, decide } = await readRequest(aNote({ text: 'Sign in with password=hunter2 today.' }));
      const outcome = await decide();
      if (outcome !== 'accepted') expect(await decide({ verdict: 'reject', reason: 'No' })).toBe('accepted');
      return `${text.includes('hunter2') ? 'shown' : 'hidden'}, ${outcome}`;
    },
    result: 'shown, accepted',
    except: [[MESSAGES, 'hidden, not_shown', 'The hidden part could say anything, so the message can only reject.']],
  },
  "a diff that isn't on this machine": {
    async play({ readRequest }) {
      const action = { kind: 'git_push', target: {}, payload: { diff: `sha256:${'5'.repeat(64)}` } };
      return (await readRequest({ action })).decide();
    },
    result: 'not_shown',
    except: [[['terminal', 'signal'], 'accepted', "The approver may have read it on the agents' machine."]],
  },
  'a possible duplicate without a warning, and then with one': {
    async play({ readRefund, payRewordedCopy, refund }) {
      const unwarned = await readRefund();
      await payRewordedCopy();
      const first = `${await unwarned.decide()}, ${(await refund()).status}`;
      const warned = await readRefund();
      expect(warned.text).toMatch(/Possible duplicate|"concern"/);
      return `${first}; ${await warned.decide()}, ${(await refund()).status}`;
    },
    result: 'accepted, waiting; accepted, run',
    except: [[['web'], 'shows the warning, waiting; accepted, run', 'The approver is still there to read it.']],
  },
  'a possible duplicate that was paid before the approver opened the request': {
    async play({ readRefund, read, payRewordedCopy, refund }) {
      const { id } = await readRefund();
      await payRewordedCopy();
      return `${await (await read(id)).decide()}, ${(await refund()).status}`;
    },
    result: 'accepted, run',
    except: [[MESSAGES, 'accepted, waiting', 'The message was sent earlier, so it has no warning.']],
  },
};

let office: Office;
beforeAll(async () => {
  office = await startOffice();
});
afterAll(() => office.stop());

const ways = Object.keys(WAYS) as Way[];
const rows = Object.entries(CHECKS).map(([name, check], row) => [name, check, row] as const);

it.each(rows)('checks %s', async (_name, { play, result, except = [] }, row) => {
  const scenes = ways.map((way) => createScene(office, way, `${way}${row}`));
  for (const { person } of scenes) await office.addPerson(person);
  office.world.writeRules(createRules(scenes.map(({ person }) => person)));

  const results = await Promise.all(scenes.map(async (scene) => `${scene.way}: ${await play(scene)}`));

  expect(results).toEqual(ways.map((way) => `${way}: ${except.find(([some]) => some.includes(way))?.[1] ?? result}`));
});

it('presents a correction as one in the terminal', async () => {
  await office.addPerson('editor');
  office.world.writeRules(JSON.stringify({ ...JSON.parse(createRules(['editor'])), approvers: ['editor'] }, null, 1));
  const { readRefund } = createScene(office, 'terminal', 'editor');
  const draft = await readRefund({ amount: 24_900, note: 'Hello\nwet box' });
  await draft.decide({ verdict: 'reject', reason: 'Request changes: Offer less.' });

  const { text } = await readRefund({ amount: 9_900, note: 'Hello\ndamp box' });

  expect(draft.text).not.toContain('sent back');
  expect(text.replaceAll(/\s+/g, ' ')).toContain(
    `${draft.id} feedback editor asked: | Offer less. changes Amount: | - 249.00 EUR | + 99.00 EUR Note: | - wet box | + damp box`,
  );
});
