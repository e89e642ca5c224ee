import { findRestrictedBotCommands } from '../../policy/classify/comment.ts';
import { classifyFileWrite } from '../../policy/classify/file-write.ts';
import {
  uniqueMatches,
  restriction,
  type Classification,
  type Restriction,
} from '../../policy/classify/restriction.ts';
import { classifyHttp } from '../../policy/classify/http.ts';
import { matchCatalogue } from './catalogue/match.ts';
import { isHarmlessMandateCommand } from './detect/mandate.ts';
import { listFilesChangedByCommand } from './detect/changes.ts';
import { listHttpRequests } from './detect/request.ts';
import { parseGitCommand } from '../../judge/git/arguments.ts';
import { listRewrittenBranches } from './git/push.ts';
import { getProgramName } from '../../judge/shell/arguments.ts';
import { Files } from './shell/files.ts';
import { hasPlaceholder, listRuntimePlaceholders, formatPlaceholders } from '../../judge/shell/marks.ts';
import { Scope } from './shell/scope.ts';
import { ScriptSimulator } from './shell/walker.ts';
import type { Invocation } from './shell/visitor.ts';
import { runWithin } from './time-limit.ts';
import { listUnreadParts } from './unread.ts';

const LONGEST_LINE = 10_000;
const MAX_MS = 1_500;

/**
 * Finds the non-delegable effects of a command line. Parts that are known only at run time, or are read from a file,
 * are reported as unreadable. This catches mistakes, not attacks: against attacks, limit the permissions of the shell.
 */
export function classifyCommand(script: string): Classification {
  const findings: Restriction[] = [];
  const unreadable: string[] = [];
  const collectRestrictedEffects = (invocation: Invocation): void => {
    const found = classifyProgram(invocation);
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
  const printed = runWithin(MAX_MS, () => walker.simulateScript(script, new Scope('/project', '~')));
  if (printed === undefined) unreadable.push('the command takes too long to read; split the command');
  return { findings: uniqueMatches(findings), unreadable: [...new Set(unreadable)] };
}

function classifyProgram({ words, input, isCarrier }: Invocation): Classification {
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
  const listed = matchCatalogue('effect', name, args, text).flatMap(({ effect, does }) =>
    effect === undefined ? [] : [restriction(effect, does === undefined ? line : `${name}: ${does}`)],
  );
  // Rejecting a request grants nothing.
  const isDecision = name === 'mandate' && args[0] !== 'reject' && !isHarmlessMandateCommand(args);
  return {
    findings: [
      ...listed,
      ...(isDecision ? [restriction('permission_escalation', line)] : []),
      ...(/^(?:git|hub)$/.test(name) ? findSharedBranchPushes(args) : []),
      ...classifyRequests(line, args, words, input),
      ...findRestrictedFileChanges(line, [name, ...args], input),
    ],
    unreadable: listUnreadParts(name, args, isCarrier),
  };
}

/** Finds git commands that delete a shared branch or push to it by force. */
function findSharedBranchPushes(args: readonly string[]): readonly Restriction[] {
  const command = parseGitCommand(args);
  return listRewrittenBranches(command).map((branch) => {
    const target = `the shared branch ${/^\*?$/.test(branch) ? 'of the remote' : branch}`;
    const what = command.has('-d', '--delete') ? `git push deletes ${target}` : `git push with force to ${target}`;
    return restriction('force_push_shared', what);
  });
}

/** Finds restricted effects of API requests, and of comments that control the bots of a forge. */
function classifyRequests(
  line: string,
  args: readonly string[],
  words: readonly string[],
  input: string,
): readonly Restriction[] {
  if (/^(?:gh|glab) (?:pr|mr|issue) /.test(line)) return args.flatMap(findRestrictedBotCommands);
  return listHttpRequests(words, input).flatMap(classifyHttp);
}

const EDITORS = /^(?:n?vim?(?! -R)|nano|emacs|code|ed|git (?:rm|mv|checkout|restore)) /;

function findRestrictedFileChanges(line: string, words: readonly string[], input: string): readonly Restriction[] {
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
