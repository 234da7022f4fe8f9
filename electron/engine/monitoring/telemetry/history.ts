/**
 * Records history. Once a second, on the whole second of the engine's clock, it writes the latest observation of each
 * host and node to memory, and to the history file if there is one. Observations may be two sample intervals old,
 * because each host sends its samples at different times. With one interval, small delays would leave gaps. Older
 * observations are a gap, until a late sample or a flight record fills it.
 */
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import { Listeners } from '../../state/basics/listeners.ts';
import { metricFrameOf, metricFrameOfSample, type FleetObservations, MAX_SAMPLE_AGE_MS } from './figures.ts';
import type { ObservationStore } from './observations.ts';
import type { MetricFrame } from './rings/frame.ts';
import { MetricRings } from './rings/rings.ts';
import type { HistoryStore } from './store/history-store.ts';

/** Length of the history in memory: one hour. */
export const IN_MEMORY_HISTORY_SECONDS = 3600;
/** Gaps are filled in chunks of about this many frames, so that current samples can be written in between. */
const FILLED_AT_ONCE = 300;
/** Late samples are added at most this often, because each addition resends the charts' whole period. */
const LATE_FILL_MS = 2500;

export class MetricHistory {
  readonly rings = new MetricRings(IN_MEMORY_HISTORY_SECONDS);
  /** null: history is kept in memory only. */
  readonly store: HistoryStore | null;
  readonly #listeners = new Listeners();
  /** Calls the listener after each recorded second. */
  readonly onSecond = this.#listeners.add;
  readonly #lateFrames: MetricFrame[] = [];
  readonly #ledClusterIds = new Set<string>();
  #lateFilledAtUnixMs = 0;
  /** Counts the changes to past seconds in memory. */
  fills = 0;
  /** Counts batches with several seconds, which a subscription sends if its reader is slow. */
  lateBatches = 0;

  constructor(store: HistoryStore | null = null) {
    this.store = store;
  }

  /** Records one second. `atUnixMs` is rounded down to a whole second. */
  record(atUnixMs: number, state: FleetObservations): void {
    this.append(metricFrameOf(atUnixMs, state, this.#ledClusterIds));
    if (this.#lateFrames.length === 0 || Math.abs(atUnixMs - this.#lateFilledAtUnixMs) < LATE_FILL_MS) return;
    this.#lateFilledAtUnixMs = atUnixMs;
    // The store's status reports a file that cannot be written.
    this.fill(this.#lateFrames.splice(0).sort((a, b) => a.atUnixMs - b.atUnixMs)).catch(() => {});
  }

  /** Keeps a sample that arrived after its second was recorded. `observations` must already have processed it. */
  takeIfLate(received: ReceivedSample, observations: Pick<ObservationStore, 'node'>): void {
    if (received.atUnixMs < (this.rings.headUnixMs ?? 0) - MAX_SAMPLE_AGE_MS / 2)
      this.#lateFrames.push(metricFrameOfSample(received, observations));
  }

  append(frame: MetricFrame): void {
    if (!this.rings.append(frame)) return;
    this.store?.put(frame);
    this.#listeners.tell();
  }

  /** Adds past seconds, oldest first, where nothing is known. Rejects with HistoryUnavailableError. */
  async fill(frames: Iterable<MetricFrame>): Promise<void> {
    const minuteOf = ({ atUnixMs }: MetricFrame) => Math.floor(atUnixMs / 60_000);
    const chunk: MetricFrame[] = [];
    let isChanged = false;
    for (const frame of frames) {
      if (chunk.length >= FILLED_AT_ONCE && minuteOf(chunk.at(-1) ?? frame) !== minuteOf(frame))
        await this.store?.fill(chunk.splice(0));
      chunk.push(frame);
      if (this.rings.fill(frame)) isChanged = true;
    }
    await this.store?.fill(chunk);
    if (isChanged) this.fills += 1;
  }
}
