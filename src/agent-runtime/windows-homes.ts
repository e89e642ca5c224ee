import { readdirSync } from 'node:fs';
import path from 'node:path';

/** Returns the home folders on the drives of Windows, which WSL mounts. `mounts` is the text of /proc/mounts. */
export function listWindowsHomes(mounts: string): string[] {
  const rows = mounts.split('\n').map((line) => line.split(' '));
  // WSL 2 reaches a drive through another file system, and names it in the options.
  const drives = rows.filter(
    ([device, , type, options = '']) => device === 'drvfs' || type === 'drvfs' || options.includes('aname=drvfs'),
  );
  return drives.flatMap(([, escaped = '']) => {
    const drive = escaped.replaceAll(/\\([0-7]{3})/g, (_, code: string) =>
      String.fromCharCode(Number.parseInt(code, 8)),
    );
    try {
      return readdirSync(path.join(drive, 'Users')).map((name) => path.join(drive, 'Users', name));
    } catch {
      return [];
    }
  });
}
