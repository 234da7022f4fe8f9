/** Protocol events in words, for the log and the console's timeline. */
import type { NodeEvent } from '../../shared/contract/calls/admin.ts';
import type { Alarm } from '../../shared/contract/common/alarms.ts';
import { ballotMemberSlot, formatBallot, type MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import type { PaxosCoreEvent } from '../../paxos/interface.ts';

type EventContent = Omit<NodeEvent, 'sequence' | 'atUnixMs'>;

/** Marks the event of a cleared alarm in a timeline. */
const CLEARED_PREFIX = 'over: ';

const stepDownReasons = {
  noQuorum: 'it lost contact with a quorum',
  higherBallot: 'it saw a newer election',
  transfer: 'it transferred leadership',
  reconfigured: 'its configuration has ended',
} as const;

const electionReasons = {
  noLeader: 'it knows of no working leader',
  transfer: 'leadership is being transferred to it',
  reconfigured: 'it was the leader of the previous configuration',
} as const;

const changeTexts = {
  addLearner: 'add a learner',
  promote: 'promote a learner',
  remove: 'remove a member',
  setQuorums: 'change the quorums',
} as const;

const healthTexts = {
  slowDisk: 'its disk is slow',
  slowLoop: 'its event loop is lagging',
  diskFull: 'its disk is full',
};

/** `nameOf` returns a member's display name. */
export function nodeEventOf(event: PaxosCoreEvent, nameOf: (member: MemberSlot) => string): EventContent {
  switch (event.kind) {
    case 'electionStarted': {
      const why = electionReasons[event.reason];
      return { ...about(event), text: `started an election with ballot ${formatBallot(event.ballot)}: ${why}` };
    }
    case 'becameLeader':
      return { ...about(event), text: `leads under ballot ${formatBallot(event.ballot)} from slot ${event.fromSlot}` };
    case 'steppedDown':
      return { ...about(event), text: `stepped down: ${stepDownReasons[event.reason]}` };
    case 'leaderChanged': {
      const { kind, ballot, leader } = event;
      const text =
        leader === 0 ? 'sees no leader' : `sees ${nameOf(leader)} as leader under ballot ${formatBallot(ballot)}`;
      return { kind, ballot, memberSlot: leader, text };
    }
    case 'transferFailed':
      return {
        kind: event.kind,
        ballot: null,
        memberSlot: event.target,
        text: `could not transfer leadership to ${nameOf(event.target)}: ${event.reason}`,
      };
    case 'configurationChanged': {
      const { configId, members } = event.configuration;
      const names = members.map(({ name, role }) => (role === 'learner' ? `${name} (learner)` : name)).join(', ');
      const text = `configuration ${configId} is in force from slot ${event.slot + 1}: ${names}`;
      return { kind: event.kind, ballot: null, memberSlot: null, text };
    }
    case 'reconfigureRefused': {
      const text = `did not ${changeTexts[event.change.kind]}: ${event.reason}`;
      return { kind: event.kind, ballot: null, memberSlot: null, text };
    }
    case 'handingOver': {
      const text = `is transferring leadership to ${nameOf(event.target)}: ${healthTexts[event.reason]}`;
      return { kind: event.kind, ballot: null, memberSlot: event.target, text };
    }
    case 'absurdPromise': {
      const text =
        `the promise of ${nameOf(event.from)} was dropped: it names slot ${event.slot}, far above all its other slots. ` +
        'Inspect its data directory; if this continues, replace the node';
      return alarmEvent({ kind: 'peerMessage', memberSlot: event.from, text });
    }
    case 'contradicted': {
      const text = `${nameOf(event.from)} has decided a value in slot ${event.slot} that differs from the value this node has accepted since`;
      return alarmEvent({ kind: 'peerMessage', memberSlot: event.from, text });
    }
    case 'digestMismatch': {
      const text = `the value of slot ${event.slot} arrived damaged from ${nameOf(event.from)} and was dropped`;
      return alarmEvent({ kind: 'peerMessage', memberSlot: event.from, text });
    }
  }
}

export function alarmEvent(
  { kind, memberSlot, text, systemError, lastError }: Alarm,
  { isOver } = { isOver: false },
): EventContent {
  const alarm = { kind, isOver };
  return {
    kind: 'alarm',
    alarm,
    ballot: null,
    memberSlot: memberSlot ?? null,
    text: isOver ? `${CLEARED_PREFIX}${text}` : text,
    ...(systemError && { systemError }),
    ...(lastError && { lastError }),
  };
}

export function logMessageOf({ alarm, text }: EventContent): string {
  return alarm?.isOver ? `alarm cleared: ${text.slice(CLEARED_PREFIX.length)}` : text;
}

function about<K extends PaxosCoreEvent['kind']>({ kind, ballot }: { readonly kind: K; readonly ballot: number }) {
  return { kind, ballot, memberSlot: ballotMemberSlot(ballot) };
}
