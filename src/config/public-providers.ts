// OpenID providers at which anyone can create an account.
const PUBLIC_HOSTS = [
  'accounts.google.com',
  'accounts.spotify.com',
  'api.login.yahoo.com',
  'appleid.apple.com',
  'codeberg.org',
  'discord.com',
  'dropbox.com',
  'facebook.com',
  'github.com',
  'gitlab.com',
  'huggingface.co',
  'id.twitch.tv',
  'linkedin.com',
  'login.docker.com',
  'login.live.com',
  'login.salesforce.com',
  'orcid.org',
  'paypal.com',
  'slack.com',
];

const MICROSOFT_HOST =
  /^(?:login\.microsoftonline\.(?:com|us)|login\.(?:microsoft\.com|windows\.net)|sts\.windows\.net)$/;
// The last one is the ID of the tenant that has all personal accounts.
const SHARED_TENANTS = ['common', 'organizations', 'consumers', '9188040d-6c67-4c5b-b112-36a304b66dad'];

export function isPublicProvider(issuer: string): boolean {
  if (!URL.canParse(issuer)) return false;
  const { hostname, pathname } = new URL(issuer);
  const host = hostname.replace(/^www\./, '');
  const [, tenant = ''] = pathname.toLowerCase().split('/');
  return PUBLIC_HOSTS.includes(host) || (MICROSOFT_HOST.test(host) && SHARED_TENANTS.includes(tenant));
}
