/**
 * Measures how far a standby is behind, without reading the source's clock. It asks the source for its revision. Once the
 * standby has that revision, it has every write that was acknowledged before the question.
 */
import type { StandbyReport } from '../../shared/contract/clients/standby.ts';
import { type StandbyDeps, StandbyStopError } from './source.ts';

const MAX_OPEN_PROBES = 10_000;
const PACE_WINDOW_MS = 30_000;

export class LagMeter {
  readonly #deps: StandbyDeps;
  /** The probes whose revisions the standby lacks, oldest first. */
  readonly #open: { readonly askedAtUnixMs: number; readonly revision: number }[] = [];
  #syncedAtUnixMs: number | null = null;
  /** The revisions of both sides at the last probes, oldest first. */
  #recent: { readonly askedAtUnixMs: number; readonly revision: number; readonly own: number }[] = [];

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

  /** undefined: the source has answered too few probes recently. */
  get pace(): StandbyReport['pace'] {
    const [first, last] = [this.#recent[0], this.#recent.at(-1)];
    if (!first || !last || first === last || this.#deps.clock.nowUnixMs() - last.askedAtUnixMs > PACE_WINDOW_MS)
      return undefined;
    return {
      spanMs: last.askedAtUnixMs - first.askedAtUnixMs,
      written: last.revision - first.revision,
      copied: last.own - first.own,
    };
  }

  /** Returns the source's revision. Throws StandbyStopError if that is below the standby's. */
  async probe(): Promise<number> {
    const { source, node, clock } = this.#deps;
    const [askedAtUnixMs, own] = [clock.nowUnixMs(), node.machine.revision];
    const revision = await source.revision();
    if (revision < own) throw new StandbyStopError('wentBack', `the source is at revision ${revision}, below ${own}`);
    if (this.#open.length >= MAX_OPEN_PROBES) this.#open.pop();
    this.#open.push({ askedAtUnixMs, revision });
    this.#recent = [
      ...this.#recent.filter((one) => askedAtUnixMs - one.askedAtUnixMs <= PACE_WINDOW_MS),
      { askedAtUnixMs, revision, own },
    ];
    return revision;
  }
}
