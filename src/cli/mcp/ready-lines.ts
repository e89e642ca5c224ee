import type { Launch } from '../../contract/mcp.ts';

/** Tools of a well-known server that most people can allow together. */
export interface ReadyLine {
  /** Completes "It lets agents …". */
  readonly purpose: string;
  readonly tools: readonly string[];
}

interface KnownPackage {
  /** Matches a word of the command. The name of an entry says nothing about its program. */
  readonly program: RegExp;
  /** An option with which the server itself refuses changes. */
  readonly option?: RegExp;
  readonly purpose: string;
  readonly tools: string;
}

const PLAYWRIGHT = /(?:^|\/)@playwright\/mcp(?:$|[@/])/;
const POSTGRES = /(?:^|\/)postgres-mcp(?:$|[@:=])/;
const official = (name: string): RegExp =>
  new RegExp(`(?:^|/)(?:@modelcontextprotocol/server-|mcp[-_]server[-_]|mcp/)${name}(?:$|[@:=/])`);

// No line has a tool that runs code, or depends on the text of a query: `SELECT f()` changes whatever `f` changes.
const KNOWN_PACKAGES: readonly KnownPackage[] = [
  {
    program: PLAYWRIGHT,
    purpose: 'open any URL in the browser, and move between pages',
    tools:
      'browser_navigate browser_navigate_back browser_tabs browser_resize browser_hover browser_wait_for browser_close',
  },
  {
    program: PLAYWRIGHT,
    purpose: 'click and type, which can also buy or send something wherever this browser is signed in',
    tools: 'browser_click browser_type browser_fill_form browser_select_option browser_press_key browser_drag',
  },
  {
    program: official('filesystem'),
    purpose: 'create, overwrite and move files in the folders of this server',
    tools: 'write_file edit_file create_directory move_file',
  },
  {
    program: official('git'),
    purpose: 'read the history, and add local commits and branches',
    tools:
      'git_status git_log git_show git_diff git_diff_staged git_diff_unstaged git_branch git_add git_commit git_create_branch',
  },
  {
    program: official('memory'),
    purpose: 'read their notes, and add to them',
    tools: 'read_graph search_nodes open_nodes create_entities create_relations add_observations',
  },
  {
    program: official('fetch'),
    purpose: 'fetch any URL, including internal URLs and URLs that contain your data',
    tools: 'fetch',
  },
  { program: official('time'), purpose: 'read and convert times', tools: 'get_current_time convert_time' },
  {
    program: official('sqlite'),
    purpose: 'read all tables; the server refuses other statements in read_query',
    tools: 'list_tables describe_table read_query',
  },
  {
    program: POSTGRES,
    purpose: 'read the schema and the statistics of the database',
    tools: 'list_schemas list_objects get_object_details get_top_queries analyze_db_health',
  },
  {
    program: POSTGRES,
    option: /--access-mode[= ]restricted(?: |$)/,
    purpose: 'run queries, which the server keeps read-only in its restricted mode',
    tools: 'execute_sql explain_query',
  },
];

/** Returns the lines for those tools of a server that still ask. */
export function listReadyLines(launch: Launch, asking: readonly string[]): ReadyLine[] {
  const words = 'url' in launch ? [] : [launch.command, ...launch.args];
  return KNOWN_PACKAGES.flatMap(({ program, option, purpose, tools }) => {
    const isMeant = words.some((word) => program.test(word)) && option?.test(words.join(' ')) !== false;
    const open = tools.split(' ').filter((name) => asking.includes(name));
    return isMeant && open.length > 0 ? [{ purpose, tools: open }] : [];
  });
}
