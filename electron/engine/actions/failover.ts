/** Hands leadership over to a chosen node. */

import { faultName } from '../../../cluster-node/contract/fault.ts';
import { type Advice, advice } from '../status/advice.ts';
import { healthOf, isCutByFault } from '../status/cluster-health.ts';
import { courseNow, outlookAt } from '../status/connectivity.ts';
import { type MemberPicture, type Picture, votes } from '../status/cluster-status.ts';
import { waysBack } from '../status/ways-back.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import { nobodyLeads, runFailover } from './hand-over.ts';
import { nameOf, nodesNotDown, onNode, runsOn, unaskable } from './on-node.ts';

export const failover: ActionKind<ActionOf<'failover'>> = {
  recordedAs: 'failover',
  title: (picture, { target }) => `Move leadership to ${nameOf(picture, target)}`,
  words: (picture, { target }) => ({
    title: `Make ${nameOf(picture, target)} the leader`,
    run: 'Move leader',
    targetId: target,
  }),
  alias: 'failover fail over move leadership handover switch promote primary master',
  offers: (picture) => {
    const { clusterId } = picture.situation.cluster;
    return nodesNotDown(picture)
      .filter(({ memberSlot }) => memberSlot !== picture.leader?.memberSlot)
      .map(({ nodeId }) => ({ kind: 'failover', clusterId, target: nodeId }));
  },
  already: ({ members, leader }, { target }) => {
    const member = members.find((one) => one.nodeId === target);
    return member && member.memberSlot === leader?.memberSlot ? `${member.name} leads` : null;
  },
  consequence: (picture, action) =>
    onNode(picture, action.target, (target) => {
      const leader = picture.members.find((member) => member.memberSlot === picture.leader?.memberSlot);
      return {
        refusals: refusals(picture, target, leader),
        warnings: farBehind(picture, target, leader),
        runs: leader ? [runsOn(picture, leader, `${leader.name} hands leadership to ${target.name}`)] : [],
        after: { ...courseNow(picture), leader: target.memberSlot },
        interruptionMs: transferMs(leader, target),
        quorumBackMs: null,
        undo: leader ? `Move leadership back to ${leader.name}.` : null,
      };
    }),
  clashesWith: (_, running) => running.kind === 'failover',
  run: ({ nodes }, run, action) => runFailover(nodes, run, action),
};

function refusals(picture: Picture, target: MemberPicture, leader: MemberPicture | undefined): Advice[] {
  if (!leader) return [nobodyLeads(picture)];
  if (target.alive === null) return [`${target.name} is not reporting, so it is unknown whether it could lead.`];
  const candidates = outlookAt(courseNow(picture), picture.quorumSize).candidates;
  if (!target.sample?.quorumConnected || !candidates.includes(target.memberSlot)) return [whyUnfit(picture, target)];
  return unaskable(picture, leader);
}

/** Why a node on a reporting host cannot lead. */
function whyUnfit(picture: Picture, target: MemberPicture): Advice {
  const { name } = target;
  const cluster = picture.situation.cluster.name;
  const heal = { kind: 'healFaults', cluster } as const;
  const [fault] = target.disabledBy;
  if (target.pausedBy !== null) return advice(`${name} is paused. Heal that fault first.`, heal);
  if (fault)
    return advice(`${name} is disabled by an injected fault (${faultName(fault.kind)}). Heal that fault first.`, heal);
  if (!target.alive) return advice(`${name} does not run.`, { kind: 'startNode', cluster, node: name });
  if (target.standing !== 'voter' || !votes(target)) return `${name} is not voting, so it cannot lead.`;
  if (picture.working.length < picture.quorumSize)
    return advice(`${name} cannot take over without a quorum. ${healthOf(picture).detail}`, ...waysBack(picture));
  return advice(`${name} does not reach a quorum: it is cut off.`, ...(isCutByFault(target, picture) ? [heal] : []));
}

const FAR_BEHIND_SLOTS = 10_000;

function farBehind(picture: Picture, target: MemberPicture, leader: MemberPicture | undefined): string[] {
  const behind = (leader?.sample?.decidedUpTo ?? 0) - (target.sample?.decidedUpTo ?? 0);
  return behind > FAR_BEHIND_SLOTS && picture.leader
    ? [`${target.name} is ${behind.toLocaleString('en')} slots behind: writes wait until it has caught up.`]
    : [];
}

/** About two round trips between the two: one brings the target up to date, the other is its phase 1. */
function transferMs(leader: MemberPicture | undefined, target: MemberPicture): number {
  const seen = leader?.sample?.peers.find((peer) => peer.memberSlot === target.memberSlot)?.roundTripMs ?? 1;
  return Math.ceil(2 * seen + 10);
}
