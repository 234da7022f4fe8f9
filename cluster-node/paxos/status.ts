/** The parts of the core's state from which status and samples are built. */
import type { Ballot, Slot } from '../shared/contract/cluster/ballot.ts';
import type { Election } from './election.ts';
import type { PaxosCoreStatus } from './interface.ts';
import type { PeerTracker } from './peers.ts';
import type { ReplicaLog } from './replica-log.ts';

interface Observed
  extends Pick<
    PaxosCoreStatus,
    'configuration' | 'leaderBallot' | 'behind' | 'role' | 'undecidedSlots' | 'pendingRequests' | 'transferTarget'
  > {
  readonly nowMs: number;
  readonly log: ReplicaLog;
  readonly peers: PeerTracker;
  readonly election: Election;
  readonly promised: Ballot;
  /** The slot that blocked this node's last campaign; see `Candidacy.hiddenSlot`. */
  readonly hiddenSlot: Slot | null;
}

export function paxosCoreStatusOf(observed: Observed): PaxosCoreStatus {
  const { nowMs, log, peers, election, promised, hiddenSlot: _, ...reported } = observed;
  const isContent = election.isContent(promised);
  return {
    ...reported,
    believedLeader: isContent ? election.leader : 0,
    promised,
    decidedUpTo: log.decidedUpTo,
    appliedUpTo: log.appliedUpTo,
    acceptedUpTo: log.acceptedUpTo,
    quorumConnected: peers.isQuorumConnected(nowMs),
    faultySlots: log.lostSlots,
    behind: observed.behind ?? (isContent ? null : hiddenText(observed)),
    peers: peers.all.map((peer) => ({
      member: peer.member,
      heardMsAgo: peer.heardAtMs === null ? null : Math.max(0, nowMs - peer.heardAtMs),
      roundTripMs: peer.roundTripMs,
      decidedUpTo: peer.decidedUpTo,
      isDiskFull: peer.health.isDiskFull,
    })),
  };
}

function hiddenText({ hiddenSlot, log }: Observed): string | null {
  if (hiddenSlot === null || hiddenSlot <= log.decidedUpTo) return null;
  return `no leader can be elected: a value may have been chosen in slot ${hiddenSlot} whose copies are damaged or out of reach; start the missing members`;
}
