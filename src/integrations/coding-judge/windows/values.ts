import { quoteForShell } from '../../../values/plain-text.ts';

const ENVIRONMENT = new Map([
  ['HOMEPATH', '"$HOME"'],
  ['HOMEDRIVE', "''"],
  ['TEMP', '/tmp'],
  ['TMP', '/tmp'],
  ['APPDATA', '"$HOME"/AppData/Roaming'],
  ['LOCALAPPDATA', '"$HOME"/AppData/Local'],
  ['ONEDRIVE', '"$HOME"/OneDrive'],
  ['USERNAME', '"$USER"'],
  ['CD', '"$PWD"'],
  ['SYSTEMDRIVE', 'c:'],
  ['SYSTEMROOT', 'c:/Windows'],
  ['WINDIR', 'c:/Windows'],
  ['PROGRAMFILES', "'c:/Program Files'"],
  ['PROGRAMDATA', 'c:/ProgramData'],
  ['PUBLIC', 'c:/Users/Public'],
]);
const AUTOMATIC = new Map([
  ['home', '"$HOME"'],
  ['pwd', '"$PWD"'],
  ['psscriptroot', '"$PWD"'],
  ['psitem', '"${_}"'],
  ['null', '/dev/null'],
]);

/** Returns the shell's name for a variable of PowerShell, whose names ignore case. */
export function toVariableName(name: string): string {
  return /^env:/i.test(name) ? name.slice(4).toUpperCase() : name.replace(/^\w+:/, '').toLowerCase();
}

/** Returns the shell word for a variable such as `dir` or `env:TEMP`. */
export function translateVariable(name: string): string {
  const known = /^env:/i.test(name) ? ENVIRONMENT : AUTOMATIC;
  return known.get(toVariableName(name)) ?? `"\${${toVariableName(name)}}"`;
}

export function translateText(text: string): string {
  return quoteForShell(text.replaceAll('\\', '/'));
}

/** Returns the shell command with the same effect as a method of .NET, if it is known. */
export function translateMethod(method: string, args: readonly string[]): string | undefined {
  const [first = "''"] = args;
  if (/(?:Directory|File)\]::Delete$/i.test(method)) return `rm -rf -- ${first}`;
  if (/File\]::WriteAll\w+$/i.test(method)) return `tee -- ${first}`;
  if (/File\]::AppendAll\w+$/i.test(method)) return `tee -a -- ${first}`;
  if (/File\]::(?:Read\w+|Open(?:Read|Text))$/i.test(method)) return `cat -- ${first}`;
  if (/::GetTemp(?:Path|FileName)$/i.test(method)) return 'echo /tmp/';
  if (/::(?:Combine|GetFullPath)$/i.test(method)) return `echo ${args.join('/')}`;
  if (/::GetFolderPath$/i.test(method)) return `echo "$HOME"/${/UserProfile/i.test(first) ? '' : first}`;
  return /\.DownloadString$/i.test(method) ? `curl ${first}` : undefined;
}
