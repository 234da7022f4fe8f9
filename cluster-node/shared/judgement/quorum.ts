/** Finds the leader, the voters that work with it, and whether they are a quorum. Lists hold member slots. */
import { majorityOf } from '../contract/cluster/configuration.ts';
import { type HealthEvidence, mayWorkByAbsenceReason, type NodeEvidence } from './evidence.ts';

export interface BelievedLeader {
  readonly memberSlot: number;
  readonly ballot: number;
  /** How many of the reporting nodes follow this leader. It can serve even if some cannot reach it. */
  readonly believedBy: number;
  readonly asked: number;
}

export interface QuorumStatus {
  readonly size: number;
  /** null: no reporting node leads or knows a leader. */
  readonly leader: BelievedLeader | null;
  /** Voters that lead or follow, and vote. During an election, those that reach a quorum. */
  readonly working: readonly number[];
  /** Further voters that do not report, but that work according to their peers. */
  readonly vouchedFor: readonly number[];
  /** A quorum works with the leader. null: the observer cannot see that. */
  readonly hasQuorum: boolean | null;
}

type Known = Pick<HealthEvidence, 'voters' | 'nodes' | 'consolePaths'>;
type Reign = Pick<QuorumStatus, 'leader' | 'working' | 'vouchedFor'>;

export function quorumStatusOf(known: Known): QuorumStatus {
  const size = majorityOf(known.voters.length);
  const voting = known.nodes.filter(({ memberSlot }) => known.voters.includes(memberSlot));
  const reigns = claimedLeaders(known.nodes).map((leader) => reignOf(leader, voting));
  // After a change of leader, some reports are older than the change. So the previous leader counts until a quorum
  // follows the new one.
  const quorate =
    reigns.find(({ working }) => working.length >= size) ??
    reigns.find(({ working, vouchedFor }) => working.length + vouchedFor.length >= size);
  if (quorate !== undefined) return { ...quorate, size, hasQuorum: true };
  const connected = voting.filter((node) => isVotingNode(node) && node.report?.reachesQuorum).map(slotOf);
  const reign = reigns[0] ?? { leader: null, working: connected, vouchedFor: [] };
  const certain = reign.leader === null ? [] : [...reign.working, ...reign.vouchedFor];
  const atBest = new Set([...certain, ...mayWorkUnseen(known, reign)]);
  if (atBest.size >= size || reachableUnreportedNodes(known).length > 0) return { ...reign, size, hasQuorum: null };
  // During an election, one report may still name the previous leader, or already the next. No quorum is lost.
  const isElecting =
    connected.length >= size &&
    voting.some((node) => connected.includes(node.memberSlot) && reign.leader && !follows(node, reign.leader));
  return { ...reign, ...(isElecting && { working: connected, vouchedFor: [] }), size, hasQuorum: false };
}

/** True if the node reports, and stores what it is asked to. */
export function isVotingNode({ report, isDiskHanging }: NodeEvidence): boolean {
  return report !== null && report.votes && !isDiskHanging;
}

/** Nodes that do not report, but answer the console's linearizable reads. So a quorum has a leader. */
export function reachableUnreportedNodes({ nodes, consolePaths = [] }: Known): NodeEvidence[] {
  const answers = (slot: number) => consolePaths.some(({ memberSlot, state }) => memberSlot === slot && state === 'ok');
  return nodes.filter((node) => mayBeHeard(node) && answers(node.memberSlot));
}

/** Whether peers may still hear this absent node. A process that does not answer its host in time may only be busy. */
function mayBeHeard({ absence, isDisabled }: NodeEvidence): boolean {
  return (
    absence !== null &&
    !isDisabled &&
    (mayWorkByAbsenceReason[absence] || absence === 'frozen' || absence === 'missing')
  );
}

/**
 * The leaders that nodes claim to have, highest ballot first. Claims are up to date: a leader without a quorum steps
 * down, and a follower forgets a leader that was silent for an election timeout.
 */
function claimedLeaders(nodes: readonly NodeEvidence[]): BelievedLeader[] {
  const reports = nodes.map(({ report }) => report).filter((report) => report !== null);
  const leaders: BelievedLeader[] = [];
  for (const { believedLeader: memberSlot, leaderBallot: ballot } of reports) {
    if (memberSlot === 0 || leaders.some((one) => one.memberSlot === memberSlot && one.ballot === ballot)) continue;
    const believedBy = nodes.filter((node) => follows(node, { memberSlot, ballot })).length;
    leaders.push({ memberSlot, ballot, believedBy, asked: reports.length });
  }
  return leaders.sort((one, other) => other.ballot - one.ballot);
}

/**
 * Finds the voters that work with this leader. Only the leader must reach a quorum, so its report decides. If that
 * report is missing, its followers' reports decide.
 */
function reignOf(leader: BelievedLeader, voting: readonly NodeEvidence[]): Reign {
  const leading = voting.find(({ memberSlot, report }) => memberSlot === leader.memberSlot && report !== null);
  const isHeard = (node: NodeEvidence) =>
    node === leading || (leading?.report?.hears.includes(node.memberSlot) ?? true);
  const working = voting.filter((node) => follows(node, leader) && isVotingNode(node) && isHeard(node));
  const isVouchedFor = (slot: number) =>
    (leading ? [leading] : working).some(({ report }) => report?.hears.includes(slot) && !report.doubts.includes(slot));
  const unseen = voting.filter((node) => mayBeHeard(node) && node.absence !== 'awaited' && !node.isDiskHanging);
  return { leader, working: working.map(slotOf), vouchedFor: unseen.map(slotOf).filter(isVouchedFor) };
}

/**
 * The voters that do not report but may still work. A voter that neither the observer nor any witness hears counts as
 * gone, because evidence of failure outweighs missing evidence.
 */
function mayWorkUnseen({ voters, nodes }: Known, { leader }: Reign): number[] {
  const witnesses = nodes.filter(
    ({ memberSlot, report }) =>
      report !== null && (leader === null ? voters.includes(memberSlot) : memberSlot === leader.memberSlot),
  );
  return voters.filter((slot) => {
    const { absence = 'unrecorded', isDiskHanging } = nodes.find(({ memberSlot }) => memberSlot === slot) ?? {};
    if (absence === null || !mayWorkByAbsenceReason[absence] || isDiskHanging) return false;
    return (
      absence === 'awaited' || witnesses.length === 0 || witnesses.some(({ report }) => report?.hears.includes(slot))
    );
  });
}

function follows({ report }: NodeEvidence, leader: Pick<BelievedLeader, 'memberSlot' | 'ballot'>): boolean {
  return report?.believedLeader === leader.memberSlot && report.leaderBallot === leader.ballot;
}

function slotOf({ memberSlot }: NodeEvidence): number {
  return memberSlot;
}
