/** Ends faults before their deadline: a single fault, or all faults on all nodes. */
import type { Link } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { FaultView } from '../../../contract/model/model.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow, linksCutByFaults, silentLinks } from '../../monitoring/status/connectivity.ts';
import { impairmentsOf } from '../../monitoring/status/impairments.ts';
import { CutLinks } from '../../monitoring/status/links.ts';
import { possiblyActiveFaults } from '../../monitoring/status/observed-cluster.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import type { ConsequenceDraft } from './draft.ts';
import { healAllFaults, healFault } from './healing.ts';
import { estimatedElectionMs, hostCommandPreview } from './on-node.ts';

export const healAction: ActionKind<ActionOf<'heal'>> = {
  recordedAs: 'faultHeal',
  title: (status, { faultId }) => `Heal ${faultOf(status, faultId)?.title ?? faultId}`,
  words: (_, { faultId }) => ({ title: 'Heal this fault', run: 'Heal', targetId: faultId }),
  alias: 'heal reconnect recover join',
  // If several faults are active, the operator picks one from the list of faults.
  offers: () => [],
  already: (status, { faultId }) => {
    const fault = faultOf(status, faultId);
    return fault && possiblyActiveFaults([fault]).length === 0 ? 'The fault is no longer active' : null;
  },
  consequence: (status, { faultId }) => {
    const fault = faultOf(status, faultId);
    const refusals = fault ? [] : [`There is no fault ${faultId} on ${status.cluster.name}.`];
    return healing(status, { refusals, healed: fault ? [fault] : [], left: linksCutByFaults(status, faultId) });
  },
  waitsForNobody: true,
  run: ({ faults }, run, action) => healFault(faults, run, action),
};

export const healAllAction: ActionKind<ActionOf<'healAll'>> = {
  recordedAs: 'faultHeal',
  title: () => 'Heal everything',
  words: ({ cluster }) => ({ title: `Heal everything on ${cluster.name}`, run: 'Heal everything' }),
  alias: 'partition reconnect recover join undo fault',
  offers: ({ cluster, faults }) => {
    const { clusterId } = cluster;
    return possiblyActiveFaults(faults).length > 0 ? [{ kind: 'healAll', clusterId }] : [];
  },
  consequence: (status) => healing(status, { refusals: [], healed: possiblyActiveFaults(status.faults), left: [] }),
  waitsForNobody: true,
  run: ({ faults }, run, action) => healAllFaults(faults, run, { ...action, search: true }),
};

function faultOf({ faults }: ClusterStatus, faultId: string): FaultView | undefined {
  return faults.find((one) => one.faultId === faultId);
}

function healing(
  status: ClusterStatus,
  at: { refusals: string[]; healed: readonly FaultView[]; left: readonly Link[] },
): ConsequenceDraft {
  const now = connectivityNow(status);
  const explained = new CutLinks(at.healed.flatMap((fault) => fault.links));
  const silent = silentLinks(status).filter((link) => !explained.cuts(link.from, link.to));
  const woken = status.members
    .filter(({ standing, pausedBy, disabledBy }) => {
      const causes = pausedBy === null ? disabledBy : [pausedBy, ...disabledBy];
      return standing === 'voter' && causes.length > 0 && causes.every((fault) => at.healed.includes(fault));
    })
    .map(({ memberSlot }) => memberSlot);
  const staying = possiblyActiveFaults(status.faults).filter((fault) => !at.healed.includes(fault));
  const undos = at.healed.flatMap(({ command }) => (command ? { host: command.host, what: command.undo } : []));
  const holders = undos.length > 0 && undos.length === at.healed.length ? [] : status.members;
  const unaskable = holders.filter((member) => !status.hosts.get(member.hostId)?.agentConnected);
  return {
    refusals: at.refusals,
    warnings: unaskable.map(
      (member) => `${member.name} cannot be reached now: it heals automatically when the fault expires.`,
    ),
    runs: holders
      .filter((member) => !unaskable.includes(member))
      .map((member) => hostCommandPreview(status, member, `${member.name} removes the fault and confirms the removal`))
      .concat(undos),
    after: {
      ...now,
      alive: [...now.alive, ...woken],
      cut: [...at.left, ...silent],
      impairments: impairmentsOf(staying),
    },
    quorumBackMs: estimatedElectionMs(status),
    undo: 'Inject the fault again.',
  };
}
