/** Holds the lines of the last minutes, and saves them as blocks if they are close to a transition (anomalies.ts). */
import type { Anomalies } from './anomalies.ts';
import { compressBlock, type DetailTrack, detailTracks, MAX_BLOCK_LENGTH, type StampedLine } from './format.ts';

export const MINUTES_BEFORE_ANOMALY = 2;
const MINUTES_AFTER = 1;
/** If an anomaly lasts longer, only its beginning and its end are kept. */
const MINUTES_WHILE_LASTING = 15;

export class AnomalyDetailSaver {
  readonly #save: (track: DetailTrack, block: string) => void;
  readonly #minutesSince: Record<DetailTrack, number> = { failures: Infinity, slowdowns: Infinity };
  #anomalies: Anomalies = { failures: 'none', slowdowns: 'none' };
  #unsaved: StampedLine[][] = [];
  #current: StampedLine[] = [];
  #currentLength = 0;

  constructor(save: (track: DetailTrack, block: string) => void) {
    this.#save = save;
  }

  add(line: StampedLine): void {
    // A flood of events must leave room for the samples.
    const limit = line.track === 'seconds' ? MAX_BLOCK_LENGTH : MAX_BLOCK_LENGTH / 2;
    if (this.#currentLength + line.text.length > limit) return;
    this.#currentLength += line.text.length;
    this.#current.push(line);
  }

  note(anomalies: Anomalies): void {
    this.#anomalies = anomalies;
    for (const track of detailTracks) if (anomalies[track] === 'transition') this.#minutesSince[track] = 0;
  }

  endMinute(): void {
    const track = detailTracks.find(
      (one) => this.#minutesSince[one] <= (this.#anomalies[one] === 'none' ? MINUTES_AFTER : MINUTES_WHILE_LASTING),
    );
    for (const one of detailTracks) this.#minutesSince[one] += 1;
    this.endBlock(track);
  }

  /** If a track is given, saves all buffered lines to it. */
  endBlock(track?: DetailTrack): void {
    if (this.#current.length > 0) this.#unsaved.push(this.#current);
    this.#current = [];
    this.#currentLength = 0;
    if (track === undefined) this.#unsaved = this.#unsaved.slice(-MINUTES_BEFORE_ANOMALY);
    else for (const lines of this.#unsaved.splice(0)) this.#save(track, compressBlock(lines));
  }
}
