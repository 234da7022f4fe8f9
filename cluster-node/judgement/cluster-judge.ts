/** Finds the troubles of a cluster as a whole. It judges live samples and recorded ones by the same rules. */
import type { ConditionName } from '../contract/conditions.ts';
import { BROKEN_AFTER_MS } from '../contract/probes.ts';
import type { ClientsView } from '../contract/client-service.ts';
import { clusterSubject, quoted, type Subject, type Tenses, type Trouble, troubleOf } from './trouble.ts';

/** A cluster at one moment. */
export interface Vitals {
  /** `tolerates`: further failures that writes would survive. Negative without a quorum, null if unknown. */
  readonly quorum: Readonly<{ voters: number; working: number; size: number; tolerates: number | null }>;
  readonly commitP99Ms: number | null;
  readonly decidedUpTo: number | null;
  readonly atUnixMs: number;
  readonly hasLeader: boolean;
  /** The leader has proposed slots that are not decided. */
  readonly isWaiting: boolean;
  readonly clients: Pick<ClientsView, 'state' | 'findings' | 'reasons'>;
  /** Time since any node last served a client. null: never, or unknown. */
  readonly servedMsAgo: number | null;
}

/** Commits are slow at this many times their usual latency, and no sooner than at the floor. */
interface Thresholds {
  readonly slowFactor: number;
  readonly slowFloorMs: number;
}

/** The usual latency is the median of this many samples with writes. */
const USUAL_SAMPLES = 600;
const FEWEST_SAMPLES = 10;
/** After commits have been slow for this long, their latency counts towards the usual one. */
const BECOMES_USUAL_MS = 3_600_000;
/** A slow spell is over after this long without a slow sample. */
const SPELL_ENDS_MS = 15_000;

export class ClusterJudge {
  readonly #cluster: Subject;
  readonly #latencies: number[];
  #spell: { sinceUnixMs: number; seenAtUnixMs: number; worstMs: number } | null = null;
  #decidedUpTo: number | null = null;
  #clientAtUnixMs: number | null = null;

  /** `usualMs`: what an earlier judge has learned. */
  constructor(cluster: { readonly clusterId: string; readonly name: string }, usualMs: number | null) {
    this.#cluster = clusterSubject(cluster);
    this.#latencies = usualMs === null ? [] : Array.from({ length: FEWEST_SAMPLES }, () => usualMs);
  }

  /** The usual 99th percentile of commits. null: there were too few writes to tell. */
  get usualMs(): number | null {
    const { length } = this.#latencies;
    return length < FEWEST_SAMPLES ? null : (Float64Array.from(this.#latencies).sort()[length >> 1] ?? null);
  }

  /** When a client was last served. null: never, as far as this judge has seen. */
  get clientAtUnixMs(): number | null {
    return this.#clientAtUnixMs;
  }

  /** Call it once for each moment, in order. */
  troubles(vitals: Vitals, thresholds: Thresholds): Trouble[] {
    const { voters, working, size, tolerates } = vitals.quorum;
    const isStalled = vitals.isWaiting && vitals.decidedUpTo === this.#decidedUpTo;
    this.#decidedUpTo = vitals.decidedUpTo;
    if (vitals.servedMsAgo !== null)
      this.#clientAtUnixMs = Math.max(this.#clientAtUnixMs ?? 0, vitals.atUnixMs - vitals.servedMsAgo);
    if (tolerates === null)
      return [
        this.#trouble('silence', [
          'It is unknown whether it accepts writes.',
          'This console could not see whether it accepted writes.',
        ]),
      ];
    const [fewer, count] = [`Fewer than ${size} of ${voters} nodes`, `${working} of ${voters} nodes`];
    if (tolerates < 0)
      return [
        this.#trouble('noQuorum', [
          `${fewer} work together. It accepts no writes.`,
          `${fewer} worked together. It accepted no writes.`,
        ]),
      ];
    if (!vitals.hasLeader)
      return [this.#trouble('noLeader', [`${count} work. Writes wait.`, `${count} worked. Writes waited.`])];
    const troubles = this.#slowCommits(vitals, thresholds);
    if (isStalled || vitals.clients.findings[0]?.kind === 'stalled')
      troubles.push(
        this.#trouble('notCommitting', [`${count} work, but writes wait.`, `${count} worked, but writes waited.`]),
      );
    else troubles.push(...this.#clients(vitals));
    if (tolerates === 0 && voters >= 3)
      troubles.push(
        this.#trouble('noMargin', [
          `${count} work, and all of them are needed.`,
          `${count} worked, and all of them were needed.`,
        ]),
      );
    return troubles;
  }

  #clients({ clients: { state, findings, reasons } }: Vitals): Trouble[] {
    if (state === 'served') return [];
    const text = quoted(reasons.join(' '));
    if (findings[0]?.kind === 'putsRefused')
      return [this.#trouble(state === 'stopped' ? 'putsRefused' : 'clientsImpaired', text)];
    const trouble = this.#trouble(state === 'stopped' ? 'clientsNotServed' : 'clientsImpaired', text);
    return [{ ...trouble, hasLastedMs: BROKEN_AFTER_MS }];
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
    const [reached, usual] = [`The 99th percentile reached ${Math.round(worstMs)} ms`, Number(usualMs.toPrecision(2))];
    return [
      this.#trouble('slowCommits', [
        `${reached}; usually it is ${usual} ms.`,
        `${reached}; usually it was ${usual} ms.`,
      ]),
    ];
  }

  #learn(latencyMs: number): void {
    if (this.#latencies.push(latencyMs) > USUAL_SAMPLES) this.#latencies.shift();
  }

  #trouble(condition: ConditionName, text: Tenses): Trouble {
    return troubleOf(condition, this.#cluster, text);
  }
}
