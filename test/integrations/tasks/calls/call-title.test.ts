import { expect, it } from 'vitest';
import { createCallTitle } from '../../../../src/integrations/tasks/calls/describe-call.ts';

const titleOf = (tool: string, input: Record<string, string>, folder = '/home/ana/shop'): string =>
  createCallTitle({ client: 'claude', session: 's', folder, tool, input });

it.each([
  ['/home/ana/shop/src/cart.js', 'Edit src/cart.js'],
  ['src/cart.js', 'Edit src/cart.js'],
  ['/home/ana/shop-old/cart.js', 'Edit /home/ana/shop-old/cart.js'],
  ['/home/ana/shop/../.bashrc', 'Edit ../.bashrc'],
  ['/home/ana/shop//etc/hosts', 'Edit /home/ana/shop//etc/hosts'],
  ['/home/ana/shop/~/.bashrc', 'Edit /home/ana/shop/~/.bashrc'],
  [
    '/home/ana/shop/packages/checkout/src/payment-methods/card.ts',
    'Edit card.ts in packages/checkout/src/payment-methods',
  ],
  ['/home/ana/.config/Code/User/profiles/settings.json', 'Edit settings.json in /home/ana/.config/Code/User/profiles'],
])('keeps the name of %s near the start of the title', (file, title) => {
  expect(titleOf('Edit', { file_path: file })).toBe(title);
});

it('shortens a path of Windows', () => {
  expect(titleOf('Write', { file_path: String.raw`C:\shop\src\a.js` }, String.raw`C:\shop`)).toBe(
    String.raw`Write src\a.js`,
  );
});

it('leaves a command as the agent wrote it', () => {
  expect(titleOf('Bash', { command: 'rm /home/ana/shop/cart.js' })).toBe('rm /home/ana/shop/cart.js');
});
