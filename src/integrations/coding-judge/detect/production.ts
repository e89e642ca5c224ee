import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { hasOption, listOperands, getProgramName } from '../../../judge/shell/arguments.ts';
import type { Invocation } from '../shell/visitor.ts';
import { classifyTarget } from './target.ts';

// Programs that change deployments, with the commands that do so.
const CHANGES: Readonly<Record<string, RegExp>> = {
  kubectl:
    /^(?:apply|create|delete|edit|patch|replace|scale|rollout|set|label|annotate|taint|drain|cordon|uncordon|autoscale|expose|run|cp|exec)$/,
  oc: /^(?:apply|create|delete|edit|patch|replace|scale|rollout|set|new-app|start-build)$/,
  helm: /^(?:install|upgrade|rollback)$/,
  helmfile: /^(?:apply|sync|destroy)$/,
  kustomize: /^(?:edit)$/,
  argocd: /^(?:app)$/,
  flux: /^(?:reconcile|suspend|resume)$/,
  aws: /^(?:update-|put-|create-|modify-|start-|stop-|reboot-|restore-|run-|invoke|deploy|register-|set-|publish|cp|mv|sync|rm|force-new)/,
  gcloud: /^(?:update|deploy|create|restart|reset|patch|set|add|remove|promote|import|stop|start)/,
  az: /^(?:update|create|restart|start|stop|set|import|swap)$/,
  docker: /^(?:stack|service)$/,
  nomad: /^(?:job|run|stop|system)$/,
  prisma: /^(?:migrate|db)$/,
  rails: /^db:|^runner$|^console$/,
  rake: /^db:/,
  alembic: /^(?:upgrade|downgrade)$/,
  flyway: /^(?:migrate|clean|undo|repair|baseline)$/,
  liquibase: /^(?:update|rollback|drop-all)/,
  'manage.py': /^(?:migrate|loaddata|shell|dbshell)$/,
  artisan: /^(?:migrate|db:seed|tinker)/,
  knex: /^(?:migrate:|seed:)/,
  sequelize: /^db:/,
  'drizzle-kit': /^(?:push|migrate)$/,
  'redis-cli': /^(?:set|del|hset|expire|rename|unlink|lpush|config|eval)$/i,
  heroku: /^(?:run|config:|ps:|maintenance:|restart|pg:|addons:|releases:)/,
  mysqladmin: /./,
  pg_restore: /./,
  systemctl: /^(?:restart|stop|start|reload|disable|enable)$/,
  vault: /^(?:kv|write|delete|policy)$/,
  consul: /^(?:kv)$/,
  launchdarkly: /./,
  ldcli: /./,
  wrangler: /^(?:secret|kv\w*|d1|r2|rollback)$/,
  supabase: /^(?:db|migration|secrets|functions)$/,
  eb: /^(?:setenv|terminate|scale|swap|upgrade)$/,
  mc: /^(?:rm|rb|mirror)$/,
};
const READS =
  /^(?:get|list|describe|show|status|history|logs|diff|ls|template|lint|validate|plan|pull|dump|generate|format|pg:info|config:get|wait)$/;
const INTERPRETERS = /^(?:(?:ba|z|da)?sh|python[\d.]*|node|ruby|tsx|php|source)$/;
const SCRIPTS = /^(?:make|just|task|npm|pnpm|yarn|bun|rake|invoke|fab|gradle|gradlew|mvn|mage|nx|turbo)$/;

/** Finds changes to production, recognized by names in the arguments or the environment. */
export function findProductionChange({ words, scope }: Invocation): readonly RuleMatch[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (hasOption(args, '--dry-run', '--help', '--dryrun') || !classifyTarget(args, scope).isProduction) return [];
  const names = listOperands(
    args,
    '-n --namespace --context --kube-context -a --app --profile --region -e --env --exclude --include',
  );
  // A download changes nothing at its source.
  if (name === 'aws' && /^(?:cp|sync)$/.test(names[1] ?? '') && names[3]?.startsWith('s3:') === false) return [];
  if (name === 'kubectl' && names[0] === 'cp' && names[2]?.includes(':') === false) return [];
  const change = Object.hasOwn(CHANGES, name) ? CHANGES[name] : undefined;
  const commands = /^(?:kubectl|oc|helm)$/.test(name) ? names.slice(0, 1) : names.slice(0, 4);
  const changes =
    change !== undefined &&
    commands.some((arg) => change.test(arg)) &&
    !names.slice(0, 3).some((arg) => READS.test(arg));
  // The script may be unreadable, so its name decides.
  const script = INTERPRETERS.test(name) ? args[0] : program;
  const isScript = SCRIPTS.test(name) || /^\.{0,2}\/|\.(?:sh|py|js|mjs|ts|rb)$/.test(script ?? '');
  const isDeployment =
    isScript &&
    args
      .concat(name)
      .some((arg) =>
        /(?:^|[^a-z])(?:deploy|release|rollout|rollback|migrate|promote|restart|reset|seed|sync|push)(?:[^a-z]|$)/i.test(
          arg,
        ),
      );
  return changes || isDeployment ? [ruleMatch('change-production', [name, ...args].join(' ').slice(0, 80))] : [];
}
