import type { AgentStage } from '../contract/run/pipeline.ts';

/** The usual names of this machine. */
export const LOCAL_NAMES = ['localhost', '127.0.0.1', '[::1]'];

export const ALL_PORTS_RISK = 'With all local ports open, the agent could approve its own work.';

/** Splits an entry of `sandbox.hosts`. */
export function parseHost(host: string): { name: string; port: number | undefined; isLocal: boolean } {
  const [, name = '', port] = /^(.*?)(?::(\d+))?$/s.exec(host.toLowerCase()) ?? [];
  const isLocal = /^(?:(?:.*\.)?localhost|127(?:\.\d+){3}|0\.0\.0\.0|\[::1?\])$/.test(name);
  return { name, port: port === undefined ? undefined : Number(port), isLocal };
}

export function opensAllPorts(host: string): boolean {
  const { port, isLocal } = parseHost(host);
  return isLocal && port === undefined;
}

export function listDeclaredHosts({ sandbox }: Pick<AgentStage['agent'], 'sandbox'>): readonly string[] {
  return typeof sandbox === 'object' ? sandbox.hosts : [];
}

/** Returns sentences for reviewers about what was opened for a coding agent. */
export function listAccess({ agent, repository }: Pick<AgentStage, 'agent' | 'repository'>): string[] {
  const hosts = listDeclaredHosts(agent);
  const read = [...(repository?.copy ?? []), ...agent.environment];
  return [
    ...(hosts.length > 0 ? [`The agent could reach ${hosts.join(', ')}.`] : []),
    ...(hosts.some(opensAllPorts) ? [ALL_PORTS_RISK] : []),
    ...(read.length > 0 ? [`The agent could read ${read.join(', ')}.`] : []),
  ];
}
