// Stops reading its input, and prints whether descriptor 0 is still taken when it exits.
import { fstatSync } from 'node:fs';
import { InputLines } from '../../../../src/cli/run/typed-lines.ts';

new InputLines(() => undefined).closeStandardInput();
process.once('beforeExit', () => {
  fstatSync(0);
  process.stdout.write('taken');
});
