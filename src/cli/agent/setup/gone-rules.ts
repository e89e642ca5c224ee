import { escapeControls } from '../../../values/plain-text.ts';
import { forgetRules, loadHookRules, readGoneText } from '../../../rules/hook-rules.ts';
import type { PlannedFile } from './installation.ts';

/** Returns a rules file that has vanished, because a new default file would silently end its restrictions. */
export function planReturnOfRules(project: string, dataFolder: string): PlannedFile | undefined {
  const { goneFile: file } = loadHookRules(project, dataFolder);
  const after = file === undefined ? undefined : readGoneText(file, dataFolder);
  return file === undefined || after === undefined ? undefined : { file, before: undefined, after, isPersons: true };
}

/** Ends the restrictions of the rules file that has vanished from a project, and returns what to tell the person. */
export function forgetGoneRules(project: string, dataFolder: string): string {
  const { goneFile } = loadHookRules(project, dataFolder);
  if (goneFile === undefined)
    return 'Nothing to forget: no rules file has vanished here. To remove a rules file, delete it first.';
  forgetRules(goneFile, dataFolder);
  return escapeControls(`The restrictions of ${goneFile} have ended. The hooks stay in place.`);
}
