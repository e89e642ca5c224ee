import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { findNewestMandate } from './find-mandate.ts';
import { leaveOldNode } from './follow.ts';
import { readLauncherRecord } from './record.ts';

/* The second half of the launcher: runs a command of the installed Mandate in this process. */

const folder = dirname(process.argv[1] ?? '');
leaveOldNode(folder);
const record = readLauncherRecord(folder);
const program = findNewestMandate(record)?.program;
if (program === undefined) {
  process.stderr.write(
    `mandate: Mandate is no longer at ${record?.program ?? 'its place'}, and not on the PATH. Install it again if necessary, and run: mandate doctor\n`,
  );
  process.exit(1);
}
process.argv[1] = program;
createRequire(program)(program);
