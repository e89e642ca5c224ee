import type { Json } from '../json.ts';

/** A call as people read it. Agents supply parts of every text, so each medium must escape them. */
export interface ShownCall {
  /** For example, `Refund 249.00 EUR for order A-1042`. */
  readonly name: string;
  /** Where the name comes from: a title, the tool and its amount, or a coding agent's command or file. */
  readonly namedBy: 'title' | 'tool' | 'command';
  /** Every argument, in full. */
  readonly values: readonly ShownArgument[];
  /** The same without secrets. */
  readonly redactedValues: readonly ShownArgument[];
  /** What a list adds to a name that only gives the tool: the first other arguments, shortened and without secrets. */
  readonly preview: readonly LabelledText[];
  /** Whether the preview leaves arguments out. */
  readonly hasMore: boolean;
}

export interface LabelledText {
  readonly label: string;
  readonly text: string;
}

export interface ShownArgument extends LabelledText {
  /** The path within the arguments, such as `amount` or `items.0.price`. */
  readonly path: string;
  /** As the tool receives it. Undefined if it's missing. */
  readonly value: Json | undefined;
}

export interface ShownWarning {
  readonly text: string;
  /** Another call that `text` quotes by this name, and its path in the web UI. */
  readonly link?: { readonly name: string; readonly path: string; readonly isApproved: boolean };
  /** The changes to an MCP tool's definition. */
  readonly diff?: string;
  /** Set if it only explains why approvers are asked, so that it's shown as a note. */
  readonly isRoutine?: true;
}

/** What an approver reads about a call that needs approval. */
export interface ShownCallRequest {
  readonly call: ShownCall;
  readonly warnings: readonly ShownWarning[];
  /** Why the call needs approval, as whole sentences. */
  readonly why: string;
}
