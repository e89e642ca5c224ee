/**
 * Shell commands for the package managers that ignore the usual variables. They run inside the sandbox, because only
 * there the address of its proxy is known. Java also ignores HOME.
 */
export const PROXY_SCRIPT = `export YARN_HTTP_PROXY="$HTTP_PROXY" YARN_HTTPS_PROXY="$HTTPS_PROXY"
login=\${HTTPS_PROXY%@*}
export SANDBOX_PROXY_PASSWORD="\${login##*:}" SANDBOX_PROXY_PORT="\${HTTPS_PROXY##*:}"
export JAVA_TOOL_OPTIONS="$JAVA_TOOL_OPTIONS -Duser.home=\\"$HOME\\" -Dmaven.repo.local=\\"$HOME/.m2/repository\\""
`;

export const MAVEN_SETTINGS = '.m2/settings.xml';

// Maven 3 reads the port before it inserts variables. On Linux, each sandbox has a network of its own with this port.
const PORT = process.platform === 'linux' ? '3128' : `\${env.SANDBOX_PROXY_PORT}`;

const MAVEN_PROXY = `<proxy><id>sandbox</id><host>127.0.0.1</host><port>${PORT}</port><username>srt</username><password>\${env.SANDBOX_PROXY_PASSWORD}</password><nonProxyHosts>localhost|127.0.0.1</nonProxyHosts></proxy>`;

/** Returns Maven's settings with the sandbox's proxy as the first one. Maven takes its password from nowhere else. */
export function addMavenProxy(settings: string): string {
  const text = settings.replaceAll(/<!--.*?-->|<proxies\s*\/>/gs, '');
  if (text.includes('<proxies>')) return text.replace('<proxies>', () => `<proxies>${MAVEN_PROXY}`);
  const whole = text.includes('</settings>') ? text : '<settings></settings>';
  return whole.replace('</settings>', () => `<proxies>${MAVEN_PROXY}</proxies></settings>`);
}
