/** The time between two moments on the engine's clock. */
export interface Period {
  readonly fromUnixMs: number;
  readonly toUnixMs: number;
}
