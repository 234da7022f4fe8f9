/** What is wrong with one node. Pure. */
import type { Alarm } from '../../../cluster-node/contract/alarms.ts';
import type { Diagnosis } from '../../contract/diagnoses.ts';
import type { Advice } from './advice.ts';
import { isCutByFault, type Reason, reasonOf, sentenceOf } from './cluster-health.ts';
import { type ClusterStatus, conditionOf, isSilent, type MemberStatus } from './cluster-status.ts';
import { adviceUnder, adviceWhileCutOff, adviceWhileDown, adviceWhileUnreported } from './next-steps.ts';
import { holdingFaults } from './observed-cluster.ts';

export type NodeKind = Exclude<Diagnosis['kind'], 'certificatesExpired' | 'certificatesExpiring' | 'clientsFail'>;

export interface NodeFinding {
  readonly kind: NodeKind;
  readonly member: MemberStatus;
  /** What follows the names of the nodes. */
  readonly reason: Reason;
  /** What mends it, if the kind alone does not tell. */
  readonly advice?: Advice | null;
}

export function findingsOf(member: MemberStatus, status: ClusterStatus): NodeFinding[] {
  if (member.standing === 'outside') return [];
  const absence = absenceOf(member, status);
  // A node cannot tell an injected fault from a real one, so its alarms would mislead.
  if (absence?.kind === 'injectedFault') return [absence];
  const alarms = (member.sample?.activeAlarms ?? []).map((alarm) => ofAlarm(alarm, member, status));
  return [...(absence === null ? slowDisk(member, status) : [absence]), ...alarms];
}

/** null: it works, it starts, or it only waits for the others. */
function absenceOf(member: MemberStatus, status: ClusterStatus): NodeFinding | null {
  const found = (kind: NodeKind): NodeFinding => ({ kind, member, reason: reasonOf(member, status) });
  const { service, observation } = member;
  if (!member.fresh)
    return observation !== null || status.hosts.get(member.hostId)?.failure
      ? { ...found('notReporting'), advice: adviceWhileUnreported(status, member) }
      : null;
  if (member.disabledBy.length > 0 || member.pausedBy !== null) return found('injectedFault');
  if (isSilent(member)) {
    const reason = {
      one: 'is frozen: its process runs but does not answer',
      many: 'are frozen: their processes run but do not answer',
    };
    return { kind: 'frozen', member, reason };
  }
  if (member.isDiskHanging) return found('diskHangs');
  const condition = conditionOf(member, status.leader);
  const keepsFailing = condition === 'starting' && service?.state === 'restarting' && service.exitReason !== undefined;
  if (condition === 'stopped' || condition === 'failed' || keepsFailing)
    return {
      ...found(condition === 'stopped' ? 'stopped' : 'failed'),
      advice: adviceWhileDown(status, member, service?.exitReason),
    };
  if (condition !== 'minority' || !member.sample?.votes) return null;
  if (isCutByFault(member, status)) return found('injectedFault');
  const able = status.members.filter(({ sample, standing }) => sample?.votes && standing === 'voter');
  return able.length >= status.quorumSize ? { ...found('cutOff'), advice: adviceWhileCutOff(status, member) } : null;
}

function slowDisk(member: MemberStatus, { faults }: ClusterStatus): NodeFinding[] {
  if (member.sample === null || member.observation?.slowSyncMs === undefined) return [];
  const isInjected = holdingFaults(faults).some(({ nodes }) => nodes.some(({ nodeId }) => nodeId === member.nodeId));
  return isInjected ? [] : [{ kind: 'diskSlow', member, reason: { one: 'has a slow disk', many: 'have slow disks' } }];
}

function ofAlarm(alarm: Alarm, member: MemberStatus, status: ClusterStatus): NodeFinding {
  const advice = adviceUnder(status, member, alarm);
  switch (alarm.kind) {
    case 'diskFull':
      return {
        kind: 'diskFull',
        member,
        reason: { one: 'has a full disk, so it does not vote', many: 'have full disks, so they do not vote' },
      };
    case 'memoryShort':
      return {
        kind: 'quotaReached',
        member,
        advice,
        reason: {
          one: 'has reached the quota for keys and their history. Reads and deletions still work',
          many: 'have reached the quota for keys and their history. Reads and deletions still work',
        },
      };
    case 'activated':
      return {
        kind: 'alarmActivated',
        member,
        advice,
        reason: {
          one: 'refuses puts, because a client has activated an alarm',
          many: 'refuse puts, because a client has activated an alarm',
        },
      };
    default: {
      const said = sentenceOf(alarm.text);
      return { kind: 'alarm', member, advice, reason: { one: `reports: ${said}`, many: `report: ${said}` } };
    }
  }
}
