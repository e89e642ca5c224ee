import { expect, it } from 'vitest';
import { listContextMembers, withholdContext } from '../../packages/tools/later/run-context.ts';

function withheld(): { configurable: Record<string, unknown> } {
  const runtime = { configurable: { thread_id: 'chat' } };
  const members = listContextMembers({ 'configurable.tenant': 'acme', 'configurable.region': 'eu' });
  withholdContext('refund', runtime, members!);
  return runtime;
}

it.each(['tenant', 'region'])('throws when the missing setting %s is read', (name) => {
  const { configurable } = withheld();

  expect(configurable['thread_id']).toBe('chat');
  expect(() => configurable[name]).toThrow('runtime');
});

it('lets the settings be copied, and throws when a copied value is used', () => {
  const copy = { ...withheld().configurable };

  expect(copy['thread_id']).toBe('chat');
  expect(() => JSON.stringify(copy['tenant'])).toThrow('runtime');
  expect(() => String(copy['region'])).toThrow('runtime');
});
