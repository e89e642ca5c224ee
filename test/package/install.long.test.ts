import { checkInstallation, packTarball } from './check-installation.ts';

checkInstallation(packTarball, ['docs/start/task.md', 'docs/start/coding-agent.md', 'docs/start/tools.md']);
