type Suggestion = readonly [command: string, purpose: string];

const STOP_ALL: Suggestion = ['stop-all', 'stop all runs, agents, actions and decisions'];
const PAUSE: Suggestion = ['pause RUN', 'pause one run, or with --agent one agent'];
const CANCEL: Suggestion = ['cancel RUN', 'cancel one run'];
const END_SERVER: Suggestion = ['dev --stop', "stop Mandate's server on this machine"];
const START_SERVER: Suggestion = ['dev', "start Mandate's server on this machine"];
const DO: Suggestion = ['do "TASK"', 'give a coding agent a task'];
const RUN: Suggestion = ['run PIPELINE', 'run a pipeline'];
const RESUME: Suggestion = ['resume RUN', 'resume one run, or with --agent one agent'];
const START_AGAIN: Suggestion = ['start-again', 'resume everything after stop-all'];
const RULES: Suggestion = ['rules', 'show the rules that apply here'];
const INBOX: Suggestion = ['inbox', 'list open requests'];
const RUNS: Suggestion = ['runs', 'list runs and agent sessions'];
const STATUS: Suggestion = ['status', 'show what is running, waiting or paused'];
const SHOW: Suggestion = ['show ID', 'show a run, request, session or action'];
const OPEN: Suggestion = ['open', 'open the web UI in your browser and sign in'];
const UNDO_INIT: Suggestion = ['init --undo', "remove this repository's hooks"];

/** Words from other programs and from everyday speech, with the likeliest command first. */
export const MEANINGS: Readonly<Record<string, readonly Suggestion[]>> = {
  'stop halt kill abort terminate': [STOP_ALL, PAUSE, CANCEL, END_SERVER],
  'freeze suspend hold panic': [STOP_ALL, PAUSE],
  'down shutdown quit exit': [END_SERVER, STOP_ALL],
  'up server daemon': [START_SERVER, ['start', 'start a server for your team']],
  restart: [END_SERVER, START_SERVER, START_AGAIN],
  'continue unpause unfreeze': [RESUME, START_AGAIN],
  'deny decline refuse block forbid no': [['reject REQUEST --reason TEXT', 'reject a request'], RULES],
  'allow accept confirm permit ok yes': [['approve REQUEST', 'approve a request'], RULES],
  'list ls': [INBOX, RUNS],
  'pending requests approvals queue review': [INBOX],
  'ps top info': [STATUS, RUNS],
  'sessions tasks jobs': [RUNS],
  'history audit': [RUNS, ['report --since 30d', 'report the decisions'], ['ledger export', 'print the ledger']],
  'get view describe inspect diff': [SHOW],
  'watch tail attach': [['follow RUN', 'follow a run without prompting'], STATUS],
  'task exec': [DO, RUN],
  'setup install': [['init', 'apply rules to the coding agents in this repository']],
  undo: [['take-back REQUEST', 'take back your unused approval'], UNDO_INIT],
  'remove rm delete disable': [UNDO_INIT, ['uninstall', 'undo all hooks and MCP wrapping, and stop Mandate']],
  'login signin ui web page dashboard': [OPEN],
  'policy policies permissions': [RULES],
  'config settings': [RULES, ['doctor', 'check the configuration and suggest fixes']],
  'test try lint validate': [
    ["judge 'COMMAND'", 'test a command against the rules'],
    ['check PIPELINE', 'validate a pipeline'],
  ],
  'users invite': [
    ['people', 'list people and agents'],
    ['people invite NAME', 'create a link that invites a colleague as an approver'],
  ],
  wrap: [['mcp wrap', "govern the MCP servers in this project's settings"]],
  verify: [['ledger verify', 'verify the ledger']],
  version: [['--version', 'print the version']],
};

/** Returns the commands that a person probably means by a word that is no command. */
export function suggestCommands(word: string): readonly Suggestion[] {
  return Object.entries(MEANINGS).find(([words]) => words.split(' ').includes(word.toLowerCase()))?.[1] ?? [];
}
