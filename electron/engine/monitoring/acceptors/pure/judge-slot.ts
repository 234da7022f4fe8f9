/**
 * Judges whether a slot's value is chosen, from what the acceptors hold.
 *
 * A value is chosen when a phase 2 quorum has accepted it under one ballot. The disks do not show that directly: an
 * acceptor keeps only its latest acceptance, may have learned the value later, or may not answer. So there are two
 * proofs that it is chosen: a node reports the slot as decided, or a quorum holds the value under the same ballot now.
 * And there is one proof that it is not: if a value were chosen, every later ballot would have to keep it, so each
 * member of some quorum would hold the value of the highest ballot, or be unable to tell.
 */
import { type Ballot, formatBallot } from '../../../../../cluster-node/shared/contract/cluster/ballot.ts';
import { majorityOf } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { AcceptorProgress } from '../../../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { AcceptorView, SlotVerdict, SlotCell } from '../../../../contract/monitoring/slots.ts';

type Value = Extract<SlotCell, { state: 'value' }>;
type Configuration = AcceptorProgress['configuration'];

export interface SlotCopy {
  readonly acceptor: AcceptorView;
  readonly cell: SlotCell;
}

export function judgeSlot(slot: number, copies: readonly SlotCopy[]): SlotVerdict {
  const configuration = governing(slot, copies);
  const isVoter = ({ acceptor }: SlotCopy) => configuration?.voters.includes(acceptor.memberSlot) ?? false;
  const voters = copies.filter(isVoter);
  const size = configuration === null ? Number.POSITIVE_INFINITY : phase2Size(configuration);
  const knowing = copies.filter(({ acceptor }) => (acceptor.frontiers?.decidedUpTo ?? 0) >= slot);
  const shown = quorumShown(voters, size);
  if (shown !== null) {
    const reason = `${holding(shown.holders)} it under ballot ${formatBallot(shown.ballot)}; ${size} of ${configuration?.voters.length} form a quorum.`;
    const quorum = shown.holders.map(({ acceptor }) => acceptor.memberSlot);
    return { state: 'chosen', quorum, ballot: shown.ballot, reason };
  }
  const without = { quorum: [], ballot: null };
  if (knowing.length > 0)
    return {
      state: 'chosen',
      ...without,
      reason: `${names(knowing)} ${knowing.length === 1 ? 'reports' : 'report'} it as decided. ${whyNoQuorum(configuration, copies)}`,
    };
  if (configuration === null)
    return {
      state: 'open',
      ...without,
      reason: 'None of the responding nodes knows which members could vote on this slot.',
    };
  return { ...without, ...undecided({ voters, configuration, size }) };
}

/** For a slot that no node reports as decided, and whose value no quorum holds. */
function undecided(among: {
  readonly voters: readonly SlotCopy[];
  readonly configuration: Configuration;
  readonly size: number;
}): Pick<SlotVerdict, 'state' | 'reason'> {
  const { voters, configuration, size } = among;
  const answered = new Set(voters.map(({ acceptor }) => acceptor.memberSlot));
  const strangers = configuration.voters.filter((member) => !answered.has(member)).length;
  const silent = voters.filter(({ cell }) => cell.state === 'unknown' || cell.state === 'faulty');
  const highest = highestOf(voters);
  const holders = voters.filter(({ cell }) => highest !== null && isSameValue(cell, highest));
  if (holders.length >= size)
    return {
      state: 'open',
      reason: `${names(holders)} hold the same value under different ballots: it may have been chosen under an earlier ballot.`,
    };
  if (holders.length + silent.length + strangers >= size) {
    const seen =
      holders.length === 0 ? 'None of the responding nodes has a value in this slot' : `${holding(holders)} it`;
    const others = silent.length > 0 ? names(silent) : 'members that this console does not know';
    return {
      state: 'open',
      reason: `${seen}. The slot is unknown on ${others}, so a quorum may have accepted a value.`,
    };
  }
  if (highest === null) return { state: 'empty', reason: 'No node has accepted a value in this slot.' };
  return {
    state: 'notChosen',
    reason: `Only ${holding(holders)} it so far; ${size} of ${configuration.voters.length} form a quorum.`,
  };
}

/**
 * The configuration that had to decide this slot. The newest one is valid from its first slot on. An earlier one is
 * only known to be valid up to the last slot that one of its nodes has decided.
 */
function governing(slot: number, copies: readonly SlotCopy[]): Configuration | null {
  const known = copies.flatMap(({ acceptor: { frontiers } }) => frontiers ?? []);
  const newestId = Math.max(0, ...known.map(({ configuration }) => configuration.configId));
  const governs = ({ configuration: { configId, fromSlot }, decidedUpTo }: AcceptorProgress) =>
    slot >= fromSlot && (configId === newestId || slot <= decidedUpTo + 1);
  return known.find(governs)?.configuration ?? null;
}

function phase2Size({ voters, quorumSizes }: Configuration): number {
  return quorumSizes?.phase2 ?? majorityOf(voters.length);
}

function quorumShown(
  voters: readonly SlotCopy[],
  size: number,
): { readonly ballot: Ballot; readonly holders: readonly SlotCopy[] } | null {
  const byBallot = Map.groupBy(voters, ({ cell }) => (cell.state === 'value' ? cell.ballot : null));
  for (const [ballot, holders] of byBallot) if (ballot !== null && holders.length >= size) return { ballot, holders };
  return null;
}

function highestOf(voters: readonly SlotCopy[]): Value | null {
  const values = voters.flatMap(({ cell }) => (cell.state === 'value' ? [cell] : []));
  return values.reduce<Value | null>((best, cell) => (best === null || cell.ballot > best.ballot ? cell : best), null);
}

function isSameValue(cell: SlotCell, value: Value): boolean {
  return cell.state === 'value' && cell.digest === value.digest && cell.valueBytes === value.valueBytes;
}

function whyNoQuorum(configuration: Configuration | null, copies: readonly SlotCopy[]): string {
  if (configuration === null)
    return 'Its quorum is unknown: the members have changed since, and no node knows who they were then.';
  const has = (state: SlotCell['state']) => copies.some(({ cell }) => cell.state === state);
  if (has('trimmed')) return 'Its quorum is no longer known: a snapshot has replaced this part of the log.';
  if (has('unknown')) return 'Its quorum cannot be identified: not all members respond.';
  if (has('faulty')) return 'Its quorum cannot be identified: a copy is damaged.';
  return 'Its quorum cannot be identified: the copies were written under different ballots.';
}

/** "node-1 holds", "node-1 and node-2 hold". */
function holding(copies: readonly SlotCopy[]): string {
  return `${names(copies)} ${copies.length === 1 ? 'holds' : 'hold'}`;
}

/** "node-1, node-2 and node-3". */
function names(copies: readonly SlotCopy[]): string {
  return formatList(copies.map(({ acceptor }) => acceptor.name)) || 'nobody';
}
