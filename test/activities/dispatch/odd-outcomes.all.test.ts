import { expect, it, onTestFinished } from 'vitest';
import type { ExecutionResult } from '../../../src/kinds/define-kind.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { openDesk } from '../../support/desk.ts';
import { aPayment, configurePayKind } from '../../support/scripted-kind.ts';

const ODD = 'a\0b\ud83dc';

describeOnEachDatabase('the outcome of a kind', (fresh) => {
  it.each<[string, ExecutionResult, object]>([
    ['receipt', { happened: { id: 7, text: ODD } }, { status: 'completed', receipt: { id: 7, text: 'a\0b\ufffdc' } }],
    ['failure', { failed: ODD }, { status: 'completed_with_error' }],
    ['reason for a hold', { failed: ODD, holdSeconds: 60 }, { status: 'completed_with_error' }],
  ])('is recorded with NUL and half an emoji in its %s', async (_, result, expected) => {
    const desk = await openDesk({}, (await fresh()).location);
    onTestFinished(() => desk.close());
    configurePayKind(() => result);

    expect(await desk.follow(aPayment())).toMatchObject(expected);
  });
});
