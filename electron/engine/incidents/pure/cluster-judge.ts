/** Finds the troubles of a cluster as a whole. It judges live samples and recorded ones by the same rules. */
import type { Thresholds } from '../../../contract/incidents.ts';
import type { ClusterView } from '../../../contract/model.ts';
import type { Trouble } from './incident-log.ts';

/** A cluster at one moment. */
export interface Vitals extends Pick<ClusterView, 'quorum' | 'commitP99Ms' | 'decidedUpTo'> {
  readonly atUnixMs: number;
  readonly hasLeader: boolean;
  /** The leader has proposed slots that are not decided. */
  readonly isWaiting: boolean;
}

/** The usual latency is the median of this many samples with writes. */
const USUAL_SAMPLES = 600;
const FEWEST_SAMPLES = 10;
/** After commits have been slow for this long, their latency counts towards the usual one. */
const BECOMES_USUAL_MS = 3_600_000;
/** A slow spell is over after this long without a slow sample. */
const SPELL_ENDS_MS = 15_000;

export class ClusterJudge {
  readonly #cluster: Pick<ClusterView, 'clusterId' | 'name'>;
  readonly #latencies: number[];
  #spell: { sinceUnixMs: number; seenAtUnixMs: number; worstMs: number } | null = null;
  #decidedUpTo: number | null = null;

  /** `usualMs`: what an earlier judge has learned. */
  constructor({ clusterId, name }: Pick<ClusterView, 'clusterId' | 'name'>, usualMs: number | null) {
    this.#cluster = { clusterId, name };
    this.#latencies = usualMs === null ? [] : Array.from({ length: FEWEST_SAMPLES }, () => usualMs);
  }

  /** The usual 99th percentile of commits. null: there were too few writes to tell. */
  get usualMs(): number | null {
    const { length } = this.#latencies;
    return length < FEWEST_SAMPLES ? null : (Float64Array.from(this.#latencies).sort()[length >> 1] ?? null);
  }

  /** Call it once for each moment, in order. */
  troubles(vitals: Vitals, thresholds: Thresholds): Trouble[] {
    const { voters, working, size, tolerates } = vitals.quorum;
    const isStalled = vitals.isWaiting && vitals.decidedUpTo === this.#decidedUpTo;
    this.#decidedUpTo = vitals.decidedUpTo;
    if (tolerates === null)
      return [this.#trouble('silence', 'does not answer', 'It is unknown whether it accepts writes.')];
    const count = `${working} of ${voters} nodes work`;
    if (tolerates < 0)
      return [
        this.#trouble(
          'writesStopped',
          'has no quorum',
          `Fewer than ${size} of ${voters} nodes work together. It accepts no writes.`,
        ),
      ];
    if (!vitals.hasLeader) return [this.#trouble('writesStopped', 'has no leader', `${count}. Writes wait.`)];
    const troubles = this.#slowCommits(vitals, thresholds);
    if (isStalled)
      troubles.push(this.#trouble('writesStopped', 'is not committing writes', `${count}, but writes wait.`));
    if (tolerates === 0 && voters >= 3)
      troubles.push(this.#trouble('noMargin', 'tolerates no further failure', `${count}, and all of them are needed.`));
    return troubles;
  }

  #slowCommits(vitals: Vitals, { slowFactor, slowFloorMs }: Thresholds): Trouble[] {
    const { atUnixMs } = vitals;
    const before = this.#spell !== null && atUnixMs - this.#spell.seenAtUnixMs <= SPELL_ENDS_MS ? this.#spell : null;
    // Commits that take several seconds leave samples in which none has ended.
    const commitP99Ms = vitals.commitP99Ms ?? (vitals.isWaiting && before !== null ? before.worstMs : null);
    if (commitP99Ms === null) return [];
    const usualMs = commitP99Ms < slowFloorMs ? null : this.usualMs;
    if (usualMs === null || commitP99Ms < usualMs * slowFactor) {
      this.#learn(commitP99Ms);
      return [];
    }
    const worstMs = Math.max(commitP99Ms, before?.worstMs ?? 0);
    this.#spell = { sinceUnixMs: before?.sinceUnixMs ?? atUnixMs, seenAtUnixMs: atUnixMs, worstMs };
    if (atUnixMs - this.#spell.sinceUnixMs > BECOMES_USUAL_MS) this.#learn(commitP99Ms);
    const text = `The 99th percentile reached ${Math.round(worstMs)} ms; usually it is ${Number(usualMs.toPrecision(2))} ms.`;
    return [this.#trouble('slowCommits', 'commits slowly', text)];
  }

  #learn(latencyMs: number): void {
    if (this.#latencies.push(latencyMs) > USUAL_SAMPLES) this.#latencies.shift();
  }

  #trouble(kind: Trouble['kind'], does: string, text: string): Trouble {
    const { clusterId, name } = this.#cluster;
    const level = kind === 'writesStopped' || kind === 'silence' ? 'bad' : 'warn';
    return { key: `${kind}/${clusterId}`, kind, level, clusterId, hostId: null, title: `${name} ${does}`, text };
  }
}
