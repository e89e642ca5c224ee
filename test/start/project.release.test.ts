// Follows "Deploy a project" in docs/operations/deploy.md, so each test continues where the previous one ended.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { reportNotRun } from '../support/not-run.ts';
import { until, within } from '../support/until.ts';
import { quoteGuide } from './support/deploy-guide.ts';
import { createSystemdMachine, HAS_SEPARATE_USERS, type SystemdMachine } from './support/systemd-machine.ts';

const PUBLIC_URL = 'https://mandate.example.org';
const READY = /^Ready/m;
// npm installs the project twice.
const SETUP_MS = 1_200_000;

const isLinux = process.platform === 'linux';
if (!isLinux) reportNotRun("the tests of a project's deployment, which need Linux");

let machine: SystemdMachine;
const tokens = { ada: '', lea: '' };

const as = (person: keyof typeof tokens) => createMandate({ url: machine.localUrl, token: tokens[person] });
const operate = (script: string) => machine.run('mandate', `export MANDATE_TOKEN=${tokens.ada}\n${script}`);
const readEffects = () => operate('touch "$CLOUD_LOG" && cat "$CLOUD_LOG"');

describe.skipIf(!isLinux)('the workflow template on a team server', () => {
  beforeAll(async () => {
    machine = await createSystemdMachine();
    await startServer();
    await createProject();
    await deployProject();
  }, SETUP_MS);
  afterAll(() => machine?.remove());

  it('passes the checks', async () => {
    await until('the worker', async () => (await operate('mandate doctor --json')).includes('recently polled'));

    const findings: { status: string }[] = JSON.parse(await operate('mandate doctor --json'));

    expect(findings.filter(({ status }) => status !== 'ok')).toEqual([]);
  });

  it("completes the client's run after a colleague's approvals, although Mandate restarts in between", async () => {
    const client = machine.run('ada', (await quoteWithKeys('npm run client')).replace('mdt_...', tokens.ada));
    const plan = await waitForRequest('Plan:', client);
    expect(plan.requester).toBe('ada');
    const unproven = machine.run('mandate', `mandate approve ${plan.requestId} --as lea`);
    await expect(unproven).rejects.toMatchObject({ exitCode: 3 });
    await expect(operate(`mandate approve ${plan.requestId}`)).rejects.toMatchObject({ exitCode: 3 });
    expect(await readEffects()).toBe('');

    await machine.run('root', 'systemctl restart mandate');
    await machine.getService('mandate').waitFor(READY);
    await approveAsLea(plan.requestId);
    await approveAsLea((await waitForRequest('Plan 2:', client)).requestId);

    expect(await within('the client', client)).toMatch(/^Run \S+: completed$/m);
    expect(await readEffects()).toMatch(/^web-4711: added 2\nweb-4712: added 2\ncheckout: posted .*$/);
    expect(JSON.parse(await operate('mandate ledger verify --json'))).toMatchObject({ ok: true });
  });

  it
    .runIf(HAS_SEPARATE_USERS)
    .each([
      'cat /var/lib/mandate/data/mandate.db',
      'cat /var/lib/mandate/data/payload-keys.json',
      'cat /etc/mandate.env',
      'touch /opt/oncall/mandate.rules.yaml',
      'touch /opt/oncall/src/actions/add-servers.ts',
    ])("doesn't let the worker's user run: %s", async (command) => {
    await expect(machine.run('oncall', command)).rejects.toThrow('Permission denied');
  });

  it("still passes the project's own tests", async () => {
    await expect(machine.run('root', 'cd oncall && npm test')).resolves.toContain('passed');
  });
});

async function startServer(): Promise<void> {
  await machine.run('root', quoteGuide('--home-dir /var/lib/mandate'));
  await machine.write('root', '/etc/systemd/system/mandate.service', quoteGuide('User=mandate'));
  await machine.run('root', quoteGuide('systemctl enable --now mandate'));
  await machine.getService('mandate').waitFor(READY);
  tokens.ada = await signIn(machine.getService('mandate').log);
}

async function createProject(): Promise<void> {
  await machine.run('root', quoteGuide('mandate new oncall'));
  await machine.run(
    'root',
    `cd oncall
    sed -i 's/approvers: .*/${quoteGuide('approvers: [lea]').trim()}/' pipeline.yaml
    echo '${quoteGuide('approvers: [lea]')}' >> mandate.rules.yaml
    git init
    git add .
    git -c user.name=ada -c user.email=ada@example.org commit --message 'Add the project'`,
  );
}

async function deployProject(): Promise<void> {
  await machine.run('root', quoteGuide('git clone').replace('URL_OF_PROJECT', './oncall'));
  await machine.run('root', quoteGuide('systemctl restart mandate'));
  await machine.getService('mandate').waitFor(READY);
  await machine.write('root', '/etc/systemd/system/oncall.service', quoteGuide('User=oncall'));
  await machine.run('root', await quoteWithKeys('systemctl enable --now oncall'));
  tokens.lea = await signIn(await operate(quoteGuide('mandate people invite lea')));
}

async function quoteWithKeys(text: string): Promise<string> {
  return quoteGuide(text).replace("'PAYLOAD_KEYS'", `'${(await operate('mandate payload-keys')).trim()}'`);
}

/** Opens the link in a command's output, and returns the personal token. */
async function signIn(printed: string): Promise<string> {
  const body = new URLSearchParams({ token: /\/sign-in#(\S+)/.exec(printed)?.[1] ?? '' });
  const welcome = await fetch(`${machine.localUrl}/sign-in`, { method: 'POST', headers: { origin: PUBLIC_URL }, body });
  return /name="token" value="([^"]*)"/.exec(await welcome.text())?.[1] ?? '';
}

function waitForRequest(title: string, client: Promise<string>) {
  return Promise.race([
    until(`the request "${title}"`, async () => (await as('lea').inbox()).find((item) => item.title.startsWith(title))),
    client.then((printed) => Promise.reject(new Error(`The client ended early:\n${printed}`))),
  ]);
}

async function approveAsLea(requestId: string): Promise<void> {
  await machine.run('ada', `MANDATE_URL=${machine.localUrl} MANDATE_TOKEN=${tokens.lea} mandate approve ${requestId}`);
}
