/** Follows the readings of a host's drives, and keeps what is known of them over restarts. */
import type * as z from 'zod';
import type { DriveBaseline } from '../../shared/contract/host/hardware.ts';
import {
  MAX_DRIVE_READING_AGE_MS,
  type DriveReading,
  type HostReport,
} from '../../shared/contract/host/host-report.ts';
import { formatDuration } from '../../shared/contract/common/wording.ts';
import type { HostProblem } from '../../shared/judgement/host-problems.ts';
import { jsonCodec, StateFile } from '../../storage/state-file.ts';
import type { SmartDataSource } from './drive-source.ts';
import {
  acceptDriveBaselines,
  updateKnownDrives,
  driveProblems,
  type KnownDrive,
  savedDrivesSchema,
} from './known-drives.ts';

export interface DriveMonitorDeps {
  readonly source: SmartDataSource | null;
  readonly keptPath: string;
  /** Monotonic. */
  readonly nowMs: () => number;
}

export class DriveMonitor {
  reasons: readonly HostProblem[] = [];
  readonly #deps: DriveMonitorDeps;
  readonly #file: StateFile<z.infer<typeof savedDrivesSchema>>;
  readonly #loaded: Promise<void>;
  #known: readonly KnownDrive[] = [];
  #reading: DriveReading | null = null;
  #newsAtMs: number;

  constructor(deps: DriveMonitorDeps) {
    this.#deps = deps;
    this.#newsAtMs = deps.nowMs();
    this.#file = new StateFile(deps.keptPath, jsonCodec(savedDrivesSchema));
    // Without a usable file, the next reading is the baseline.
    this.#loaded = this.#file.read().then((kept) => this.#know(kept?.drives ?? []));
  }

  /** Rejects if the SMART source rejects. */
  async poll(): Promise<void> {
    await this.#loaded;
    const reading = await this.#deps.source?.read();
    if (reading === undefined || reading.atUnixMs === this.#reading?.atUnixMs) return;
    this.#reading = reading;
    this.#newsAtMs = this.#deps.nowMs();
    this.#know(updateKnownDrives(this.#known, reading));
    // Findings must not wait for a disk that may be failing. The next reading tries again.
    if (this.#known.length > 0) void this.#keep();
  }

  /** Rejects if the new baselines cannot be written. */
  async accept(seen: Readonly<Record<string, DriveBaseline>>): Promise<void> {
    await this.#loaded;
    this.#know(acceptDriveBaselines(this.#known, seen, Date.now()));
    await this.#keep();
  }

  /** Prevents a second alert for a loss that the array reports. The drive keeps its baseline, in case it returns. */
  noteLostByArray(serial: string): void {
    const lost = this.#known.find(({ drive }) => drive.serial === serial);
    if (lost === undefined || lost.isLostByArray) return;
    this.#know(this.#known.map((one) => (one === lost ? { ...one, isLostByArray: true } : one)));
    void this.#keep();
  }

  /** The drives that have answered lately. */
  get fresh(): DriveReading['found'] {
    return this.#isStale ? [] : (this.#reading?.found.filter(({ unknown }) => unknown === null) ?? []);
  }

  get report(): HostReport['smart'] {
    return {
      readAtUnixMs: this.#reading?.atUnixMs ?? null,
      drives: this.fresh.length,
      unknown: this.#whyUnknown(),
      isOverdue: this.#deps.source?.kind === 'timer' && this.#isStale,
    };
  }

  get #isStale(): boolean {
    return this.#deps.nowMs() - this.#newsAtMs > MAX_DRIVE_READING_AGE_MS;
  }

  #whyUnknown(): string | null {
    if (this.#deps.source === null)
      return 'only root can read SMART data, and only the system installation mode reads it on a timer';
    if (this.#isStale) return `SMART data has not been read for more than ${formatDuration(MAX_DRIVE_READING_AGE_MS)}`;
    if (this.#reading === null) return 'SMART data has not been read yet';
    const unread = this.#reading.found.find(({ unknown }) => unknown !== null);
    return this.#reading.unknown ?? (unread ? `${unread.device}: ${unread.unknown}` : null);
  }

  #know(known: readonly KnownDrive[]): void {
    this.#known = known;
    this.reasons = known.flatMap(driveProblems);
  }

  #keep(): Promise<void> {
    return this.#file.write({ formatVersion: 1, drives: [...this.#known] });
  }
}
