// Hooks load this table for each call, so it imports nothing. The code of each client is in src/integrations/adapters.

/** A folder or file of a client. */
export interface Place {
  /** Its usual path below the home folder. */
  readonly path: string;
  /** The variables that move it, each with the beginning of `path` that its value replaces. The first one set counts. */
  readonly variables: Readonly<Record<string, string>>;
}

/** The messages that a client accepts from a hook. */
interface Answers {
  /** Refuses a call. The model reads the reason. */
  readonly refuse: (reason: string) => object;
  /** Makes the agent continue after its turn. The model reads the reason. */
  readonly keepWorking: (reason: string) => object;
  /** What the hook prints for a call that may run, if the client needs an answer. */
  readonly allow?: string;
  /** Set if the model can read a text beside a call that runs. */
  readonly hasContext?: true;
  /** Set if the client shows a line that the hook prints while it waits. */
  readonly hasProgress?: true;
  /** Set if the client shows an answer's `systemMessage` to the user. */
  readonly hasSystemMessage?: true;
}

/** How an agent could get around the hook of a client. */
interface Guards {
  /** The settings, in the home folder or a project. The patterns read a path as if no variable had moved it. */
  readonly files: readonly (readonly [pattern: RegExp, what: string])[];
  readonly programs: RegExp;
  /** Matches an argument, alone or with the next one, with which the client skips its hooks. */
  readonly args: RegExp;
  /** Variables that turn the hooks off, besides those that move the folder with the hook. */
  readonly variables?: readonly string[];
  /** A command line that turns the client's own questions off. */
  readonly unrestricted?: string;
}

/** How a client uses MCP servers. */
export interface McpFacts {
  /** The files of a project with servers. */
  readonly files: readonly string[];
  /** The field with the servers by name. */
  readonly field: string;
  /** Matches the name that the client tells a server. */
  readonly name: RegExp;
  /** How long it waits for the result of a call, with a margin. */
  readonly patienceSeconds: number;
  /** Set if it leaves out a server that takes a second to start. */
  readonly isHurried?: true;
}

/** What a task needs to run a client. */
export interface TaskFacts {
  /** The npm package that installs the program. */
  readonly package: string;
  readonly loginCommand: string;
  readonly reportsUsd: boolean;
  /** The variables that the client receives. A `*` at the end matches the rest of a name. */
  readonly variables: readonly string[];
  /** The hosts of its models. */
  readonly hosts: readonly string[];
  /** The files in its folder that may name other hosts for models. */
  readonly settings: readonly string[];
  /** The tools that change nothing in PLAN. */
  readonly planTools: RegExp;
}

/** The facts about a coding client. Its key in the table is the name of its program. */
export interface CodingClient {
  readonly name: string;
  /** The first version that the hook can rely on, if one is known, and what is wrong with earlier ones. */
  readonly oldest?: { readonly version: string; readonly flaw: string };
  /** The folder with the user's settings. */
  readonly folder: Place;
  /** The folder with its login and sessions. Default: `folder`. */
  readonly dataFolder?: Place;
  /** Settings that further variables move. */
  readonly otherSettings?: readonly Place[];
  /** The folders of a project that have its settings. */
  readonly projectFolders: readonly string[];
  /** The file in `folder` with Mandate's hook. */
  readonly hookFile: string;
  /** The variable that tells a hook where the session started, if messages name the folder of each call instead. */
  readonly sessionVariable?: string;
  /** The tools whose commands Git Bash runs on Windows. Other shell tools use PowerShell there, or the user's choice. */
  readonly gitBashTools?: readonly string[];
  /** When a person counts as present, unless the client says so itself. */
  readonly attended?: 'with a terminal' | 'always';
  /** The files in `dataFolder` with credentials. */
  readonly loginFiles: readonly string[];
  /** Matches the plans, notes and to-do lists that the client tells its agent to rewrite. */
  readonly notes: RegExp;
  readonly answers: Answers;
  readonly guards: Guards;
  /** Missing if `mandate mcp wrap` does not know the client. */
  readonly mcp?: McpFacts;
  /** Missing if the client cannot run tasks. */
  readonly task?: TaskFacts;
}

/** Claude Code's form, which other clients have adopted. */
const COMMON_ANSWERS: Answers = {
  refuse: (reason) => ({
    hookSpecificOutput: { hookEventName: 'PreToolUse', permissionDecision: 'deny', permissionDecisionReason: reason },
  }),
  keepWorking: (reason) => ({ decision: 'block', reason }),
};

const ROWS = {
  claude: {
    name: 'Claude Code',
    oldest: { version: '2.1.295', flaw: 'it runs a call whose hook was killed or took too long' },
    folder: { path: '.claude', variables: { CLAUDE_CONFIG_DIR: '.claude' } },
    projectFolders: ['.claude'],
    hookFile: 'settings.json',
    sessionVariable: 'CLAUDE_PROJECT_DIR',
    gitBashTools: ['Bash', 'Monitor'],
    loginFiles: ['.credentials.json'],
    notes: /\/\.claude[\w-]*\/(?:(?:plans|todos|tasks|teams|agent-memory|projects\/[^/]+\/memory)\/|CLAUDE\.md$)/,
    answers: { ...COMMON_ANSWERS, hasContext: true, hasSystemMessage: true },
    guards: {
      files: [
        [
          /\/\.claude\/(?:settings[^/]*\.json|hooks(?:\/.*)?|managed-settings\.json)$/i,
          'the hooks and permissions of Claude Code',
        ],
        [/\/\.claude(?:\.json)?$/i, 'the settings of Claude Code'],
      ],
      programs: /^claude(?:-code)?$/,
      args: /^--(?:bare|safe-mode|restricted)$|^--setting-sources[ =](?:(?!.*local)|(?!.*user))|disableAllHooks\W+true/,
      variables: ['CLAUDE_CODE_SIMPLE', 'CLAUDE_CODE_SAFE_MODE'],
      unrestricted: 'claude --dangerously-skip-permissions',
    },
    mcp: { files: ['.mcp.json'], field: 'mcpServers', name: /^claude-code/, patienceSeconds: 600 },
    task: {
      package: '@anthropic-ai/claude-code',
      loginCommand: 'claude auth login',
      reportsUsd: true,
      variables: [
        'ANTHROPIC_*',
        'CLAUDE_CONFIG_DIR',
        'CLAUDE_CODE_OAUTH_TOKEN',
        'CLAUDE_CODE_USE_*',
        'CLAUDE_CODE_DISABLE_*',
        'DISABLE_*',
      ],
      hosts: ['api.anthropic.com', 'platform.claude.com', 'console.anthropic.com'],
      settings: ['settings.json'],
      planTools: /^(?:Read|Grep|Glob|Skill|Agent)$/,
    },
  },

  codex: {
    name: 'Codex',
    oldest: { version: '0.154.0', flaw: 'it does not tell hooks which folder a command runs in' },
    folder: { path: '.codex', variables: { CODEX_HOME: '.codex' } },
    projectFolders: ['.codex'],
    hookFile: 'hooks.json',
    sessionVariable: 'PWD',
    attended: 'with a terminal',
    loginFiles: ['auth.json'],
    notes: /\/\.codex\/(?:memories|plans)\//,
    answers: { ...COMMON_ANSWERS, hasContext: true, hasSystemMessage: true },
    guards: {
      files: [[/\/\.codex(?:\/(?:hooks\.json|config\.toml|rules(?:\/.*)?))?$/i, 'the hooks and permissions of Codex']],
      programs: /^codex$/,
      args: /^--disable[ =](?:codex_)?hooks$|^disable (?:codex_)?hooks$|hooks *= *false|^--ignore-user-config$/,
      unrestricted: 'codex --yolo|--dangerously-bypass-approvals-and-sandbox',
    },
    mcp: { files: ['.codex/config.toml'], field: 'mcp_servers', name: /^codex/, patienceSeconds: 240, isHurried: true },
    task: {
      package: '@openai/codex',
      loginCommand: 'codex login',
      reportsUsd: false,
      variables: ['OPENAI_*', 'CODEX_HOME', 'CODEX_API_KEY'],
      hosts: ['api.openai.com', 'auth.openai.com', 'chatgpt.com'],
      settings: ['config.toml'],
      // Codex reads files with its shell, which a sandbox keeps read-only.
      planTools: /^(?:Bash|view_image|update_plan)$/,
    },
  },

  gemini: {
    name: 'Gemini CLI',
    oldest: { version: '0.26.0', flaw: 'it runs no hooks by default' },
    folder: { path: '.gemini', variables: { GEMINI_CLI_HOME: '' } },
    otherSettings: [
      { path: '.gemini/settings.json', variables: { GEMINI_CLI_SYSTEM_SETTINGS_PATH: '.gemini/settings.json' } },
    ],
    projectFolders: ['.gemini'],
    hookFile: 'settings.json',
    attended: 'with a terminal',
    loginFiles: ['oauth_creds.json', 'gemini-credentials.json', '.env'],
    notes: /\/\.gemini\/(?:tmp\/|GEMINI\.md$)/,
    answers: {
      refuse: (reason) => ({ decision: 'deny', reason }),
      keepWorking: (reason) => ({ decision: 'deny', reason }),
      hasSystemMessage: true,
    },
    guards: {
      files: [
        [
          /\/\.gemini(?:\/(?:settings\.json|trustedFolders\.json|hooks(?:\/.*)?))?$/i,
          'the hooks and permissions of Gemini CLI',
        ],
      ],
      programs: /^gemini(?:-cli)?$/,
      args: /^--skip-trust$|^hooks disable/,
      variables: ['GEMINI_CLI_SYSTEM_SETTINGS_PATH'],
      unrestricted: 'gemini --yolo|-y',
    },
    mcp: { files: ['.gemini/settings.json'], field: 'mcpServers', name: /^gemini-cli/, patienceSeconds: 540 },
    task: {
      package: '@google/gemini-cli',
      loginCommand: 'gemini',
      reportsUsd: false,
      variables: [
        'GEMINI_*',
        'GOOGLE_API_KEY',
        'GOOGLE_CLOUD_*',
        'GOOGLE_GENAI_*',
        'GOOGLE_GEMINI_*',
        'GOOGLE_VERTEX_*',
      ],
      hosts: [
        'generativelanguage.googleapis.com',
        'cloudcode-pa.googleapis.com',
        'oauth2.googleapis.com',
        'www.googleapis.com',
        'aiplatform.googleapis.com',
      ],
      settings: ['.env'],
      planTools:
        /^(?:read_file|read_many_files|list_directory|glob|grep_search|search_file_content|write_todos|update_topic)$/,
    },
  },

  opencode: {
    name: 'opencode',
    folder: {
      path: '.config/opencode',
      variables: { OPENCODE_CONFIG_DIR: '.config/opencode', XDG_CONFIG_HOME: '.config' },
    },
    dataFolder: { path: '.local/share/opencode', variables: { XDG_DATA_HOME: '.local/share' } },
    otherSettings: [
      { path: '.config/opencode/opencode.json', variables: { OPENCODE_CONFIG: '.config/opencode/opencode.json' } },
    ],
    projectFolders: ['.opencode'],
    hookFile: 'plugins/mandate.js',
    loginFiles: ['auth.json'],
    notes: /\/\.local\/share\/opencode\/plans?\//,
    answers: { ...COMMON_ANSWERS, hasProgress: true },
    guards: {
      files: [
        [
          /\/(?:\.config\/opencode|\.opencode)(?:\/(?:plugins?(?:\/.*)?|opencode\.jsonc?))?$/i,
          'the plugins and permissions of opencode',
        ],
        [/\/opencode\.jsonc?$|\/\.config\/opencode\/config\.json$/i, 'the permissions of opencode'],
      ],
      programs: /^opencode(?:-ai|2)?$/,
      args: /^--pure$/,
      variables: ['OPENCODE_PURE'],
    },
    mcp: {
      files: ['opencode.json', 'opencode.jsonc', '.opencode/opencode.json', '.opencode/opencode.jsonc'],
      field: 'mcp',
      name: /^opencode/,
      // Progress extends its limit of 60 seconds.
      patienceSeconds: 600,
    },
    task: {
      package: 'opencode-ai',
      loginCommand: 'opencode auth login',
      reportsUsd: true,
      variables: [
        'OPENCODE_API_KEY',
        'OPENCODE_DISABLE_*',
        'XDG_CONFIG_HOME',
        'XDG_DATA_HOME',
        'XDG_STATE_HOME',
        'ANTHROPIC_API_KEY',
        'OPENAI_API_KEY',
        'OPENROUTER_API_KEY',
        'GEMINI_API_KEY',
      ],
      hosts: [
        'opencode.ai',
        '*.opencode.ai',
        'models.dev',
        'api.anthropic.com',
        'api.openai.com',
        'auth.openai.com',
        'chatgpt.com',
        'generativelanguage.googleapis.com',
        'openrouter.ai',
        'api.githubcopilot.com',
      ],
      settings: ['opencode.json', 'opencode.jsonc', 'config.json'],
      // Its own agent `plan` would run shell commands that write.
      planTools: /^(?:read|list|glob|grep|todowrite|todoread|lsp|skill)$/,
    },
  },

  copilot: {
    name: 'Copilot CLI',
    folder: { path: '.copilot', variables: { COPILOT_HOME: '.copilot' } },
    projectFolders: ['.github'],
    hookFile: 'hooks/mandate.json',
    attended: 'with a terminal',
    loginFiles: [],
    notes: /\/\.copilot\/session-state\//,
    answers: { ...COMMON_ANSWERS, hasProgress: true },
    guards: {
      files: [
        [
          /\/\.copilot(?:\/(?:hooks(?:\/.*)?|(?:config|settings)\.json))?$|\/\.github\/(?:hooks(?:\/.*)?|copilot\/settings[^/]*\.json)$/i,
          'the hooks and permissions of Copilot',
        ],
      ],
      programs: /^copilot$/,
      args: /^--config-dir/,
    },
  },

  cursor: {
    name: 'Cursor',
    folder: { path: '.cursor', variables: {} },
    otherSettings: [{ path: '.cursor', variables: { CURSOR_CONFIG_DIR: '.cursor' } }],
    projectFolders: ['.cursor'],
    hookFile: 'hooks.json',
    attended: 'always',
    loginFiles: [],
    notes: /\/\.cursor\/plans\//,
    answers: {
      refuse: (reason) => ({ permission: 'deny', user_message: reason, agent_message: reason }),
      keepWorking: (reason) => ({ followup_message: reason }),
      allow: '{"permission":"allow"}',
    },
    guards: {
      files: [
        [
          /\/\.cursor(?:\/(?:hooks\.json|hooks(?:\/.*)?|cli(?:-config)?\.json))?$/i,
          'the hooks and permissions of Cursor',
        ],
      ],
      programs: /^cursor-agent$/,
      args: /^--config-dir/,
      variables: ['CURSOR_CONFIG_DIR'],
    },
  },

  grok: {
    name: 'Grok Build',
    folder: { path: '.grok', variables: { GROK_HOME: '.grok' } },
    projectFolders: ['.grok'],
    hookFile: 'hooks/mandate.json',
    attended: 'with a terminal',
    loginFiles: ['auth.json'],
    notes: /\/\.grok\/(?:memory|sessions)\//,
    answers: { ...COMMON_ANSWERS, hasContext: true },
    guards: {
      files: [
        [
          /\/\.grok(?:\/(?:hooks(?:\/.*)?|disabled-hooks|(?:config|managed_config|requirements)\.toml))?$/i,
          'the hooks and permissions of Grok Build',
        ],
      ],
      programs: /^grok$/,
      // It has no option that skips hooks.
      args: /(?!)/,
      unrestricted: 'grok --always-approve|--yolo',
    },
  },
} satisfies Readonly<Record<string, CodingClient>>;

export type AgentClient = keyof typeof ROWS;

/** The clients whose row has a field. */
export type ClientWith<Field extends keyof CodingClient> = {
  [Id in AgentClient]: Field extends keyof (typeof ROWS)[Id] ? Id : never;
}[AgentClient];

/** One row for each coding client. */
export const CODING_CLIENTS: {
  readonly [Id in AgentClient]: CodingClient &
    Required<Pick<CodingClient, keyof (typeof ROWS)[Id] & keyof CodingClient>>;
} = ROWS;

export const CLIENT_IDS = Object.keys(ROWS) as readonly AgentClient[];

export function isCodingClient(name: string): name is AgentClient {
  return Object.hasOwn(ROWS, name);
}

export function listClientsWith<Field extends keyof CodingClient>(field: Field): ClientWith<Field>[] {
  return CLIENT_IDS.filter((id): id is ClientWith<Field> => field in ROWS[id]);
}

/** The places of all clients. */
export const CLIENT_PLACES: readonly Place[] = Object.values(CODING_CLIENTS).flatMap(
  ({ folder, dataFolder, otherSettings = [] }) => [folder, ...(dataFolder ? [dataFolder] : []), ...otherSettings],
);

/** The variables that move a place of a client. */
export const PLACE_VARIABLES: readonly string[] = CLIENT_PLACES.flatMap(({ variables }) => Object.keys(variables));

/** Returns the names of all clients, for a sentence. */
export function joinClientNames(ids: readonly AgentClient[], word: 'and' | 'or'): string {
  const names = ids.map((id) => ROWS[id].name);
  return new Intl.ListFormat('en-GB', { type: word === 'and' ? 'conjunction' : 'disjunction' }).format(names);
}
