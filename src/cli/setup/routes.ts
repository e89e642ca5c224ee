import type { Command } from 'commander';
import { listChannelNames, type ChannelSettings } from '../../notifications/channels.ts';
import { readConfig } from '../../config/config.ts';
import { isForApprovers, NotificationClass, RouteName } from '../../contract/notification.ts';
import { printAnswer, printToStderr, formatTable } from '../output.ts';
import { toTimeCell } from '../times.ts';
import { withStore } from '../access/store.ts';

interface RouteLine {
  readonly route: RouteName;
  /** 0 for the default route. */
  readonly version: number;
  readonly channels: readonly string[];
  readonly changedAt?: string;
  readonly changedBy?: string;
}

export function addNotificationRoutesCommand(program: Command): void {
  program
    .command('routes')
    .description('list notification routes')
    .option('--json', 'print one JSON document')
    .addHelpText('after', '\nExample:\n  mandate routes --json')
    .action(({ json = false }: { json?: boolean }) => printNotificationRoutes(json));
}

async function printNotificationRoutes(json: boolean): Promise<void> {
  const { notifications, pipelines } = readConfig(process.env);
  const changed = new Map(
    (await withStore((store) => store.routes.listChangedRoutes())).map((each) => [each.route, each]),
  );
  // A priority has a row only if it has its own route.
  const { routes: configured } = notifications;
  const rows = RouteName.options.filter(
    (route) => !route.includes('/') || changed.has(route) || configured[route] !== undefined,
  );
  const lines: RouteLine[] = rows.map((route) => changed.get(route) ?? baseRoute(route, notifications));
  printAnswer(json, lines, () =>
    formatTable(
      ['class', 'channels', 'version', 'changed', 'by draft'],
      lines.map(({ route, channels, version, changedAt, changedBy }) => [
        route,
        channels.join(', ') || 'none',
        version > 0 ? String(version) : configured[route] === undefined ? 'default' : 'file',
        changedAt === undefined ? '' : toTimeCell(changedAt),
        changedBy ?? '',
      ]),
      'No routes.',
    ),
  );
  if (json) return;
  for (const { name, notify } of pipelines) {
    if (notify !== undefined)
      printToStderr(`The pipeline ${name} has its own channels: ${notify.join(', ') || 'none'}`);
  }
  // Only a warning, because the worker may have other settings.
  const known = listChannelNames(notifications);
  const missing = [...new Set(lines.flatMap(({ channels }) => channels))].filter((name) => !known.includes(name));
  if (missing.length > 0)
    printToStderr(
      `Channels not configured in this shell: ${missing.join(', ')}. Notifications for these channels go to the log. Configure mail with MANDATE_SMTP_URL, Slack with MANDATE_SLACK_BOT_TOKEN, and other channels with MANDATE_NOTIFY_WEBHOOKS.`,
    );
}

function baseRoute(route: RouteName, { approvals, defaults, routes = {} }: ChannelSettings): RouteLine {
  const its = NotificationClass.safeParse(route);
  const channels = routes[route] ?? (its.success && isForApprovers(its.data) ? approvals.notify : defaults);
  return { route, version: 0, channels };
}
