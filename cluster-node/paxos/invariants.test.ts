import { expect, it } from 'vitest';
import { coreParts } from '../programs/simulator/under-test/core-parts.ts';
import { entry, HIGH, LoneCore, LOW, MID, OPTIONS, voters } from '../programs/simulator/under-test/lone-core.ts';
import { Acceptor } from './acceptor.ts';

/** A node that has decided slot 1 and accepted slot 3. Of its three records, only the promise is durable. */
function parts() {
  const shared = coreParts();
  const acceptor = new Acceptor({ ...shared, ...OPTIONS, maxUndecidedBytes: 1024 }, 0);
  acceptor.raise(MID);
  acceptor.accept(MID, [entry(1, MID), entry(3, MID)]);
  shared.out.onDurable(1);
  shared.log.decide(1);
  return { ...shared, acceptor };
}

const accepted = (ballot: number, upTo: number) =>
  ({ kind: 'accepted', ballot, durableUpTo: upTo, receivedUpTo: upTo }) as const;

it.for<[string, (node: ReturnType<typeof parts>) => void]>([
  [`the promised ballot only increases (ballot=${MID}, promised=${MID})`, ({ acceptor }) => acceptor.raise(MID)],
  ['entries are accepted only under the promised ballot (ballot=', ({ acceptor }) => acceptor.accept(LOW, [])],
  ['no accepted ballot exceeds the promised ballot (slot=2', ({ acceptor }) => acceptor.accept(MID, [entry(2, HIGH)])],
  ['the accepted ballot of a slot never decreases (slot=3', ({ log }) => log.put(entry(3, LOW))],
  ['votes only under its promised ballot (ballot=', ({ out }) => out.send(2, accepted(LOW, 0))],
  [
    'a node proposes and votes only',
    ({ out }) => out.send(2, { kind: 'accept', ballot: LOW, entries: [], decidedUpTo: 0 }),
  ],
  [
    'a ballot is durable before it is used (ballot=',
    ({ acceptor, out }) => {
      acceptor.raise(HIGH);
      out.send(2, { kind: 'prepare', ballot: HIGH, configId: 1, fromSlot: 1 });
    },
  ],
  ['only durable entries are acknowledged (slot=3', ({ out }) => out.send(3, accepted(MID, 3))],
  ['only written records become durable (record=4', ({ out }) => out.onDurable(4)],
  [
    'only accepted slots are counted (upTo=4',
    ({ acceptor, log }) => {
      log.decidedUpTo = 4;
      acceptor.settle();
    },
  ],
  ['a chosen value never changes (slot=1', ({ log }) => log.put(entry(1, HIGH, 'other'))],
  ['slots are decided in order (slot=3', ({ log }) => log.decide(3)],
  ['a decided value is in the log (slot=2', ({ log }) => log.decide(2)],
  ['the decided slot never decreases (slot=0', ({ log }) => log.skipTo(0, null)],
  ['only decided slots are applied (upTo=2', ({ log }) => log.applied(2)],
  ['the configuration number only increases (next=1', ({ membership }) => membership.enter(voters(3))],
])('the Paxos core throws when this invariant is violated: %s', ([diagnosis, mistake]) => {
  const node = parts();
  expect(() => mistake(node)).toThrow(diagnosis);
});

it.for([
  ['a ballot is durable before it is used', { waitsForDisk: () => false }],
  ['a node campaigns only with its own ballots (ballot=', { nextBallot: () => LOW }],
  ['only durable entries are acknowledged', { ownCount: (_: number, received: number) => received }],
] as const)('a Paxos core with a deliberately broken rule fails the invariant: %s', ([diagnosis, broken]) => {
  expect(() => {
    const node = new LoneCore({}, {}, broken).lead();
    node.propose(1);
    node.accepted(2, 1);
  }).toThrow(diagnosis);
});
