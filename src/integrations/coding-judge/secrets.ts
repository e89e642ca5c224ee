/** The file in the folder of the hooks with the address and the key for a team's server. */
export const TEAM_KEY_FILE = 'mandate-team.key';

const SECRET_VARIABLE =
  /(?:^|_)(?:SECRET|TOKEN|PASSWORD|PASSWD|PASS|PWD|CREDENTIALS?|API_?KEY|APIKEY|PRIVATE_KEY|ACCESS_KEY|AGENT_KEY|SIGNING_KEY|ENCRYPTION_KEY|AUTH|PAT)(?:_|$)|(?:^|_)(?:DATABASE|DB|REDIS|MONGO(?:DB)?|POSTGRES|AMQP)_(?:URL|URI|DSN)$/i;
const NO_SECRET = /(?:^|_)(?:PUBLIC|PUBLISHABLE|PATH|FILE|DIR|OLDPWD|SSH_AUTH_SOCK)(?:_|$)|^PWD$/i;

export function isSecretVariable(name: string): boolean {
  return SECRET_VARIABLE.test(name) && !NO_SECRET.test(name);
}

// For paths in lower case: the flag `i` would cost each hook milliseconds for compiling.
const SECRET_FILE = new RegExp(
  [
    String.raw`(?:^|/)\.env(?:\.(?!test$)[\w.-]+)?$`,
    String.raw`(?:^|/)[\w-]+\.env$`,
    String.raw`(?:^|/)\.envrc$`,
    String.raw`(?:^|/)\.(?:ssh|gnupg)(?:/(?!config\.d|known_hosts).*)?$`,
    // Projects have folders of these names too.
    String.raw`(?:^~|^/root|/(?:home|users)/[^/]+)/\.(?:aws|azure|docker|kube)(?:/.*)?$|(?:^|/)\.(?:aws|kube|docker/config\.json|kube/config|aws/config)$`,
    String.raw`(?:^|/)\.(?:netrc|pgpass|git-credentials|npmrc|pypirc|my\.cnf|vault-token|htpasswd|bash_history|zsh_history)$`,
    String.raw`(?:^|/)\.config/(?:gcloud|gh|op|doctl|hub|rclone)(?:/.*)?$`,
    String.raw`(?:^|/)id_(?:rsa|dsa|ecdsa|ed25519)(?:_\w+)?$`,
    String.raw`\.(?:pem|key|p12|pfx|jks|keystore|kdbx|ppk|ovpn)$`,
    String.raw`(?:^|/)(?:credentials?|secrets?|service[-_]?account[\w-]*|client_secret[\w.-]*)(?:\.(?:json|ya?ml|toml|txt|ini|env))?$`,
    String.raw`(?:^|/)(?:config/master\.key|terraform\.tfstate(?:\.backup)?|[\w.-]+\.tfvars|wp-config\.php)$`,
    String.raw`^/etc/(?:shadow|gshadow|sudoers)$|^/proc/(?:self|\d+)/environ$`,
    String.raw`(?:^|/)(?:login data|cookies|cookies\.sqlite|logins\.json|key4\.db|wallet\.dat|login\.keychain(?:-db)?)$`,
  ].join('|'),
);

const NO_SECRET_FILE =
  /(?:^|[/._-])(?:example|sample|template|tmpl|tpl|dist|defaults?|schema)(?:\.(?:env|local|tfvars))?$|\.(?:pub|md|[cm]?[jt]sx?)$|(?:^|[/._-])(?:public|pub|ca|cert|fullchain)\.(?:pem|key)$|^(?:process|meta|import\.meta|os)\.env$/i;

/** Returns whether a file holds credentials, judged by its name. */
export function isSecretFile(path: string): boolean {
  return SECRET_FILE.test(path.toLowerCase().replaceAll('\\', '/').replace(/\/$/, '')) && !NO_SECRET_FILE.test(path);
}
