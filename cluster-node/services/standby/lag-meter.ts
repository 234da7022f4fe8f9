/**
 * Measures how far a standby is behind, without reading the source's clock. It asks the source for its revision. Once the
 * standby has that revision, it has every write that was acknowledged before the question.
 */
import { type StandbyDeps, StandbyStopError } from './source.ts';

const MAX_OPEN_PROBES = 10_000;

export class LagMeter {
  readonly #deps: StandbyDeps;
  /** The probes whose revisions the standby lacks, oldest first. */
  readonly #open: { readonly askedAtUnixMs: number; readonly revision: number }[] = [];
  #syncedAtUnixMs: number | null = null;

  constructor(deps: StandbyDeps) {
    this.#deps = deps;
  }

  /** null: the standby has not reached any revision that this leader has asked for. */
  get syncedAtUnixMs(): number | null {
    const { node } = this.#deps;
    const reached = this.#open.findLastIndex(({ revision }) => revision <= node.machine.revision);
    this.#syncedAtUnixMs = this.#open.splice(0, reached + 1).at(-1)?.askedAtUnixMs ?? this.#syncedAtUnixMs;
    return this.#syncedAtUnixMs;
  }

  /** Returns the source's revision. Throws StandbyStopError if that is below the standby's. */
  async probe(): Promise<number> {
    const { source, node, clock } = this.#deps;
    const [askedAtUnixMs, own] = [clock.nowUnixMs(), node.machine.revision];
    const revision = await source.revision();
    if (revision < own) throw new StandbyStopError('wentBack', `the source is at revision ${revision}, below ${own}`);
    if (this.#open.length >= MAX_OPEN_PROBES) this.#open.pop();
    this.#open.push({ askedAtUnixMs, revision });
    return revision;
  }
}
