/**
 * Notices when something unusual begins or ends on a node. These transitions decide which seconds the node keeps, and
 * which periods the console searches. Only the judge decides what is an incident, so every recorded figure that can
 * open an incident must be watched here, with a limit at least as sensitive.
 */
import {
  isCoarseSample,
  type UntimedSample,
  SLOW_COMMIT_THRESHOLDS,
  type RecordedEvent,
} from '../contract/calls/recording.ts';
import { isProbeFailure } from '../contract/clients/probes.ts';
import { probePathStateOf } from '../contract/clients/serving.ts';
import { SLOW_SYNC_MS } from '../contract/common/conditions.ts';
import { ClusterTrend } from './cluster-trend.ts';
import { waitsForCpu } from './detectors/shortage.ts';

/** `lasting`: an anomaly continues unchanged. */
export type AnomalyStates = Readonly<Record<'failures' | 'slowdowns', 'none' | 'lasting' | 'transition'>>;

export const hasAnomalyTransition = ({ failures, slowdowns }: AnomalyStates) =>
  failures === 'transition' || slowdowns === 'transition';

const STALL_MS = 1000;

/** These events are routine, repeat a known state, or describe what the samples show anyway. */
const routineEvents: ReadonlySet<string> = new Set([
  'snapshotTaken',
  'alarmStands',
  'clientFails',
  'dutyStillFails',
  'busyNeighbour',
  'change',
  'slowSync',
  'loopPaused',
  'writesFailed',
  'electionStarted',
  'connectFailed',
]);

export class AnomalyDetector {
  readonly #commits = new ClusterTrend(null);
  readonly #slow = { commits: new Sustained(), disk: new Sustained(), cpu: new Sustained() };
  /** The level of each finding on the host, by subject. */
  readonly #findings = new Map<string, string>();
  /** The flaw of each link that is down, by member slot. */
  readonly #flaws = new Map<RecordedEvent['memberSlot'], string>();
  #before = { failures: '', slowdowns: '' };
  #hasEvent = false;

  /** Returns whether the event is a transition. If so, the next sample is a transition too. */
  takeEvent({ kind, finding, flaw, memberSlot }: Omit<RecordedEvent, 'atUnixMs'>): boolean {
    if (routineEvents.has(kind)) return false;
    if (kind === 'peerUp') this.#flaws.delete(memberSlot);
    if (flaw !== undefined) {
      if (this.#flaws.get(memberSlot) === flaw) return false;
      this.#flaws.set(memberSlot, flaw);
    }
    if (finding !== undefined) {
      if (kind === 'hostMended') this.#findings.delete(finding.subject);
      else if (this.#findings.get(finding.subject) === finding.level) return false;
      else this.#findings.set(finding.subject, finding.level);
    }
    this.#hasEvent = true;
    return true;
  }

  takeSample(sample: UntimedSample, atUnixMs: number): AnomalyStates {
    const syncMs = Math.max(sample.fsyncP50Ms ?? -1, ...sample.peers.map((peer) => peer.syncMs ?? -1));
    const now = {
      failures: signatureOf(failuresIn(sample)),
      slowdowns: signatureOf([
        this.#slow.disk.take(syncMs >= SLOW_SYNC_MS, sample),
        this.#slow.cpu.take(waitsForCpu(sample), sample),
      ]),
    };
    const stateOf = (track: keyof AnomalyStates) =>
      now[track] !== this.#before[track] ? 'transition' : now[track] === '' ? 'none' : 'lasting';
    const anomalies: AnomalyStates = {
      failures: this.#hasEvent ? 'transition' : stateOf('failures'),
      // Every slow sample is a transition: the baseline latency adapts while commits are slow, so the console needs the
      // whole period.
      slowdowns: this.#hasSlowCommits(sample, atUnixMs) ? 'transition' : stateOf('slowdowns'),
    };
    this.#before = now;
    this.#hasEvent = false;
    return anomalies;
  }

  #hasSlowCommits(sample: UntimedSample, atUnixMs: number): boolean {
    const commitP99Ms = isCoarseSample(sample) ? sample.commitP50Ms : sample.commitP99Ms;
    if (commitP99Ms === null) return false;
    const pace = { atUnixMs, commitP99Ms, isWaiting: false, servedMsAgo: null };
    return this.#slow.commits.take(this.#commits.take(pace, SLOW_COMMIT_THRESHOLDS) !== null, sample);
  }
}

type Sign = number | boolean | null;

function failuresIn(sample: UntimedSample): Sign[] {
  return [
    sample.believedLeader === 0,
    (sample.hasQuorum ?? 1) < 1,
    (sample.longestPauseMs ?? 0) >= STALL_MS,
    (sample.longestSyncMs ?? 0) >= STALL_MS,
    (sample.stalledMs ?? 0) >= STALL_MS,
    // Refused puts do not count, because clients may retry them for days.
    Boolean(sample.failedWrites) && !sample.refusesPuts,
    Boolean(sample.writesTimeOutForMs),
    sample.isDiskFull,
    sample.isMemoryShort,
    sample.refusesPuts,
    sample.clientRefusal,
    sample.lockout,
    sample.inMaintenance,
    isProbeFailure(probePathStateOf(sample.ownProbe)),
    ...sample.peers.flatMap((peer) => [
      (peer.silentMs ?? 0) >= STALL_MS,
      (peer.syncMs ?? 0) >= STALL_MS,
      peer.isDiskFull,
      isProbeFailure(probePathStateOf(peer.probe)),
    ]),
  ];
}

/** Empty if no sign is present. */
const signatureOf = (signs: readonly Sign[]) => (signs.some(Boolean) ? signs.map(Number).join() : '');

/** Ignores single spikes: it turns on after three bad seconds in close succession, and off after several good seconds. */
class Sustained {
  #score = 0;
  #isOn = false;

  take(isBad: boolean, { spanMs }: UntimedSample): boolean {
    const change = (isBad ? 2 : -1) * Math.max(1, Math.round(spanMs / 1000));
    this.#score = Math.max(0, Math.min(8, this.#score + change));
    this.#isOn = this.#score > (this.#isOn ? 0 : 4);
    return this.#isOn;
  }
}
