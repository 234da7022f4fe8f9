/**
 * Evaluates a node's host by the console's rules, for alerts, metrics and the flight record. The node never waits for a
 * reading, and a hanging reading does not delay the others.
 */
import type { Logger } from 'pino';
import { DEVICE_POLL_INTERVAL_MS } from '../../shared/contract/host/devices.ts';
import type { HardwareReadings } from '../../shared/contract/host/hardware.ts';
import { HOST_FINDING_REPEAT_MS, type HostFinding, type HostReport } from '../../shared/contract/host/host-report.ts';
import { drivesAtFault } from '../../shared/judgement/device-problems.ts';
import {
  type HostProblem,
  temperatureProblems,
  memoryErrorProblems,
  raidProblems,
  diskSpaceProblems,
} from '../../shared/judgement/host-problems.ts';
import type { HostMetricsReader } from '../recorder/host-figures.ts';
import type { FlightRecorder } from '../recorder/recorder.ts';
import { DeviceMonitor, type DeviceMonitorDeps } from './devices/device-monitor.ts';
import { DriveMonitor, type DriveMonitorDeps } from './drive-monitor.ts';
import { readHardwareCounters, readSensors } from './hardware.ts';

export interface HostMonitorDeps extends DriveMonitorDeps {
  readonly recorder: Pick<FlightRecorder, 'event'> & { readonly host: Pick<HostMetricsReader, 'space' | 'isBusy'> };
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  readonly devices: DeviceMonitorDeps;
}

const COUNTERS_MS = 5000;
/** Reading a sensor may send a command to a drive. */
const SENSORS_MS = 30_000;
const MAX_FINDINGS = 16;
const MAX_REASONS = 3;
const UNREAD = { found: [], unknown: 'not read yet' };

export class HostMonitor {
  readonly drives: DriveMonitor;
  readonly devices: DeviceMonitor;
  readonly hardware: HardwareReadings = { temperatures: UNREAD, memory: UNREAD, raids: UNREAD };
  readonly #deps: HostMonitorDeps;
  readonly #jobs: { readonly everyMs: number; readonly run: () => Promise<unknown>; dueAtMs: number }[];
  /** Keyed by subject. */
  readonly #recorded = new Map<string, { readonly finding: HostFinding; readonly atMs: number }>();
  #findings: HostFinding[] = [];

  constructor(deps: HostMonitorDeps) {
    this.#deps = deps;
    this.drives = new DriveMonitor(deps);
    this.devices = new DeviceMonitor(deps.devices);
    this.#jobs = [
      { everyMs: DEVICE_POLL_INTERVAL_MS, run: () => this.devices.poll() },
      {
        everyMs: COUNTERS_MS,
        run: async () => Object.assign(this.hardware, await readHardwareCounters(deps.devices.sources)),
      },
      { everyMs: SENSORS_MS, run: async () => Object.assign(this.hardware, await readSensors(deps.devices.sources)) },
      { everyMs: deps.source?.everyMs ?? Infinity, run: () => this.drives.poll() },
    ].map((job) => ({ ...job, dueAtMs: 0 }));
  }

  get space(): HostMetricsReader['space'] {
    return this.#deps.recorder.host.space;
  }

  get report(): HostReport {
    return {
      findings: this.#findings,
      smart: this.drives.report,
      ...(this.#deps.recorder.host.isBusy && { isBusy: true }),
    };
  }

  /** Resolves when the readings that this call started have been evaluated. Never rejects. */
  async check(): Promise<void> {
    const nowMs = this.#deps.nowMs();
    const due = this.#jobs.filter(({ dueAtMs }) => nowMs >= dueAtMs);
    // Readings that keep failing are reported as missing.
    await Promise.allSettled(
      due.map((job) => {
        job.dueAtMs = Infinity;
        return job.run().finally(() => (job.dueAtMs = nowMs + job.everyMs));
      }),
    );
    this.#judge();
  }

  async acceptDrives(seen: Parameters<DriveMonitor['accept']>[0]): Promise<HostReport> {
    await Promise.all([this.drives.accept(seen), this.devices.accept()]);
    this.#judge();
    return this.report;
  }

  #judge(): void {
    const { hardware, space } = this;
    const { devices, reasons } = this.devices;
    const layers = devices?.layers ?? [];
    for (const { serial, state } of drivesAtFault(layers))
      if (serial && state !== 'errors') this.drives.noteLostByArray(serial);
    this.#findings = [
      ...findingsOf('space', space === null ? [] : diskSpaceProblems(space)),
      ...findingsOf('array', [...reasons.storage, ...raidProblems(hardware, layers)]),
      ...findingsOf('network', reasons.network),
      ...findingsOf('memory', memoryErrorProblems(hardware)),
      ...findingsOf('temperature', temperatureProblems(hardware)),
      ...findingsOf('drive', this.drives.reasons),
    ]
      .sort((a, b) => Number(b.level === 'bad') - Number(a.level === 'bad'))
      .slice(0, MAX_FINDINGS);
    this.#record(this.#deps.nowMs());
  }

  #record(nowMs: number): void {
    const { recorder, logger } = this.#deps;
    for (const [subject, { finding, atMs }] of this.#recorded) {
      if (this.#findings.some((one) => one.subject === subject)) continue;
      // A figure that swings around a limit must not flood the record.
      if (finding.part === 'space' && nowMs - atMs < HOST_FINDING_REPEAT_MS.bad) continue;
      this.#recorded.delete(subject);
      const text = `no longer finds a problem with ${subject}`;
      recorder.event({ kind: 'hostMended', finding, text });
      logger.info({ event: 'hostMended' }, text);
    }
    for (const finding of this.#findings) {
      const before = this.#recorded.get(finding.subject);
      const isNews = before?.finding.level !== finding.level;
      if (!isNews && nowMs - before.atMs < HOST_FINDING_REPEAT_MS[finding.level]) continue;
      this.#recorded.set(finding.subject, { finding, atMs: nowMs });
      const text = `finds a problem with ${finding.subject}: ${finding.text}`;
      recorder.event({ kind: 'hostFinding', finding, text });
      if (isNews) logger[finding.level === 'bad' ? 'warn' : 'info']({ event: 'hostFinding' }, text);
    }
  }
}

/** One finding per subject, built from the subject's most severe reasons. */
function findingsOf(part: HostFinding['part'], reasons: readonly HostProblem[]): HostFinding[] {
  return [...Map.groupBy(reasons, ({ subject }) => subject)].map(([subject, all]) => {
    const level = all.some((one) => one.level === 'bad') ? 'bad' : 'warn';
    const worst = all.filter((one) => one.level === level).slice(0, MAX_REASONS);
    const joined = (field: 'text' | 'nextStep') => [...new Set(worst.map((one) => one[field]))].join(' ');
    return { part, level, subject, text: joined('text'), nextStep: joined('nextStep') };
  });
}
