// Starts the shell script in its argument as a worker would, and passes on its output.
import { startProgram } from '../../../../src/agent-runtime/command/process.ts';

const command = ['sh', '-c', process.argv[2] ?? ''];
const env = { PATH: process.env['PATH'] ?? '' };
const program = await startProgram({ command, cwd: process.cwd(), env, killGraceMs: 2_000 });
if ('failure' in program) throw new Error(program.message);
program.stdout.pipe(process.stdout);
