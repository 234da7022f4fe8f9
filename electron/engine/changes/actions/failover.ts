/** Hands leadership over to a chosen node. */
import { faultName } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import { healthOf } from '../../monitoring/status/cluster-health.ts';
import { type ClusterStatus, leaderMember, memberById } from '../../monitoring/status/cluster-status.ts';
import { availabilityAt, connectivityNow } from '../../monitoring/status/connectivity.ts';
import { isInLeaderSite } from '../../monitoring/status/leader-site.ts';
import { maintenanceOf } from '../../monitoring/status/maintenance.ts';
import { type MemberStatus, isVotingMember } from '../../monitoring/status/member-status.ts';
import { isCutByFault } from '../../monitoring/status/node-words.ts';
import { undoRemedies } from '../../monitoring/status/undo-remedies.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import { noLeaderRefusal, runFailover } from './hand-over.ts';
import {
  memberNameOf,
  nodesNotDown,
  draftNodeConsequence,
  hostCommandPreview,
  unreachableRefusals,
} from './on-node.ts';

export const failoverAction: ActionKind<ActionOf<'failover'>> = {
  recordedAs: 'failover',
  title: (status, { target }) => `Move leadership to ${memberNameOf(status, target)}`,
  words: (status, { target }) => ({
    title: `Make ${memberNameOf(status, target)} the leader`,
    run: 'Move leader',
    targetId: target,
  }),
  alias: 'failover fail over move leadership handover switch promote primary master',
  offers: (status) => {
    const { clusterId } = status.cluster;
    return nodesNotDown(status)
      .filter(({ memberSlot }) => memberSlot !== status.leader?.memberSlot)
      .map(({ nodeId }) => ({ kind: 'failover', clusterId, target: nodeId }));
  },
  already: (status, { target }) => {
    const member = memberById(status, target);
    return member === leaderMember(status) ? `${member.name} is already the leader` : null;
  },
  consequence: (status, action) =>
    draftNodeConsequence(status, action.target, (target) => {
      const leader = leaderMember(status);
      return {
        refusals: refusals(status, target, leader),
        warnings: [...farBehind(status, target, leader), ...outsideSite(status, target)],
        runs: leader
          ? [hostCommandPreview(status, leader, `${leader.name} transfers leadership to ${target.name}`)]
          : [],
        after: { ...connectivityNow(status), leader: target.memberSlot },
        interruptionMs: transferMs(leader, target),
        undo: leader ? `Move leadership back to ${leader.name}.` : null,
      };
    }),
  touches: () => ({ changes: ['leader'] }),
  run: ({ nodes }, run, action) => runFailover(nodes, run, { ...action, isChosen: true }),
};

function refusals(status: ClusterStatus, target: MemberStatus, leader: MemberStatus | null): Advice[] {
  if (!leader) return [noLeaderRefusal(status)];
  if (maintenanceOf(status)?.nodeId === target.nodeId) {
    const host = status.hosts.get(target.hostId)?.name;
    return [
      advice(`${target.name} is in maintenance, so it cannot become the leader.`, { kind: 'endMaintenance', host }),
    ];
  }
  if (target.alive === null)
    return [`${target.name} is not reporting, so it is unknown whether it can become the leader.`];
  const candidates = availabilityAt(connectivityNow(status), status.quorumSize).candidates;
  if (!target.sample?.quorumConnected || !candidates.includes(target.memberSlot)) return [whyUnfit(status, target)];
  return unreachableRefusals(status, leader);
}

/** Why a node on a reporting host cannot lead. */
function whyUnfit(status: ClusterStatus, target: MemberStatus): Advice {
  const { name } = target;
  const cluster = status.cluster.name;
  const heal = { kind: 'healFaults', cluster } as const;
  const [fault] = target.disabledBy;
  if (target.pausedBy !== null) return advice(`${name} is paused. Heal that fault first.`, heal);
  if (fault)
    return advice(`${name} is disabled by an injected fault (${faultName(fault.kind)}). Heal that fault first.`, heal);
  if (!target.alive) return advice(`${name} is not running.`, { kind: 'startNode', cluster, node: name });
  if (target.standing !== 'voter' || !isVotingMember(target))
    return `${name} is not voting, so it cannot become the leader.`;
  if (status.working.length < status.quorumSize)
    return advice(`${name} cannot take over without a quorum. ${healthOf(status).detail}`, ...undoRemedies(status));
  return advice(`${name} cannot reach a quorum: it is cut off.`, ...(isCutByFault(target, status) ? [heal] : []));
}

function outsideSite(status: ClusterStatus, target: MemberStatus): string[] {
  const site = status.cluster.settings?.leaderSite;
  if (site === undefined || isInLeaderSite(status, target)) return [];
  return [
    `${target.name} is outside the preferred site ${site}. It remains the leader until it fails, restarts, or leadership is moved again.`,
  ];
}

const FAR_BEHIND_SLOTS = 10_000;

function farBehind(status: ClusterStatus, target: MemberStatus, leader: MemberStatus | null): string[] {
  const behind = (leader?.sample?.decidedUpTo ?? 0) - (target.sample?.decidedUpTo ?? 0);
  return behind > FAR_BEHIND_SLOTS && status.leader
    ? [`${target.name} is ${behind.toLocaleString('en')} slots behind: writes wait until it has caught up.`]
    : [];
}

/** About two round trips between the two: one brings the target up to date, the other is its phase 1. */
function transferMs(leader: MemberStatus | null, target: MemberStatus): number {
  const seen = leader?.sample?.peers.find((peer) => peer.memberSlot === target.memberSlot)?.roundTripMs ?? 1;
  return Math.ceil(2 * seen + 10);
}
