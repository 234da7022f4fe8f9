/** Replays one node's flight record, giving the node's known state at any time. */
import type {
  RecordedEvent,
  RecordedSample,
  NodeRunEnd,
} from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import type { DetectorVerdicts } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import {
  isLinkRefusal,
  LINK_PROBLEM_REPEAT_MS,
  type NetworkPathProblem,
  type PeerRefusal,
  RecentNetworkPathProblems,
} from '../../../../../cluster-node/shared/contract/cluster/link-problems.ts';
import type { ClientLockout } from '../../../../../cluster-node/shared/contract/clients/serving.ts';
import type { Alarm } from '../../../../../cluster-node/shared/contract/common/alarms.ts';
import {
  HOST_FINDING_REPEAT_MS,
  type HostFinding,
} from '../../../../../cluster-node/shared/contract/host/host-report.ts';
import type { LinkTiming } from '../../../../../cluster-node/shared/judgement/detectors/links.ts';
import { NodeDetectors } from '../../../../../cluster-node/shared/judgement/detectors/node-detectors.ts';
import type { NodeRecording } from '../../../../contract/incidents/causes.ts';
import { frozenMsOf, frozenPeriodOf } from '../../causes/absences.ts';
import { lockoutsOf } from '../../causes/recorded-failures.ts';

export const FLIGHT_REPLAY_STEP_MS = 1000;
const FROZEN = { way: 'paused', text: 'was frozen' } as const;

/** A node at one point in time. Without `sample` and `absence`, nothing is known of it. */
export interface ReplayedNodeState {
  readonly node: NodeRecording;
  readonly sample: RecordedSample | null;
  /** The node's decided slot has not changed since the previous sample. */
  readonly isStill: boolean;
  /** Why the node was not running. */
  readonly absence: (Pick<NodeRunEnd, 'text' | 'lastError'> & { readonly way: NodeRunEnd['way'] | 'paused' }) | null;
  readonly alarms: readonly Alarm[];
  readonly verdicts?: DetectorVerdicts;
  readonly pathFlaws?: readonly NetworkPathProblem[] | undefined;
  readonly refusals?: readonly PeerRefusal[] | undefined;
  readonly lockouts?: readonly ClientLockout[];
}

/** The returned function takes times in ascending order. */
export function createNodeReplayer(node: NodeRecording, timing: LinkTiming): (atUnixMs: number) => ReplayedNodeState {
  const ends = [...node.events, { atUnixMs: node.readAtUnixMs, lastRun: node.lastRun }].flatMap(
    ({ atUnixMs, lastRun }) => (lastRun ? [{ ...lastRun, upToUnixMs: atUnixMs }] : []),
  );
  const standstill = frozenPeriodOf(node, []);
  const flawsAt = flawPlayerOf(node.events);
  const alarmsAt = alarmPlayerOf(node.events);
  const lockouts = lockoutsOf(node);
  const detectors = new NodeDetectors();
  let [next, detected] = [0, -1];
  return (atUnixMs) => {
    while ((node.samples[next]?.atUnixMs ?? atUnixMs) < atUnixMs) next += 1;
    const sample = node.samples[next];
    const without = { node, sample: null, isStill: false, alarms: [] };
    if (sample === undefined || sample.atUnixMs - sample.spanMs - FLIGHT_REPLAY_STEP_MS / 2 > atUnixMs) {
      const end = ends.find(({ upToUnixMs, agoMs }) => atUnixMs <= upToUnixMs && atUnixMs >= upToUnixMs - agoMs);
      // A freeze is recorded only when it ends.
      const isStillFrozen = sample === undefined && standstill !== null && atUnixMs >= standstill.fromUnixMs;
      const isFrozen = end ? atUnixMs < end.upToUnixMs - end.agoMs + frozenMsOf(end) : isStillFrozen;
      return { ...without, absence: isFrozen ? FROZEN : (end ?? null) };
    }
    if (sample.atUnixMs - (sample.longestPauseMs ?? 0) + FLIGHT_REPLAY_STEP_MS < atUnixMs)
      return { ...without, absence: FROZEN };
    for (const unseen of node.samples.slice(detected + 1, next + 1)) detectors.take(unseen, timing);
    detected = next;
    const isStill = node.samples[next - 1]?.decidedUpTo === sample.decidedUpTo;
    return {
      node,
      sample,
      isStill,
      absence: null,
      verdicts: detectors.verdicts,
      alarms: withFigures(alarmsAt(atUnixMs), sample),
      lockouts: sample.lockout
        ? lockouts.filter((one) => one.fromUnixMs <= sample.atUnixMs && sample.atUnixMs <= one.toUnixMs)
        : [],
      ...flawsAt(atUnixMs, sample),
    };
  };
}

/** What the node found on its host. The returned function takes times in ascending order. */
export function createFindingReplayer({ events }: NodeRecording): (atUnixMs: number) => HostFinding[] {
  const standing = new Map<string, HostFinding & { untilUnixMs: number }>();
  let next = 0;
  return (atUnixMs) => {
    for (let event = events[next]; event !== undefined && event.atUnixMs <= atUnixMs; event = events[++next]) {
      const { kind, finding } = event;
      // A new run repeats the active findings, but does not report those resolved while the node was down.
      if (kind === 'runBegan')
        for (const one of standing.values())
          one.untilUnixMs = Math.min(one.untilUnixMs, event.atUnixMs + HOST_FINDING_REPEAT_MS.bad);
      if (finding === undefined) continue;
      if (kind === 'hostMended') standing.delete(finding.subject);
      else standing.set(finding.subject, { ...finding, untilUnixMs: Infinity });
    }
    return [...standing.values()].filter(({ untilUnixMs }) => atUnixMs < untilUnixMs);
  };
}

/** A refusal that is not recorded again has ended. */
function flawPlayerOf(
  events: readonly RecordedEvent[],
): (atUnixMs: number, sample: RecordedSample) => Pick<ReplayedNodeState, 'refusals' | 'pathFlaws'> {
  const paths = new RecentNetworkPathProblems();
  const latest = new Map<number, PeerRefusal & { atUnixMs: number }>();
  let next = 0;
  return (atUnixMs, { peers }) => {
    for (const { memberSlot, roundTripMs } of peers) if (roundTripMs !== null) paths.onConnected(memberSlot);
    for (let event = events[next]; event !== undefined && event.atUnixMs <= atUnixMs; event = events[++next]) {
      const { flaw, memberSlot } = event;
      if (flaw && memberSlot) paths.record(memberSlot, flaw, event.atUnixMs);
      if (flaw && memberSlot && isLinkRefusal(flaw))
        latest.set(memberSlot, { memberSlot, flaw, atUnixMs: event.atUnixMs });
    }
    const refusals = [...latest.values()].filter(
      (one) => atUnixMs - one.atUnixMs <= LINK_PROBLEM_REPEAT_MS + 2 * FLIGHT_REPLAY_STEP_MS,
    );
    return { refusals, pathFlaws: paths.at(atUnixMs) };
  };
}

function alarmPlayerOf(events: readonly RecordedEvent[]): (atUnixMs: number) => Alarm[] {
  const active = new Map<string, Alarm>();
  let next = 0;
  return (atUnixMs) => {
    for (let event = events[next]; event !== undefined && event.atUnixMs <= atUnixMs; event = events[++next]) {
      const { kind, alarm, memberSlot, text, lastError } = event;
      if (kind === 'runBegan') active.clear();
      const key = `${alarm?.kind} ${memberSlot}`;
      if (alarm?.isOver) active.delete(key);
      else if (alarm) active.set(key, { kind: alarm.kind, text, lastError, ...(memberSlot && { memberSlot }) });
    }
    return [...active.values()];
  };
}

/** Adds the two alarms that a sample also reveals, because they may have been raised before the events that were read. */
function withFigures(alarms: Alarm[], { isDiskFull, isMemoryShort }: RecordedSample): Alarm[] {
  const shown: Alarm[] = [
    ...(isDiskFull === 1 ? [{ kind: 'diskFull', text: 'Its disk is full.' } as const] : []),
    ...(isMemoryShort === 1 ? [{ kind: 'memoryShort', text: 'It is short of memory.' } as const] : []),
  ];
  return [...alarms, ...shown.filter(({ kind }) => !alarms.some((alarm) => alarm.kind === kind))];
}
