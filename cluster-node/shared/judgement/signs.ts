/** What a single observation shows about the cause of a finding. undefined: too little to name a cause. */
import type { Alarm } from '../contract/common/alarms.ts';
import { LONG_EVENT_LOOP_PAUSE_MS } from '../contract/common/conditions.ts';
import { causeOfAlarm, causeOfExit } from './causes/catalog.ts';
import { nodesCommonToBadLinks, type CauseSign } from './causes/diagnosis.ts';
import { causeSignOfQuota } from './client-conditions.ts';
import type { ConditionOccurrence, ClusterSituation } from './condition.ts';
import { isSyncStalled } from './detectors/slow-disk.ts';
import type { NodeEvidence } from './evidence.ts';

export const causeOfShortage = { cpu: 'cpuStarved', memory: 'memoryPressure' } as const;

export function causeSignOfAbsence({ absence, exit, shortage }: NodeEvidence): ConditionOccurrence['sign'] {
  if (absence === 'frozen' && shortage) return { name: causeOfShortage[shortage] };
  const details = { isDown: !exit?.isRestarting };
  return absence === 'exited' && exit?.exitReason ? { name: causeOfExit(exit), details } : { details };
}

export function causeSignOfAlarm(alarm: Alarm, now: ClusterSituation): ConditionOccurrence['sign'] {
  const name = causeOfAlarm(alarm);
  if (name === 'quotaReached') return causeSignOfQuota(now);
  if (name !== 'peerRefused') return { name, details: { isAlarm: true } };
  return { name, nodes: now.nodes.filter(({ memberSlot }) => memberSlot === alarm.memberSlot) };
}

/** A link is cut only if both ends are running, both have long heard nothing, and neither has found another reason. */
export function causeSignOfCutLink(node: NodeEvidence, { nodes }: ClusterSituation): ConditionOccurrence['sign'] {
  const starved = node.shortage && { name: causeOfShortage[node.shortage] };
  if ((node.pauseMs ?? 0) >= LONG_EVENT_LOOP_PAUSE_MS) return starved;
  const running = nodes.filter(({ report }) => report?.pathFlaws?.length === 0);
  const links = running.flatMap((receiver) =>
    running
      .filter(({ memberSlot }) => receiver.report?.longSilent?.includes(memberSlot))
      .map((sender) => ({ ends: [sender, receiver], weight: 1 })),
  );
  const own = links.filter(({ ends }) => ends.includes(node));
  // Heavy loss can silence one direction while a few messages pass in the other. Only a flight record shows that.
  const isMutual = own.every(({ ends: [from, to] }) => own.some(({ ends }) => ends[0] === to && ends[1] === from));
  if (own.length > 0 && isMutual) return { name: 'linkCut', nodes: nodesCommonToBadLinks(links).nodes };
  // A host that is merely busy does not cut a node off.
  return node.isHostBusy && node.shortage === 'cpu' ? undefined : starved;
}

/** A stalled write is too little for a finding, but shows that another slow disk is not the only one. */
export function causeSignsOfSlowDisks({ nodes }: ClusterSituation): CauseSign<NodeEvidence>[] {
  return nodes
    .filter(({ report, syncWaitMs = 0, pauseMs = 0 }) => report?.votes && isSyncStalled(syncWaitMs, pauseMs))
    .map((node) => ({ name: 'slowDisk', nodes: [node] }));
}

/** Whether the cluster is committing. Otherwise the disks are idle, and an idle disk is not known to be healthy. */
export const isClusterCommitting = ({ quorum, clients }: ClusterSituation) =>
  quorum.hasQuorum === true && clients.state !== 'stopped';
