import { parseRemoteAddress } from './address.ts';

/** A repository on a server that has pull requests. */
export interface Forge {
  /** Undefined for a server with a name of its own, which may be any of these products. */
  readonly product: keyof typeof PRODUCTS | undefined;
  readonly host: string;
  /** Such as `acme/shop`. */
  readonly repo: string;
  /** The repository's page. */
  readonly url: string;
}

/** The hosts of each product, and the path of its form for a new pull request. */
const PRODUCTS = {
  github: {
    hosts: /^github\.|\.ghe\.com$/,
    form: (base: string, head: string) => `compare/${encodePath(base)}...${encodePath(head)}?expand=1`,
  },
  gitlab: {
    hosts: /^gitlab\./,
    form: (base: string, head: string) =>
      `-/merge_requests/new?${new URLSearchParams({ 'merge_request[source_branch]': head, 'merge_request[target_branch]': base }).toString()}`,
  },
  bitbucket: {
    hosts: /^bitbucket\.org$/,
    form: (base: string, head: string) =>
      `pull-requests/new?${new URLSearchParams({ source: head, dest: base }).toString()}`,
  },
  gitea: {
    hosts: /^(?:codeberg|gitea|forgejo)\./,
    form: (base: string, head: string) => `compare/${encodePath(base)}...${encodePath(head)}`,
  },
} as const;

// People with several accounts give github.com other names in their SSH configuration, such as github-work.
const GITHUB_ALIAS = /^(?:ssh\.)?github(?:\.com)?(?:[-_][\w-]+)?$/;

/** Returns where the pull requests of a remote are, or undefined for a folder. */
export function findForge(remote: string): Forge | undefined {
  const address = parseRemoteAddress(remote);
  if (address === undefined) return undefined;
  const isHttp = /^https?:/i.test(remote) && URL.canParse(remote);
  const host = !isHttp && GITHUB_ALIAS.test(address.host) ? 'github.com' : address.host;
  const product = (Object.keys(PRODUCTS) as (keyof typeof PRODUCTS)[]).find((name) => PRODUCTS[name].hosts.test(host));
  const origin = isHttp ? new URL(remote).origin : `https://${host}`;
  return { product, host, repo: address.path, url: `${origin}/${address.path}` };
}

/**
 * Returns the page on which a person opens the pull request for a branch, if the product is known. GitLab and Bitbucket
 * have that page in the fork.
 */
export function findFormUrl(forge: Forge, base: string, head: string, upstream = forge): string | undefined {
  const { product, repo } = forge;
  if (product === undefined) return undefined;
  const isInUpstream = upstream.repo !== repo && (product === 'github' || product === 'gitea');
  const [url, owner] = isInUpstream ? [upstream.url, `${repo.split('/')[0]}:`] : [forge.url, ''];
  return `${url}/${PRODUCTS[product].form(base, owner + head)}`;
}

function encodePath(branch: string): string {
  return branch.split('/').map(encodeURIComponent).join('/').replace('%3A', ':');
}
