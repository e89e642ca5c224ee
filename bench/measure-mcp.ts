import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Client } from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import { repeatMeasurement } from './repeat-measurement.ts';
import { median } from './statistics.ts';

const PROGRAM = fileURLToPath(new URL('../bin/mandate.js', import.meta.url));
const SERVER = fileURLToPath(new URL('../examples/mcp/bank.mjs', import.meta.url));
const RULES = 'version: 2\nextends: built-in\nallow:\n  - { tool: bank/pay, when: input.amount <= 50 }\n';
const FURTHER_SESSIONS = 5;

/** What the relay adds to a reading call, and the memory that it needs for a session. */
export async function measureMcp({ folder }: BenchEnvironment, calls: number): Promise<Figure[]> {
  const cwd = path.join(folder, 'mcp-project');
  const env = { ...process.env, MANDATE_DATA: path.join(folder, 'mcp-data') };
  await mkdir(cwd);
  await writeFile(path.join(cwd, 'mandate.rules.yaml'), RULES);
  const clients: Client[] = [];
  const connect = async (args: string[]): Promise<{ pid: number; timeCall: () => Promise<number> }> => {
    const client = new Client({ name: 'bench', version: '1' });
    const transport = new StdioClientTransport({ command: process.execPath, args, cwd, env });
    clients.push(client);
    await client.connect(transport);
    const timeCall = async (): Promise<number> => {
      const began = performance.now();
      const { isError, content } = await client.callTool({ name: 'balance' });
      if (isError === true) throw new Error(`A reading call failed: ${JSON.stringify(content)}`);
      return performance.now() - began;
    };
    await timeCall();
    return { pid: transport.pid ?? 0, timeCall };
  };
  const pipe = [PROGRAM, 'mcp', '--no-start', '--for', `'${process.execPath}' '${SERVER}'`];
  const dev = spawn(process.execPath, [PROGRAM, 'dev'], { env, stdio: ['ignore', 'ignore', 'pipe'] });
  try {
    for await (const line of createInterface(dev.stderr)) if (line.startsWith('Ready')) break;
    dev.stderr.resume();
    const [direct, governed] = [await connect([SERVER]), await connect(pipe)];
    const times = await repeatMeasurement(calls, async () => ({
      bare: await direct.timeCall(),
      mandate: await governed.timeCall(),
    }));
    const [bare, mandate] = [median(times.map((each) => each.bare)), median(times.map((each) => each.mandate))];
    const before = await readMegabytes(dev.pid);
    await repeatMeasurement(FURTHER_SESSIONS, () => connect(pipe));
    const share = Math.max(0, (await readMegabytes(dev.pid)) - before) / FURTHER_SESSIONS;
    return [
      {
        name: 'reading MCP call, p50',
        unit: 'ms',
        bare,
        mandate,
        goal: { atMost: 4 },
      },
      {
        name: 'memory of an MCP session',
        unit: 'MB',
        bare: undefined,
        mandate: (await readMegabytes(governed.pid)) + (await readHelpers(governed.pid)) + share,
        goal: { valueAtMost: 60 },
        note: 'the pipe after these calls, its watching shell, and what Mandate grows by; without the server',
      },
    ];
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    dev.kill('SIGTERM');
    await once(dev, 'exit');
  }
}

/** Returns the megabytes of the processes that a pipe has started beside the server. */
async function readHelpers(pid: number): Promise<number> {
  const { stdout } = await promisify(execFile)('ps', ['-A', '-ww', '-o', 'ppid=', '-o', 'rss=', '-o', 'args=']);
  const rows = stdout.split('\n').flatMap((row) => (row.includes(SERVER) ? [] : [row.trim().split(/\s+/).map(Number)]));
  return rows.reduce((sum, [parent, kilobytes = 0]) => sum + (parent === pid ? kilobytes / 1_024 : 0), 0);
}

async function readMegabytes(pid: number | undefined): Promise<number> {
  const { stdout } = await promisify(execFile)('ps', ['-o', 'rss=', '-p', String(pid)]);
  return Number(stdout) / 1_024;
}
