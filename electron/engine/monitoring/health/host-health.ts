/**
 * The health of hosts. Only some samples contain sensor and drive readings. This class keeps the last ones and drops
 * them when they are too old. The first readings of each drive are stored in the fleet file, to detect changes.
 */
import { DEVICE_POLL_INTERVAL_MS, type HostDevices } from '../../../../cluster-node/shared/contract/host/devices.ts';
import {
  type Drive,
  type DriveBaseline,
  type Drives,
  driveBaselineSchema,
  type HardwareReadings,
} from '../../../../cluster-node/shared/contract/host/hardware.ts';
import {
  MAX_DRIVE_READING_AGE_MS,
  type HostReport,
} from '../../../../cluster-node/shared/contract/host/host-report.ts';
import type { NeighbourProcess } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import {
  driveBaselineOf,
  driveIdentityOf,
  judgeDrive,
} from '../../../../cluster-node/shared/judgement/drive-verdict.ts';
import type {
  DiskForecast,
  HostHealth,
  HostHealthSummary,
  HardwareMonitoring,
} from '../../../contract/monitoring/host-health.ts';
import { diskMetricSubject } from '../../../contract/monitoring/metrics.ts';
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { streamLatestValues } from '../../state/basics/latest.ts';
import type { LiveFleetContext } from '../live/context.ts';
import { MAX_OBSERVATION_AGE_MS } from '../status/observed-cluster.ts';
import { queryHistory } from '../telemetry/query.ts';
import { forecastDiskFull } from './pure/forecast.ts';
import { type HostFindings, maxTemperature, judgeHost } from './pure/host-verdict.ts';
import { judgeDiskSync, unknownDiskSyncVerdict } from './pure/sync-verdict.ts';

/** Readings are dropped after this time. That allows for three missed ones. */
const HARDWARE_FRESH_MS = 35_000;
const DEVICES_FRESH_MS = 4 * DEVICE_POLL_INTERVAL_MS;
/** A reading timestamped this soon after a node's reply may have been taken before that reply. */
const OVERTAKEN_MS = 2000;
const BASELINES = 'driveBaseline';
const WATCH_INTERVAL_MS = 2000;
const FORECAST_WINDOWS_MS = [24 * 3_600_000, 14 * 24 * 3_600_000];

interface Dated<T> {
  readonly atUnixMs: number;
  readonly value: T;
}

export class HostHealthMonitor {
  readonly #options: LiveFleetContext;
  readonly #hardware = new Map<string, Dated<HardwareReadings>>();
  readonly #drives = new Map<string, Dated<Drives>>();
  readonly #devices = new Map<string, Dated<HostDevices[]>>();
  /** What each node has answered when its drives were accepted. */
  readonly #accepted = new Map<string, Dated<HostReport>>();
  /** Cached from the fleet file. */
  readonly #baselines = new Map<string, DriveBaseline>();

  constructor(options: LiveFleetContext) {
    this.#options = options;
  }

  take({ hostId, atUnixMs, clockOffsetMs, sample }: ReceivedSample): void {
    const { hardware, drives, devices } = sample.host;
    const readAtUnixMs = devices?.[0]?.readAtUnixMs;
    if (devices && readAtUnixMs) this.#devices.set(hostId, { atUnixMs: readAtUnixMs - clockOffsetMs, value: devices });
    if (hardware) this.#hardware.set(hostId, { atUnixMs, value: hardware });
    if (!drives) return;
    this.#drives.set(hostId, { atUnixMs, value: drives });
    for (const drive of drives.found) this.#noteBaseline(hostId, drive, atUnixMs);
  }

  /** Temperature and error counts for history. null: unknown now. */
  figures(
    hostId: string,
  ): Readonly<Record<'hottestCelsius' | 'correctedMemoryErrors' | 'uncorrectedMemoryErrors', number | null>> {
    const hardware = this.#freshHardware(hostId)?.value ?? null;
    const controllers = hardware?.memory.found ?? [];
    const sum = (of: (controller: (typeof controllers)[number]) => number) =>
      controllers.length === 0 ? null : controllers.reduce((total, controller) => total + of(controller), 0);
    return {
      hottestCelsius: maxTemperature(hardware),
      correctedMemoryErrors: sum(({ corrected }) => corrected),
      uncorrectedMemoryErrors: sum(({ uncorrected }) => uncorrected),
    };
  }

  /** All hosts, without forecasts, which take long to compute. */
  list(): HostHealthSummary[] {
    return this.#options.store.listHosts().map(({ hostId }) => judgeHost(this.#findings(hostId, new Map())));
  }

  /** Now and after new samples, at most every two seconds. */
  watch(signal?: AbortSignal): AsyncGenerator<HostHealthSummary[], void, void> {
    return streamLatestValues({
      read: () => this.list(),
      subscribe: this.#options.history.onSecond,
      minIntervalMs: WATCH_INTERVAL_MS,
      signal,
    });
  }

  /** Takes the current drive readings as the new baseline for changes, here and on the host's nodes. */
  async acceptDrives(hostId: string): Promise<{ drives: number; warnings: string[] }> {
    const { agents, clock } = this.#options;
    const { value, atUnixMs = 0 } = this.#freshDrives(hostId) ?? {};
    const known = (value?.found ?? []).filter(({ unknown }) => unknown === null);
    for (const drive of known) this.#putBaseline(hostId, drive, atUnixMs);
    const seen = Object.fromEntries(known.map((drive) => [driveIdentityOf(drive), driveBaselineOf(drive, atUnixMs)]));
    const tell = async ({ nodeId, node, cluster }: HardwareMonitoring) => {
      try {
        this.#accepted.set(nodeId, {
          value: await agents.call(hostId, 'acceptDrives', { nodeId, seen }),
          atUnixMs: clock(),
        });
        return [];
      } catch (error) {
        const { message } = failureOf(error);
        return `${node} of ${cluster} may still compare against the earlier values. Accept the new values again when the node is working. ${message}`;
      }
    };
    const warnings = (await Promise.all(this.#watches(hostId).map(tell))).flat();
    return { drives: known.length, warnings };
  }

  async busiest(hostId: string): Promise<{ programs: NeighbourProcess[]; unknown: string | null }> {
    if (this.#options.agents.stateOf(hostId)?.kind !== 'ready')
      return { programs: [], unknown: 'The host is not reporting.' };
    try {
      return { ...(await this.#options.agents.call(hostId, 'busiest', {})), unknown: null };
    } catch (error) {
      return { programs: [], unknown: failureOf(error).message };
    }
  }

  async get(hostId: string): Promise<HostHealth> {
    const disks = this.#options.observations.host(hostId)?.sample.disks ?? [];
    const foretold = await Promise.all(
      disks.map(async ({ mountPoint }) => [mountPoint, await this.#forecast(hostId, mountPoint)] as const),
    );
    const forecasts = new Map(foretold);
    const devices = this.#freshDevices(hostId);
    const findings = this.#findings(hostId, forecasts);
    return {
      ...judgeHost(findings),
      disks: (findings.sample?.disks ?? []).map((disk) => ({
        ...disk,
        forecast: forecasts.get(disk.mountPoint) ?? { kind: 'none', why: 'it was just mounted' },
      })),
      hardware: findings.hardware,
      hardwareAtUnixMs: this.#freshHardware(hostId)?.atUnixMs ?? null,
      drives: findings.verdicts.map(({ drive }) => drive),
      drivesAtUnixMs: this.#freshDrives(hostId)?.atUnixMs ?? null,
      drivesUnknown: findings.drives?.unknown ?? null,
      ...(devices && { devices: devices.value, devicesAtUnixMs: devices.atUnixMs }),
      syncs: this.#syncs(hostId),
      watches: this.#watches(hostId),
    };
  }

  #findings(hostId: string, forecasts: ReadonlyMap<string, DiskForecast>): HostFindings {
    const { observations, agents, clock } = this.#options;
    const seen = observations.host(hostId);
    const isFresh = seen !== null && clock() - seen.observedAtUnixMs <= MAX_OBSERVATION_AGE_MS;
    const drives = this.#freshDrives(hostId)?.value ?? null;
    const syncs = this.#syncs(hostId);
    return {
      hostId,
      nowUnixMs: clock(),
      sample: isFresh ? seen.sample : null,
      sampledAtUnixMs: isFresh ? seen.observedAtUnixMs : null,
      clock: { offsetMs: agents.clockOffsetMs(hostId), doubtMs: agents.clockDoubtMs(hostId) },
      hardware: this.#freshHardware(hostId)?.value ?? null,
      devices: this.#freshDevices(hostId)?.value,
      drives,
      verdicts: (drives?.found ?? []).map((drive) => judgeDrive(drive, this.#baselineOf(hostId, drive))),
      forecasts,
      filling: syncs.flatMap(({ nodeId, node }) => {
        const disk = this.#sampleOf(nodeId)?.growth?.disk;
        return disk ? { node, disk } : [];
      }),
      foundByNodes: syncs.flatMap(({ nodeId }) => this.#reportOf(nodeId)?.findings ?? []),
      syncs: syncs.map(({ node, level, text }) => ({ node, verdict: { level, text } })),
    };
  }

  #sampleOf(nodeId: string) {
    const seen = this.#options.observations.node(nodeId);
    return seen !== null && this.#options.clock() - seen.observedAtUnixMs <= MAX_OBSERVATION_AGE_MS
      ? seen.sample
      : null;
  }

  #reportOf(nodeId: string): HostReport | null {
    const seenAtUnixMs = this.#options.observations.node(nodeId)?.observedAtUnixMs ?? 0;
    const sample = this.#sampleOf(nodeId);
    return sample && (this.#acceptedSince(nodeId, seenAtUnixMs) ?? sample.host);
  }

  /** The node's reply to accepting its drives, if a reading from `atUnixMs` may predate that acceptance. */
  #acceptedSince(nodeId: string, atUnixMs: number): HostReport | null {
    const accepted = this.#accepted.get(nodeId);
    return accepted && atUnixMs <= accepted.atUnixMs + OVERTAKEN_MS ? accepted.value : null;
  }

  #watches(hostId: string): HardwareMonitoring[] {
    const { store } = this.#options;
    return store.listMembersOnHost(hostId).map(({ nodeId, name: node, clusterId }) => {
      const { name: cluster, duties } = store.cluster(clusterId);
      const sendsAlerts = duties?.alerts?.receivers.some(({ kind }) => kind !== 'heartbeat') ?? false;
      return { nodeId, node, cluster, sendsAlerts, report: this.#reportOf(nodeId) };
    });
  }

  /** Compares each node's sync latency with that of its disk. */
  #syncs(hostId: string) {
    const { store, observations } = this.#options;
    const disk = observations.host(hostId)?.sample.disks.find(({ holdsData }) => holdsData) ?? null;
    return store.listMembersOnHost(hostId).map(({ nodeId, name }) => {
      const sample = this.#sampleOf(nodeId);
      const nodeP99Ms = sample?.fsyncLatency.p99Ms ?? null;
      return {
        nodeId,
        node: name,
        mountPoint: disk?.mountPoint ?? null,
        nodeP99Ms,
        deviceFlushMs: disk?.flushLatencyMs ?? null,
        deviceWriteMs: disk?.writeLatencyMs ?? null,
        ...(sample === null
          ? unknownDiskSyncVerdict
          : judgeDiskSync({ nodeP99Ms, nodeP50Ms: sample.fsyncLatency.p50Ms, disk })),
      };
    });
  }

  /** Forecasts from the last day. If that shows no trend, uses the whole history, because a disk may fill slowly. */
  async #forecast(hostId: string, mountPoint: string): Promise<DiskForecast> {
    const { history, clock } = this.#options;
    const key = `${diskMetricSubject(hostId, mountPoint)}/usedRatio`;
    let forecast: DiskForecast = { kind: 'none', why: 'it has not been monitored for long enough' };
    for (const windowMs of FORECAST_WINDOWS_MS) {
      const now = clock();
      const question = { keys: [key], fromUnixMs: now - windowMs, toUnixMs: now, maxPoints: 600, mean: true } as const;
      const { atUnixMs, series } = await queryHistory(history, { ...question, keys: [key], source: 'own' }, now);
      forecast = forecastDiskFull(atUnixMs.map((at, row) => ({ atUnixMs: at, value: series[key]?.[row] ?? null })));
      if (forecast.kind === 'fills') break;
    }
    return forecast;
  }

  #freshHardware(hostId: string): Dated<HardwareReadings> | null {
    return this.#fresh(this.#hardware.get(hostId), HARDWARE_FRESH_MS);
  }

  #freshDevices(hostId: string): Dated<HostDevices[]> | null {
    const read = this.#fresh(this.#devices.get(hostId), DEVICES_FRESH_MS);
    const members = this.#options.store.listMembersOnHost(hostId);
    return read && members.some(({ nodeId }) => this.#acceptedSince(nodeId, read.atUnixMs)) ? null : read;
  }

  #freshDrives(hostId: string): Dated<Drives> | null {
    return this.#fresh(this.#drives.get(hostId), MAX_DRIVE_READING_AGE_MS);
  }

  #fresh<T>(dated: Dated<T> | undefined, forMs: number): Dated<T> | null {
    return dated && this.#options.clock() - dated.atUnixMs <= forMs ? dated : null;
  }

  #noteBaseline(hostId: string, drive: Drive, atUnixMs: number): void {
    if (drive.unknown === null && this.#baselineOf(hostId, drive) === null) this.#putBaseline(hostId, drive, atUnixMs);
  }

  #putBaseline(hostId: string, drive: Drive, atUnixMs: number): void {
    const baseline = driveBaselineOf(drive, atUnixMs);
    const key = baselineKey(hostId, drive);
    this.#options.store.putDocument(BASELINES, key, baseline);
    this.#baselines.set(key, baseline);
  }

  #baselineOf(hostId: string, drive: Drive): DriveBaseline | null {
    const key = baselineKey(hostId, drive);
    const known = this.#baselines.get(key) ?? this.#options.store.getDocument(BASELINES, key, driveBaselineSchema);
    if (known) this.#baselines.set(key, known);
    return known;
  }
}

function baselineKey(hostId: string, drive: Drive): string {
  return `${hostId}/${driveIdentityOf(drive)}`;
}
