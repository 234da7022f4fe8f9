/** Ends faults before their deadline: a single fault, or all faults on all nodes. */
import type { Link } from '../../../cluster-node/contract/fault.ts';
import type { FaultView } from '../../contract/model.ts';
import { impairmentsOf } from '../status/impairments.ts';
import { CutLinks } from '../status/links.ts';
import { courseNow, faultLinks, silentLinks } from '../status/connectivity.ts';
import type { Picture } from '../status/cluster-status.ts';
import { holdingFaults } from '../status/observed-cluster.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import type { Draft } from './draft.ts';
import { healEverything, healFault } from './healing.ts';
import { electionMs, runsOn } from './on-node.ts';

export const heal: ActionKind<ActionOf<'heal'>> = {
  recordedAs: 'faultHeal',
  title: (picture, { faultId }) => `Heal ${faultOf(picture, faultId)?.title ?? faultId}`,
  words: (_, { faultId }) => ({ title: 'Heal this fault', run: 'Heal', targetId: faultId }),
  alias: 'heal reconnect recover join',
  // If several faults are active, the operator picks one from the list of faults.
  offers: () => [],
  already: (picture, { faultId }) => {
    const fault = faultOf(picture, faultId);
    return fault && holdingFaults([fault]).length === 0 ? 'The fault is over' : null;
  },
  consequence: (picture, { faultId }) => {
    const fault = faultOf(picture, faultId);
    const refusals = fault ? [] : [`There is no fault ${faultId} on ${picture.situation.cluster.name}.`];
    return healing(picture, { refusals, healed: fault ? [fault] : [], left: faultLinks(picture, faultId) });
  },
  waitsForNobody: true,
  run: ({ faults }, run, action) => healFault(faults, run, action),
};

export const healAll: ActionKind<ActionOf<'healAll'>> = {
  recordedAs: 'faultHeal',
  title: () => 'Heal everything',
  words: ({ situation }) => ({ title: `Heal everything on ${situation.cluster.name}`, run: 'Heal everything' }),
  alias: 'partition reconnect recover join undo fault',
  offers: ({ situation }) => {
    const { clusterId } = situation.cluster;
    return holdingFaults(situation.faults).length > 0 ? [{ kind: 'healAll', clusterId }] : [];
  },
  consequence: (picture) =>
    healing(picture, { refusals: [], healed: holdingFaults(picture.situation.faults), left: [] }),
  waitsForNobody: true,
  run: ({ faults }, run, action) => healEverything(faults, run, action),
};

function faultOf({ situation }: Picture, faultId: string): FaultView | undefined {
  return situation.faults.find((one) => one.faultId === faultId);
}

function healing(
  picture: Picture,
  at: { refusals: string[]; healed: readonly FaultView[]; left: readonly Link[] },
): Draft {
  const now = courseNow(picture);
  const explained = new CutLinks(at.healed.flatMap((fault) => fault.links));
  const silent = silentLinks(picture).filter((link) => !explained.cuts(link.from, link.to));
  const woken = picture.members
    .filter(({ standing, pausedBy, disabledBy }) => {
      const causes = pausedBy === null ? disabledBy : [pausedBy, ...disabledBy];
      return standing === 'voter' && causes.length > 0 && causes.every((fault) => at.healed.includes(fault));
    })
    .map(({ memberSlot }) => memberSlot);
  const staying = holdingFaults(picture.situation.faults).filter((fault) => !at.healed.includes(fault));
  const unaskable = picture.members.filter((member) => !picture.situation.hosts.get(member.hostId)?.agentConnected);
  return {
    refusals: at.refusals,
    warnings: unaskable.map((member) => `${member.name} cannot be reached now: it heals by itself at its deadline.`),
    runs: picture.members
      .filter((member) => !unaskable.includes(member))
      .map((member) => runsOn(picture, member, `${member.name} ends the fault and confirms that it has ended`)),
    after: {
      ...now,
      alive: [...now.alive, ...woken],
      cut: [...at.left, ...silent],
      impairments: impairmentsOf(staying),
    },
    interruptionMs: 0,
    quorumBackMs: electionMs(picture),
    undo: 'Inject it again.',
  };
}
