import { expect, it } from 'vitest';
import { ballotOf } from '../../shared/contract/cluster/ballot.ts';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';
import { BallotJumpGuard } from './ballot-guard.ts';

const prepare = (ballot: number): PeerMessage => ({
  kind: 'prepare',
  ballot,
  configId: 1,
  fromSlot: 1,
});

it("a node refuses a peer's Paxos message that carries a log entry with a higher ballot than the message itself", () => {
  const guard = new BallotJumpGuard(ballotOf(7, 2));
  const entry = (ballot: number) => ({ slot: 5, ballot, value: new Uint8Array(0), digest: 0 });
  const accept = (...ballots: number[]): PeerMessage => ({
    kind: 'accept',
    ballot: ballotOf(8, 1),
    entries: ballots.map(entry),
    decidedUpTo: 0,
  });
  expect(guard.flawOf(accept(ballotOf(8, 1), ballotOf(8, 1)))).toBeNull();
  expect(guard.flawOf(accept(ballotOf(8, 1), 2 ** 52))).toMatch(/for slot 5 in a message of 8\.1/);
  const promise = { kind: 'promise', fromSlot: 1, page: 0, last: true, faulty: [], decidedUpTo: 0 } as const;
  expect(guard.flawOf({ ...promise, ballot: ballotOf(8, 1), entries: [entry(ballotOf(7, 2))] })).toBeNull();
  expect(guard.flawOf({ ...promise, ballot: ballotOf(8, 1), entries: [entry(ballotOf(8, 2))] })).toMatch(
    /8\.2 for slot/,
  );
});

it("a node accepts plausible ballot increases in its peers' messages, and refuses an absurdly high ballot", () => {
  const guard = new BallotJumpGuard(ballotOf(7, 2));
  expect(guard.flawOf(prepare(ballotOf(8, 1)))).toBeNull();
  expect(guard.flawOf(prepare(ballotOf(1_000_000, 3)))).toBeNull();
  expect(guard.flawOf(prepare(Number.MAX_SAFE_INTEGER))).toMatch(/absurdly far above 1000000\.3/);
  expect(guard.flawOf({ kind: 'nack', ballot: 1, promised: 2 ** 52, configId: 1 })).toMatch(/absurdly/);
  // What was dropped does not count.
  expect(guard.flawOf(prepare(Number.MAX_SAFE_INTEGER))).toMatch(/absurdly/);
  expect(guard.flawOf(prepare(ballotOf(1_000_001, 1)))).toBeNull();
});
