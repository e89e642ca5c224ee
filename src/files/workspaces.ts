import path from 'node:path';

const ON_MAC = /\/Library\/Application Support\/mandate\/workspaces$/;

export function getWorkspacesFolder(dataFolder: string): string {
  return path.join(dataFolder, 'workspaces');
}

/** Returns the folder for the workspaces of coding agents. The usual one of a Mac has a space, at which many Makefiles break. */
export function getClonesFolder(workspaces: string): string {
  return workspaces.replace(ON_MAC, '/Library/mandate');
}

/** Returns the folders that hold the workspaces of a data folder. */
export function listWorkspaceFolders(dataFolder: string): string[] {
  const workspaces = getWorkspacesFolder(dataFolder);
  return [...new Set([workspaces, getClonesFolder(workspaces)])];
}
