import type { Hono } from 'hono';
import type { ArtifactStore } from '../store/artifact-store.ts';
import type { Calls } from '../integrations/calls/gate.ts';
import type { Mandate } from '../client.ts';
import type { StandingRequestStatus } from '../contract/standing-approval.ts';
import type { PageSettings } from '../config/page.ts';
import type { Hardening } from '../contract/dispatch/limits.ts';
import type { Env } from '../files/client-places.ts';
import type { HookCall } from '../integrations/coding-judge/hook/message.ts';
import type { LoadedRules } from '../judge/loaded-rules.ts';
import type { MinimumApprovalRules } from '../policy/approval/approval-rules.ts';
import type { DefaultApprovers } from '../policy/approval/default-approvers.ts';
import type { Roles } from '../policy/roles.ts';
import type { Store } from '../store/open.ts';
import type { Dependencies } from './health.ts';
import type { KeyHolder } from './api/agent-key.ts';
import type { Caller } from './api/caller.ts';
import type { Viewer } from './frame/frame.tsx';
import type { PageEvent } from './log.ts';
import type { McpEntrance } from './mcp/entrance.ts';
import type { Rate } from './sign-in/rate-limits.ts';
import type { LoginSession } from './sign-in/session.ts';
import type { GithubEvents, SlackRequests } from './signed-requests.ts';
import type { Traces } from '../temporal/traces.ts';

/** The hooks of coding agents on this machine. */
export interface AgentCallSettings extends DefaultApprovers {
  /** Known only to programs that can read the data folder. */
  readonly hookSecret: string;
  /** Has the last good version of each rules file. Default: none is kept. */
  readonly dataFolder?: string;
  /** This server's variables, such as those for git. Default: none. */
  readonly env?: Env;
  /** Receives each call before it is judged. */
  readonly onCall?: (call: HookCall) => void;
  /** Returns whether the MCP gateway asks people about a call, so that the hook need not. */
  readonly isBehindGateway?: (call: HookCall) => boolean;
}

export interface ServedRequest {
  /** The pattern of the route, without ids. */
  readonly route: string;
  readonly status: number;
  readonly seconds: number;
}

export interface ServerOptions extends Roles {
  readonly store: Store;
  readonly mandate: Mandate;
  /** Cancels a pending request for a standing approval. */
  readonly cancelStandingApproval: (mandateId: string) => Promise<StandingRequestStatus | undefined>;
  readonly limits?: Hardening | undefined;
  /** The operator's requirements, which no suggested rule can lift. Default: none. */
  readonly approvalRules?: MinimumApprovalRules | undefined;
  /** The artifacts of agents, if they are on this machine. */
  readonly artifacts?: Pick<ArtifactStore, 'getArtifactPath' | 'read'> | undefined;
  /** The public address of the page, and its sign-in. */
  readonly page?: PageSettings | undefined;
  /** The client secret for the sign-in provider. */
  readonly signInSecret?: string | undefined;
  /** Handles button presses from Slack, if Slack sends them to the page. */
  readonly slack?: SlackRequests | undefined;
  /** Starts runs for events on GitHub, if configured. */
  readonly github?: GithubEvents | undefined;
  /** Rate limits that replace the defaults. */
  readonly mostAMinute?: Partial<Record<Rate, number>>;
  /** Accepts calls from the hooks of coding agents. Default: off. */
  readonly agentCalls?: AgentCallSettings | undefined;
  /** Returns the current rules for the calls of agents with a key. Default: no rules file. */
  readonly loadRules?: (agent: string) => Promise<LoadedRules>;
  /** The Temporal server that `/ready` and the status page check. */
  readonly temporal?: Dependencies['temporal'];
  readonly traces?: Pick<Traces, 'traceRequest'> | undefined;
  /** Receives each request for the metrics. */
  readonly onServed?: ((request: ServedRequest) => void) | undefined;
  /** Governs the calls of tools. Default: they are refused. */
  readonly calls?: Calls | undefined;
  /** Serves MCP over HTTP. Default: off. */
  readonly mcp?: McpEntrance | undefined;
  /** Default: standard error. */
  readonly log?: (event: PageEvent) => void;
}

/** The variables of each request. */
export interface PageEnv {
  readonly Variables: {
    /** Whether the browser uses TLS. */
    isSecure: boolean;
    /** Tells the cookies of installations on one host apart. */
    installation: string;
    /** The caller of the API; rejects without a valid token. */
    caller: Promise<Caller>;
    /** The agent whose key a request to an operation for agents has; rejects without a valid key. */
    agent: Promise<KeyHolder>;
    session: LoginSession;
    viewer: Viewer;
    /** For the pages: the options whose store and client only know what the viewer may see. */
    options: ServerOptions;
  };
}

export type Page = Hono<PageEnv>;
