import { escapeControls } from '../../../values/plain-text.ts';
import { loadRulesFile } from '../../../rules/file.ts';
import { forgetRules, loadHookRules, readGoneText } from '../../../integrations/project-rules/hook-rules.ts';
import type { PlannedFile } from './installation.ts';

/** Returns a rules file that was deleted or emptied, because a new default file would silently end its restrictions. */
export function planReturnOfRules(project: string, dataFolder: string): PlannedFile | undefined {
  const { goneFile: file } = loadHookRules(project, dataFolder);
  const last = file === undefined ? undefined : readGoneText(file, dataFolder);
  if (file === undefined || last === undefined) return undefined;
  const before = loadRulesFile(file).text;
  return { file, before, after: keepComments(last, before ?? ''), isPersons: true };
}

/** Appends the comments that only the emptied file has, because Mandate has no other copy of them. */
function keepComments(last: string, emptied: string): string {
  const added = (emptied.match(/#.*/g) ?? []).filter((comment) => !last.includes(comment));
  return added.length === 0 ? last : [last.trimEnd(), ...added, ''].join(last.includes('\r\n') ? '\r\n' : '\n');
}

/** Ends the restrictions of the rules file that has vanished from a project, and returns what to tell the person. */
export function forgetGoneRules(project: string, dataFolder: string): string {
  const { goneFile } = loadHookRules(project, dataFolder);
  if (goneFile === undefined)
    return 'Nothing to forget: no rules file was deleted or emptied here. To remove a rules file, delete it first.';
  forgetRules(goneFile, dataFolder);
  return escapeControls(`The deny and ask rules from ${goneFile} no longer apply. The hooks are still installed.`);
}
