export interface EffectAttempt {
  readonly number: number;
  readonly beginByMs: number;
  readonly timeoutSeconds: number;
}
