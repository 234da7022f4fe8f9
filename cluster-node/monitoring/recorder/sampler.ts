/** Gives the recorder one sample a second, and an event for each figure that is over its limit. */
import type { Logger } from 'pino';
import type { Alarm } from '../../shared/contract/common/alarms.ts';
import type { DutyFailure, UntimedSample } from '../../shared/contract/calls/recording.ts';
import {
  probeMetricValue,
  type ClientServiceReport,
  clientServiceMetrics,
} from '../../shared/contract/clients/serving.ts';
import type { BackupProblem } from '../../shared/contract/services/backups.ts';
import { standbyFailureOf } from '../../shared/judgement/standby-conditions.ts';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';
import { LONG_EVENT_LOOP_PAUSE_MS, LONG_SYNC_MS } from '../../shared/contract/common/conditions.ts';
import { LastingFailureLog } from './failure-log.ts';
import { HostContextRecorder } from './host-context.ts';
import type { NewRecorderEvent, FlightRecorder } from './recorder.ts';
import type { RecorderSampleCounters, UnavailableReason } from './tally.ts';

const CLOCK_STEP_MS = 500;
/** A lasting problem gets one event per interval of this length. The samples record the rest. */
const REPEAT_MS = 10_000;

const FAILURE_TEXTS: Readonly<Record<UnavailableReason, string>> = {
  busy: 'it had too many requests',
  slowDisk: 'its disk was stalled or too slow',
  noSpace: 'its quota, memory or disk was full',
  noLeader: 'it had no leader',
  timeout: 'the request timed out',
  stopping: 'it was stopping or out of service',
  awaitsConsole: 'it was waiting for a console to finish a restore, a recovery or a new standby',
};

export interface RecorderSamplerDeps {
  readonly recorder: FlightRecorder;
  readonly tally: RecorderSampleCounters;
  readonly logger: Logger;
  readonly alarms: { list(): readonly Alarm[] };
  /** This node's member slot. */
  readonly self: number;
  /** Called once for each sample. */
  readonly events?: (nowMs: number) => readonly NewRecorderEvent[];
  readonly onSample?: (measured: UntimedSample, nowMs: number) => void;
  readonly poll: () => {
    readonly core: Pick<
      PaxosCoreStatus,
      'believedLeader' | 'leaderBallot' | 'quorumConnected' | 'decidedUpTo' | 'appliedUpTo' | 'undecidedSlots' | 'peers'
    >;
    readonly pendingRequests: number;
    readonly watchers: number;
    readonly dataBytes: number;
    readonly deletableBackupBytes: number;
    readonly storeBytes: number;
    readonly quotaBytes: number | null;
    readonly keys: number;
    readonly leases: number;
    readonly revision: number;
    readonly inMaintenance: number;
    readonly generation: number;
    readonly caughtUpAtUnixMs: number | null;
    readonly isDiskFull: boolean;
    readonly isMemoryShort: boolean;
    readonly cgroupMemoryRatio: number | null;
    readonly serving: ClientServiceReport;
    readonly backupProblem?: BackupProblem | null | undefined;
  };
}

export class RecorderSampler {
  readonly #deps: RecorderSamplerDeps;
  readonly #circumstances: HostContextRecorder;
  readonly #failures: LastingFailureLog;
  readonly #reportedAtMs = new Map<NewRecorderEvent['kind'], number>();
  #sampledAtMs: number | null = null;
  /** Wall clock minus monotonic clock. */
  #clockGapMs: number | null = null;

  constructor(deps: RecorderSamplerDeps) {
    this.#deps = deps;
    this.#circumstances = new HostContextRecorder(deps.recorder);
    this.#failures = new LastingFailureLog(deps.recorder);
  }

  /** Call it after the tally's `onTick`, so that a pause is in the sample that covers it. `nowMs` is monotonic. */
  sample(nowMs: number): void {
    const measured = this.#measure(nowMs);
    this.#sampledAtMs = nowMs;
    this.#watchClock();
    // The first call only begins the counting.
    if (measured.spanMs === 0) return;
    this.#deps.recorder.sample(measured);
    this.#circumstances.onSample(measured, this.#deps.alarms.list(), nowMs);
    this.#deps.onSample?.(measured, nowMs);
    for (const event of this.#deps.events?.(nowMs) ?? []) this.#tell(event);
    for (const event of overLimits(measured, this.#deps.tally.failure)) {
      if (nowMs - (this.#reportedAtMs.get(event.kind) ?? -REPEAT_MS) < REPEAT_MS) continue;
      this.#reportedAtMs.set(event.kind, nowMs);
      this.#tell(event);
    }
  }

  #measure(nowMs: number): UntimedSample {
    const { recorder, tally, poll, self } = this.#deps;
    const { core, isDiskFull, isMemoryShort, serving, backupProblem, ...sizes } = poll();
    // A node without a leader has old news.
    this.#failures.take(serving, core.believedLeader === 0 ? [] : failingDuties(serving, backupProblem), nowMs);
    const { figures, traffic } = tally.clients.endSecond();
    if (traffic !== null) recorder.traffic(traffic);
    const spanMs = nowMs - (this.#sampledAtMs ?? nowMs);
    const { peers, ...counted } = tally.take(nowMs, core.peers);
    return {
      spanMs,
      believedLeader: core.believedLeader,
      leaderBallot: core.leaderBallot,
      hasQuorum: Number(core.quorumConnected),
      decidedUpTo: core.decidedUpTo,
      appliedUpTo: core.appliedUpTo,
      undecidedSlots: core.undecidedSlots,
      isDiskFull: Number(isDiskFull),
      isMemoryShort: Number(isMemoryShort),
      transitions: null,
      ...sizes,
      ...figures,
      ...counted,
      ...clientServiceMetrics(serving, self),
      peers: peers.map((peer) => ({ ...peer, probe: probeMetricValue(serving.probes, peer.memberSlot) })),
      ...recorder.host.take(spanMs),
    };
  }

  #watchClock(): void {
    const beforeMs = performance.now();
    const gapMs = Date.now() - beforeMs;
    // The process was stalled between the two readings.
    if (performance.now() - beforeMs > CLOCK_STEP_MS / 10) return;
    const ms = Math.round(gapMs - (this.#clockGapMs ?? gapMs));
    this.#clockGapMs = gapMs;
    if (Math.abs(ms) < CLOCK_STEP_MS) return;
    this.#tell({
      kind: 'clockStepped',
      ms,
      text: `saw its clock jump ${ms < 0 ? 'back' : 'ahead'} by ${Math.abs(ms)} ms`,
    });
  }

  #tell(event: NewRecorderEvent): void {
    this.#deps.recorder.event(event);
    this.#deps.logger.warn({ event: event.kind }, event.text);
  }
}

function failingDuties({ standby }: ClientServiceReport, backups: BackupProblem | null | undefined): DutyFailure[] {
  const ofStandby = standby?.isFirstHand ? standbyFailureOf(standby) : null;
  return [ofStandby ?? [], backups ? { condition: backups.condition, text: backups.text } : []].flat();
}

function* overLimits(measured: UntimedSample, failure: UnavailableReason | null): Generator<NewRecorderEvent> {
  const { failedWrites, spanMs, cpuRunMs, cpuWaitMs } = measured;
  const syncMs = Math.round(measured.longestSyncMs ?? 0);
  const pauseMs = measured.longestPauseMs ?? 0;
  if (syncMs - pauseMs >= LONG_SYNC_MS)
    yield { kind: 'slowSync', ms: syncMs, text: `waited ${syncMs} ms for a sync of its log` };
  if (pauseMs >= LONG_EVENT_LOOP_PAUSE_MS || (measured.lateMs ?? 0) - (cpuRunMs ?? spanMs) > spanMs / 2) {
    const cpu =
      cpuRunMs === null
        ? ''
        : `; of ${Math.round(spanMs)} ms it ran for ${cpuRunMs} ms and waited ${cpuWaitMs} ms for a CPU`;
    yield { kind: 'loopPaused', ms: pauseMs, text: `stalled for up to ${pauseMs} ms${cpu}` };
  }
  if (failedWrites && failure)
    yield {
      kind: 'writesFailed',
      text: `refused or gave up on ${failedWrites} of its clients' writes, most recently because ${FAILURE_TEXTS[failure]}`,
    };
}
