import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { WaitingNotice } from '../../contract/agent/agent-call.ts';

/** Exists in the folder of the hooks after `mandate init --no-notify`. */
export const QUIET_FILE = 'quiet';

// Windows shows only the notifications of registered programs, such as PowerShell.
const WINDOWS_TOAST = String.raw`
$manager = [Windows.UI.Notifications.ToastNotificationManager, Windows.UI.Notifications, ContentType = WindowsRuntime]
$xml = [Windows.Data.Xml.Dom.XmlDocument, Windows.Data.Xml.Dom, ContentType = WindowsRuntime]::new()
$xml.LoadXml($env:MANDATE_TOAST)
$toast = [Windows.UI.Notifications.ToastNotification]::new($xml)
$manager::CreateToastNotifier('{1AC14E77-02E7-4E5D-B744-2EB1AE5198B7}\WindowsPowerShell\v1.0\powershell.exe').Show($toast)`;

// A click on a notification of osascript only opens Script Editor, so this is a dialog. It has no default button, which a
// person who is typing could press by accident, and it closes itself, because she may decide elsewhere.
const MACOS_DIALOG = `on run argv
set choice to display dialog (item 2 of argv) with title (item 1 of argv) buttons {"Later", "Open request"} giving up after 120
if button returned of choice is "Open request" then open location (item 3 of argv)
end run`;

interface NoticeCommand {
  readonly program: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** Returns the command that shows a notification. The agent's text is passed as data, never in a script. */
export function createNoticeCommand({ heading, call, link }: WaitingNotice, platform: NodeJS.Platform): NoticeCommand {
  if (platform === 'darwin')
    return { program: 'osascript', args: ['-e', MACOS_DIALOG, heading, `${call}\n\n${link}`, link] };
  if (platform === 'win32') {
    const texts = [heading, call, link].map((text) => `<text>${escapeMarkup(text)}</text>`).join('');
    const toast = `<toast activationType="protocol" launch="${escapeMarkup(link)}"><visual><binding template="ToastGeneric">${texts}</binding></visual></toast>`;
    const args = ['-NoProfile', '-NonInteractive', '-Command', WINDOWS_TOAST];
    return { program: 'powershell.exe', args, env: { MANDATE_TOAST: toast } };
  }
  // notify-send reads backslashes as escapes, and the desktop reads markup. The link comes first, because it cuts long texts.
  const body = escapeMarkup(`${link}\n${call}`).replaceAll('\\', '\\\\');
  return { program: 'notify-send', args: ['--app-name=Mandate', '--', heading, body] };
}

function escapeMarkup(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');
}

/** Shows a notification on the desktop of the agent's user, unless it is turned off or the machine has no desktop. */
export function showDesktopNotice(hookFolder: string, notice: WaitingNotice): void {
  if (existsSync(join(hookFolder, QUIET_FILE))) return;
  const { program, args, env } = createNoticeCommand(notice, process.platform);
  const { spawn } = process.getBuiltinModule('node:child_process');
  spawn(program, args, { env: { ...process.env, ...env }, stdio: 'ignore', windowsHide: true })
    .on('error', () => undefined)
    .unref();
}
