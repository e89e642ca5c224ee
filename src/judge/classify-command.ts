import { mayBeSharedBranch } from '../policy/classify/branches.ts';
import { findRestrictedBotCommands } from '../policy/classify/comment.ts';
import { classifyFileWrite } from '../policy/classify/file-write.ts';
import { removeDuplicateFindings, createFinding } from '../policy/classify/finding.ts';
import type { Classification, Finding } from '../policy/classify/finding.ts';
import { classifyHttp } from '../policy/classify/http.ts';
import { listFilesChangedByCommand } from './detect/changes.ts';
import { listHttpRequests } from './detect/request.ts';
import { matchRestrictedEffectPatterns } from './program-rules.ts';
import { getProgramName } from './shell/arguments.ts';
import { Files } from './shell/files.ts';
import { hasPlaceholder, listRuntimePlaceholders, formatPlaceholders } from './shell/marks.ts';
import { Scope } from './shell/scope.ts';
import { ScriptSimulator } from './shell/walker.ts';
import type { Invocation } from './shell/visitor.ts';

const LONGEST_LINE = 10_000;

/**
 * Finds the non-delegable effects of a command line. Parts that are known only at run time, or are read from a file,
 * are reported as unreadable. This catches mistakes, not attacks: against attacks, limit the permissions of the shell.
 */
export function findRestrictedEffectsOfCommand(script: string): Classification {
  const findings: Finding[] = [];
  const unreadable: string[] = [];
  const collectRestrictedEffects = (invocation: Invocation): void => {
    const found = findRestrictedEffectsOfProgram(invocation);
    findings.push(...found.findings);
    unreadable.push(...found.unreadable);
  };
  const walker = new ScriptSimulator(
    {
      onProgram: collectRestrictedEffects,
      onFileWrite: ({ path, content }) =>
        findings.push(...classifyFileWrite(formatPlaceholders(path), hasPlaceholder(content) ? undefined : content)),
      onCode: () => undefined,
      onUnreadablePart: (why) => unreadable.push(why),
      onSyntaxError: (message) => unreadable.push(message),
    },
    new Files({ project: '/project' }),
  );
  walker.simulateScript(script, new Scope('/project', '~'));
  return { findings: removeDuplicateFindings(findings), unreadable: [...new Set(unreadable)] };
}

function findRestrictedEffectsOfProgram({ words, input, isCarrier }: Invocation): Classification {
  const [program = '', ...args] = words.map(formatPlaceholders);
  const [source] = listRuntimePlaceholders(words[0] ?? '');
  if (source?.kind === 'network') return { findings: [], unreadable: [`runs a script from ${source.name}`] };
  if (hasPlaceholder(words[0] ?? '') || /^\{\}|[`*?]/.test(program)) {
    return {
      findings: [],
      unreadable: [`the program "${program}" is known only at run time; write the name of the program`],
    };
  }
  const name = getProgramName(program);
  const line = [name, ...args].join(' ');
  if (line.length > LONGEST_LINE) {
    return {
      findings: [],
      unreadable: [`${name} has arguments of more than ${LONGEST_LINE} characters; shorten the arguments`],
    };
  }
  const text = formatPlaceholders(input).slice(0, LONGEST_LINE);
  const told = matchRestrictedEffectPatterns(text === '' ? line : `${line} <<< ${text}`, isCarrier);
  return {
    findings: [
      ...told.findings,
      ...findDestructiveSharedBranchPushes(line),
      ...findRestrictedHttpRequestsAndBotCommands(line, args, words, input),
      ...findRestrictedFileChanges(line, [name, ...args], input),
    ],
    unreadable: told.unreadable,
  };
}

/** Finds git commands that delete a shared branch or push to it by force. */
function findDestructiveSharedBranchPushes(line: string): Finding[] {
  const words = /^(?:git|hub)(?: -\S+(?: [^-\s]\S*)?)* push(?= |$)(.*)/s.exec(line)?.[1]?.split(' ').slice(1);
  const hasMatchingOption = (option: RegExp): boolean => words?.some((word) => option.test(word)) === true;
  if (words === undefined || hasMatchingOption(/^(?:-n|--dry-run)$/)) return [];
  const forced = hasMatchingOption(/^(?:--force(?:-with-lease.*)?|-[a-np-z]*f[a-z]*|--mirror|--prune)$/);
  const deletes = hasMatchingOption(/^(?:-d|--delete)$/);
  const refs = words.filter((word) => !word.startsWith('-')).slice(1);
  const changed = forced || deletes ? (refs.length === 0 ? [''] : refs) : refs.filter((ref) => /^[+:]/.test(ref));
  return changed
    .map((ref) => ref.split(':').at(-1) ?? '')
    .filter(mayBeSharedBranch)
    .map((branch) => {
      const target = `the shared branch ${branch.replace('+', '') || 'of the remote'}`;
      const what = deletes ? `git push deletes ${target}` : `git push with force to ${target}`;
      return createFinding('force_push_shared', what);
    });
}

/** Finds restricted effects of API requests, and of comments that control the bots of a forge. */
function findRestrictedHttpRequestsAndBotCommands(
  line: string,
  args: readonly string[],
  words: readonly string[],
  input: string,
): readonly Finding[] {
  if (/^(?:gh|glab) (?:pr|mr|issue) /.test(line)) return args.flatMap(findRestrictedBotCommands);
  return listHttpRequests(words, input).flatMap(classifyHttp);
}

const EDITORS = /^(?:n?vim?(?! -R)|nano|emacs|code|ed|git (?:rm|mv|checkout|restore)) /;

function findRestrictedFileChanges(line: string, words: readonly string[], input: string): readonly Finding[] {
  const operands = words.slice(1).filter((arg) => !arg.startsWith('-'));
  const downloaded = /^(?:curl|wget) (?:.* )?(?:-o|-O|--output(?:-document)?)[= ](\S+)/.exec(line)?.[1];
  const content = /^(?:git )?rm /.test(line)
    ? ''
    : line.startsWith('tee ') && !hasPlaceholder(input)
      ? input
      : undefined;
  // The last argument of `scp` and `rsync` is the target, which may be on another machine.
  const sent = /^(?:scp|rsync) /.test(line) ? operands.slice(-1) : [];
  const files = EDITORS.test(line)
    ? operands
    : sent.length > 0
      ? sent
      : listFilesChangedByCommand(words).map(({ path }) => path);
  return [...files, ...(downloaded === undefined ? [] : [downloaded])].flatMap((file) =>
    classifyFileWrite(file, content),
  );
}
