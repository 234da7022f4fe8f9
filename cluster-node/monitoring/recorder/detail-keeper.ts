/** Holds the lines of the last minutes, and saves them as blocks if they are close to a transition (judgement/anomalies.ts). */
import type { AnomalyStates } from '../../shared/judgement/anomalies.ts';
import {
  compressDetailBlock,
  type AnomalyDetailTrack,
  anomalyDetailTracks,
  MAX_DETAIL_BLOCK_CHARS,
  type RawFlightRecordLine,
} from './format.ts';

export const MINUTES_SAVED_BEFORE_ANOMALY = 2;
const MINUTES_AFTER = 1;
/** If an anomaly lasts longer, only its beginning and its end are kept. */
const MINUTES_WHILE_LASTING = 15;

export class AnomalyDetailSaver {
  readonly #save: (track: AnomalyDetailTrack, block: string) => void;
  readonly #minutesSince: Record<AnomalyDetailTrack, number> = { failures: Infinity, slowdowns: Infinity };
  #anomalies: AnomalyStates = { failures: 'none', slowdowns: 'none' };
  #unsaved: RawFlightRecordLine[][] = [];
  #current: RawFlightRecordLine[] = [];
  #currentLength = 0;

  constructor(save: (track: AnomalyDetailTrack, block: string) => void) {
    this.#save = save;
  }

  add(line: RawFlightRecordLine): void {
    // A flood of events must leave room for the samples.
    const limit = line.track === 'seconds' ? MAX_DETAIL_BLOCK_CHARS : MAX_DETAIL_BLOCK_CHARS / 2;
    if (this.#currentLength + line.text.length > limit) return;
    this.#currentLength += line.text.length;
    this.#current.push(line);
  }

  note(anomalies: AnomalyStates): void {
    this.#anomalies = anomalies;
    for (const track of anomalyDetailTracks) if (anomalies[track] === 'transition') this.#minutesSince[track] = 0;
  }

  endMinute(): void {
    const track = anomalyDetailTracks.find(
      (one) => this.#minutesSince[one] <= (this.#anomalies[one] === 'none' ? MINUTES_AFTER : MINUTES_WHILE_LASTING),
    );
    for (const one of anomalyDetailTracks) this.#minutesSince[one] += 1;
    this.endBlock(track);
  }

  /** If a track is given, saves all buffered lines to it. */
  endBlock(track?: AnomalyDetailTrack): void {
    if (this.#current.length > 0) this.#unsaved.push(this.#current);
    this.#current = [];
    this.#currentLength = 0;
    if (track === undefined) this.#unsaved = this.#unsaved.slice(-MINUTES_SAVED_BEFORE_ANOMALY);
    else for (const lines of this.#unsaved.splice(0)) this.#save(track, compressDetailBlock(lines));
  }
}
