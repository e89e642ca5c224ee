// Reviews the diff of a pull request. Objects to changes of workflows, which run with the repository's secrets.
import { execFileSync } from 'node:child_process';
import { done, output, readPacket } from 'mandate/agent';

const { clone, number, base, sha } = (await readPacket()).inputs;
const git = (...args) => execFileSync('git', ['-C', clone, ...args], { encoding: 'utf8' });

git('fetch', '--quiet', 'origin', base, `refs/pull/${number}/head`);
// Without -z, git quotes unusual names. Without --no-renames, it omits the old name of a moved file.
const files = git('diff', '--name-only', '-z', '--no-renames', `${base}...${sha}`).split('\0').filter(Boolean);
const workflows = files.filter((file) => file.startsWith('.github/workflows/'));

const content =
  workflows.length === 0
    ? { verdict: 'approve', reason: `${files.length} changed files, and no workflow` }
    : { verdict: 'reject', reason: `changes ${workflows.join(', ')}` };
output({ name: 'vote', content });
done(content.reason);
