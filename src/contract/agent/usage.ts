/** What an agent has used in a stage, in all turns. */
export interface Usage {
  /** An estimate by the client. Missing if the client reports no prices. */
  readonly usd?: number;
  readonly tokens: number;
  readonly calls: number;
}
