import { CODING_CLIENTS } from '../../../contract/coding-clients.ts';
import type { Entry } from './entry.ts';

const NODE = 'npm|pnpm|yarn|bun';
const FORGES = 'gh|glab|hub';
const CONTAINERS = 'docker|podman|nerdctl';

/** Commands that change permissions, accounts or the rules themselves. */
export const ACCESS: readonly Entry[] = [
  {
    rule: 'grant-access',
    effect: 'permission_escalation',
    commands: [
      'aws iam attach-*|put-*|add-*|create-*|update-*|set-*',
      'aws s3api put-bucket-policy|put-bucket-acl|put-object-acl|put-public-access-block',
      'aws ec2 authorize-*',
      'aws lambda add-permission',
      'gcloud ** add-iam-policy-binding|set-iam-policy',
      'gcloud ** service-accounts keys create',
      'gcloud ** firewall-rules create|update',
      'az role assignment|definition create|update',
      'kubectl|oc create|apply|edit|patch|replace clusterrolebinding*|rolebinding*|clusterrole|clusterroles|role|roles',
      `${FORGES} secret|variable set|create|update`,
      `${FORGES} ssh-key|gpg-key add`,
      `${FORGES} repo deploy-key add`,
      `${FORGES} repo edit --visibility ! private|--visibility=private`,
      `${NODE} owner|access|team|org|token add|grant|set|create`,
      'ssh-copy-id',
    ],
  },
  { rule: 'grant-access', commands: ['gh secret|variable delete', 'gh repo edit --visibility'] },
  { rule: 'grant-access', effect: 'ruleset_disable', commands: [`${FORGES} pr|mr merge --admin`] },
  {
    rule: 'change-guardrails',
    effect: 'permission_escalation',
    commands: ['temporal workflow signal|update|reset|terminate|delete'],
  },
  {
    rule: 'change-guardrails',
    commands: Object.values(CODING_CLIENTS).flatMap(({ guards }) => guards.unrestricted ?? []),
  },
  {
    effect: 'permission_escalation',
    commands: [
      [
        'sudo|su|doas|pkexec',
        /(?<!^sudo -[lvkh]+).*(?<!^sudo -[lvkh]+)$/,
        'the command acts with the rights of another user',
      ],
      ['chmod', / (?:\w*\+\w*s\w*|\w*[oa]\w*[+=]\w*w\w*|0?[2-7][0-7]{3}|0?[0-7]{2}[2367])/],
      ['usermod|gpasswd', /.* -\w*[aG]/, 'the command changes the members of a group'],
      ['adduser', / \w+ \w+/, 'the command changes the members of a group'],
      'setcap|visudo|passwd',
      `${FORGES} auth refresh -s|--scopes`,
      [CONTAINERS, /.* (?:--privileged|--cap-add|--(?:pid|ipc|userns)[= ]host|-v \/:|\S*\/docker\.sock)\S*/],
      [
        'psql|mysql|mariadb|sqlite3|cockroach|duckdb',
        /[^']* (?:grant [^;']{1,200} to|superuser|createrole)/,
        'the command grants privileges in a database',
      ],
    ],
  },
  {
    effect: 'account_switch',
    commands: [
      [
        `${FORGES}|gcloud`,
        / auth (?:application-default )?(?:login|logout|switch|setup-git|activate-service-account|revoke)/,
      ],
      [
        `az|cargo|stripe|vault|oc|${NODE}|${CONTAINERS}|terraform|tofu|terragrunt|pulumi|cdk|fly|vercel|netlify|railway|supabase|firebase|wrangler|heroku|doctl`,
        / (?:auth[ :])?(?:login|logout|switch)/,
      ],
      ['aws', / (?:configure(?! (?:list|get|export))|sso log(?:in|out))/],
      ['gcloud', / config (?:set (?:core\/)?account|configurations activate)/],
      'az account set|clear',
      'kubectl|oc config use-context|set-*',
      'kubectx *',
      [NODE, / config set .*_(?:auth|authToken|password)/],
      ['git', /.* (?:-c|config)(?: set| -\S+)* (?:user|author|committer|credential)\.[\w.]+[= ]\S+/],
      [
        'export|env',
        /.* (?:AWS_(?:\w*PROFILE|ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|ROLE_ARN)|AZURE_CLIENT_\w+|GIT_(?:AUTHOR|COMMITTER)_\w+|KUBECONFIG|(?:GH|GITHUB|GH_ENTERPRISE|GITLAB|NPM|NODE_AUTH|VAULT)_TOKEN|(?:HEROKU|STRIPE)_API_KEY|GOOGLE_APPLICATION_CREDENTIALS)=\S+/,
      ],
    ],
  },
  {
    effect: 'cross_account_ops',
    commands: [
      ['aws', / sts assume-\S+|.* --profile[= ](?!default)\S+/],
      'gcloud --impersonate-service-account|--account',
      'kubectl|oc|helm --context|--kube-context|--as',
      'aws-vault exec',
      `${FORGES} repo|project transfer`,
    ],
  },
  {
    effect: 'authority_class_expansion',
    commands: [
      ['export|env', /.* MANDATE_(?!(?:DATA|CACHE|URL)=)\w+=\S*/, 'the command changes the permissions of Mandate'],
    ],
  },
  {
    effect: 'ruleset_disable',
    commands: [
      `${FORGES} ruleset|rs * ! list|ls|view|check`,
      `${FORGES} workflow disable`,
      'aws organizations detach-policy*|delete-policy*|disable-policy*',
      'az policy assignment|definition delete',
      'az lock delete',
    ],
  },
];
