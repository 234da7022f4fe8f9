/** What nodes say, write and do, in a few words each. */
import { formatBallot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import { decodeBarrier } from '../../../cluster-node/shared/contract/cluster/barrier.ts';
import {
  type Configuration,
  decodeConfiguration,
  isConfigurationValue,
} from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import type {
  PaxosEntry,
  FaultySlot,
  Invitation,
  PeerMessage,
  PromiseMessage,
  ReadAnswer,
} from '../../../cluster-node/shared/contract/cluster/peer.ts';
import type {
  PaxosCoreEvent,
  PaxosCoreStatus,
  DurablePaxosRecord,
  RecoveredPaxosState,
} from '../../../cluster-node/paxos/interface.ts';

const decoder = new TextDecoder();

export function textOf(value: Uint8Array): string {
  return decoder.decode(value);
}

function valueWords(value: Uint8Array): string {
  if (value.length === 0) return 'no-op';
  const barrier = decodeBarrier(value);
  if (barrier !== null) return `barrier ${formatBallot(barrier.ballot)}`;
  if (isConfigurationValue(value)) return `STOP (configuration ${decodeConfiguration(value).configId} follows)`;
  return `"${textOf(value)}"`;
}

function configurationWords({ configId, members }: Configuration): string {
  const of = (role: string) => members.filter((member) => member.role === role).map(({ memberSlot }) => memberSlot);
  const learners = of('learner');
  const others = learners.length === 0 ? '' : `, learner ${learners.join(' ')}`;
  return `configuration ${configId}: voters ${of('voter').join(' ')}${others}`;
}

export function entryWords({ slot, value }: PaxosEntry): string {
  return `slot ${slot} ${valueWords(value)}`;
}

function acceptedWords(entry: PaxosEntry): string {
  return `${entryWords(entry)} under ${formatBallot(entry.ballot)}`;
}

function faultyWords(faulty: readonly FaultySlot[]): string[] {
  return faulty.map(
    ({ slot, ballot }) => `slot ${slot} LOST${ballot === null ? '' : ` (under ${formatBallot(ballot)} at most)`}`,
  );
}

export function recordWords(record: DurablePaxosRecord): string {
  switch (record.kind) {
    case 'promised':
      return `promise ${formatBallot(record.ballot)}`;
    case 'accepted':
      return acceptedWords(record.entry);
    case 'decided':
      return `decided ${record.upTo}`;
  }
}

export function recoveredWords({ promised, decidedUpTo, accepted, faulty }: RecoveredPaxosState): string {
  const parts = [`promised ${formatBallot(promised)}`, `decided ${decidedUpTo}`];
  return [...parts, ...accepted.map(acceptedWords), ...faultyWords(faulty)].join(', ');
}

/** Told only on demand: they come all the time. */
export function isHeartbeat({ kind }: PeerMessage): boolean {
  return kind === 'heartbeat' || kind === 'heartbeatReply';
}

export function messageWords(message: PeerMessage): string {
  switch (message.kind) {
    case 'prepare':
      return `prepare ${formatBallot(message.ballot)} from slot ${message.fromSlot}`;
    case 'promise':
      return `promise ${formatBallot(message.ballot)}: ${reportWords(message)}`;
    case 'accept': {
      const decided = `decided ${message.decidedUpTo}`;
      if (message.entries.length === 0) return `notice ${formatBallot(message.ballot)}: ${decided}`;
      return `accept ${formatBallot(message.ballot)}: ${message.entries.map(entryWords).join(', ')}; ${decided}${inviteeWords(message.invitation)}`;
    }
    case 'accepted':
      return `accepted ${formatBallot(message.ballot)} up to ${message.durableUpTo}`;
    case 'nack':
      return `nack ${formatBallot(message.ballot)}: promised ${formatBallot(message.promised)}, configuration ${message.configId}`;
    case 'heartbeat': {
      const leader = message.believedLeader === 0 ? 'no leader' : `content with ${message.believedLeader}`;
      return `heartbeat ${message.sequence}: ${leader}, promised ${formatBallot(message.promised)}`;
    }
    case 'heartbeatReply': {
      const confirms = message.confirms ? ', confirms' : '';
      return `reply ${message.sequence}: promised ${formatBallot(message.promised)}${confirms}`;
    }
    case 'catchUpRequest':
      return `what is decided from slot ${message.fromSlot} on?`;
    case 'catchUpEntries':
      return `decided: ${catchUpWords(message)}`;
    case 'forward':
      return `forward ${valueWords(message.value)}${message.hops === 0 ? '' : `, hop ${message.hops}`}`;
    case 'forwardRefused':
      return `forward refused: ${message.reason}`;
    case 'readIndexRequest':
      return `which slot must a read see?${message.hops === 0 ? '' : ` hop ${message.hops}`}`;
    case 'readIndexReply':
      return message.readSlot === null ? 'read: not the leader' : `read: slot ${message.readSlot}`;
    case 'readQuery':
      return 'what do you know for a read?';
    case 'readAnswer':
      return answerWords(message);
    case 'transferLeadership':
      return `take over from ${formatBallot(message.ballot)}`;
  }
}

function inviteeWords(invitation: Invitation | undefined): string {
  const parts = invitation?.invitees.map(({ member, upTo }) => `${member} up to ${upTo}`) ?? [];
  return parts.length === 0 ? '' : `; invites ${parts.join(', ')}`;
}

function answerWords({ promised, knownUpTo, bounds }: ReadAnswer): string {
  if (bounds === null) return `read: promised ${formatBallot(promised)}, decided ${knownUpTo} at most`;
  return `read: leads under ${formatBallot(promised)}, slot ${bounds.readSlot}${inviteeWords(bounds)}`;
}

function reportWords({ entries, faulty, decidedUpTo, last, page }: PromiseMessage): string {
  const parts = [...entries.map(acceptedWords), ...faultyWords(faulty)];
  const report = parts.length === 0 ? 'accepted nothing' : parts.join(', ');
  const paged = last && page === 0 ? '' : `, page ${page}${last ? ' is the last' : ''}`;
  return `${report}; decided ${decidedUpTo}${paged}`;
}

function catchUpWords({ entries, snapshotSlot }: Extract<PeerMessage, { kind: 'catchUpEntries' }>): string {
  if (snapshotSlot > 0) return `only a snapshot of everything up to slot ${snapshotSlot}`;
  return entries.length === 0 ? 'none to give' : entries.map(entryWords).join(', ');
}

const STEP_DOWN = {
  noQuorum: 'it reaches no quorum',
  higherBallot: 'there is a higher ballot',
  transfer: 'it handed over',
  reconfigured: 'its configuration has ended',
} as const;
const ELECTION = {
  noLeader: 'there is no leader',
  transfer: 'it was asked to take over',
  reconfigured: 'a new configuration begins',
} as const;
const HAND_OVER = { slowDisk: 'its disk is slow', slowLoop: 'its loop is slow', diskFull: 'its disk is full' } as const;

export function eventWords(event: PaxosCoreEvent): string {
  switch (event.kind) {
    case 'electionStarted':
      return `stands for election with ${formatBallot(event.ballot)}: ${ELECTION[event.reason]}`;
    case 'becameLeader':
      return `LEADS under ${formatBallot(event.ballot)} from slot ${event.fromSlot} on`;
    case 'steppedDown':
      return `STEPS DOWN from ${formatBallot(event.ballot)}: ${STEP_DOWN[event.reason]}`;
    case 'leaderChanged':
      return `follows ${event.leader} under ${formatBallot(event.ballot)}`;
    case 'transferFailed':
      return `does not hand over to ${event.target}: ${event.reason}`;
    case 'configurationChanged':
      return `enters ${configurationWords(event.configuration)}`;
    case 'reconfigureRefused':
      return `refuses to change the members: ${event.reason}`;
    case 'handingOver':
      return `hands over to ${event.target}: ${HAND_OVER[event.reason]}`;
    case 'absurdPromise':
      return `drops a promise of ${event.from} that reaches to slot ${event.slot}`;
    case 'contradicted':
      return `does not learn slot ${event.slot} from ${event.from}: it has accepted another value since`;
    case 'digestMismatch':
      return `drops a broken value of slot ${event.slot} from ${event.from}`;
  }
}

export function statusWords(status: PaxosCoreStatus): string {
  const { role, believedLeader, promised, decidedUpTo, acceptedUpTo, configuration, faultySlots, behind } = status;
  const leader = role === 'follower' ? (believedLeader === 0 ? 'follows nobody' : `follows ${believedLeader}`) : role;
  const parts = [leader, `promised ${formatBallot(promised)}`, `decided ${decidedUpTo}`];
  if (acceptedUpTo > decidedUpTo) parts.push(`accepted ${acceptedUpTo}`);
  if (configuration.configId > 1) parts.push(`configuration ${configuration.configId}`);
  if (faultySlots > 0) parts.push(`${faultySlots} slot(s) lost`);
  return [...parts, ...(behind === null ? [] : [behind])].join(', ');
}
