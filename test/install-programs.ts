// Installs the programs and packages of the long tests ahead. A test would also install them, but that takes the
// processor from the tests beside it, which then miss their deadlines. With the argument `guarantees`, it only
// installs what those need.
import pLimit from 'p-limit';
import { getCacheFolder } from '../src/config/cache-folder.ts';
import { ensureTemporal } from '../src/dev/temporal-binary.ts';
import { CODING_AGENTS, installCodingAgent } from './agents/support/coding-agents.ts';
import { installFrameworks } from './agents/support/frameworks.ts';
import { installCompose } from './docker/install-compose.ts';
import {
  installApiServers,
  installConformanceSuite,
  installGitServer,
  installOAuthExample,
  installPlaywrightServer,
  installRealServers,
  installSqliteServer,
} from './integrations/mcp/support/real-servers.ts';
import { COMMONJS_TOOLS } from './package/commonjs.ts';
import { installNpmPackages } from './support/npm-packages.ts';
import { installNtfy } from './support/ntfy-notice.ts';
import { findPrometheus } from './support/prometheus.ts';
import { GOOGLE_ADK, installPythonPackages, PYTEST, PYTHON_FRAMEWORKS } from './support/python.ts';
import { installVerdaccio } from './support/verdaccio.ts';
import { INTEGRATIONS, PYTHON_INTEGRATIONS } from './temporal-plugin/integrations.ts';

const { env } = process;
const onProgress = (line: string): void => void process.stderr.write(`${line}\n`);

const installTemporal = () => ensureTemporal({ env, cacheFolder: getCacheFolder(env), onProgress });

const INSTALLATIONS: readonly (() => Promise<unknown>)[] = [
  installFrameworks,
  () => installPythonPackages(PYTHON_FRAMEWORKS),
  () => installPythonPackages(PYTHON_INTEGRATIONS),
  () => installPythonPackages(GOOGLE_ADK),
  () => installPythonPackages(PYTEST),
  () => installNpmPackages(INTEGRATIONS),
  () => installNpmPackages(COMMONJS_TOOLS),
  installVerdaccio,
  () => installCodingAgent(CODING_AGENTS.claude),
  installRealServers,
  installPlaywrightServer,
  installApiServers,
  installGitServer,
  installSqliteServer,
  installConformanceSuite,
  installOAuthExample,
  installTemporal,
  installNtfy,
  installCompose,
  () => findPrometheus('promtool'),
];

const needed = process.argv[2] === 'guarantees' ? [installTemporal] : INSTALLATIONS;
// Several at once, because each waits for its registry for much of its time.
await pLimit(5).map(needed, (install) => install());
