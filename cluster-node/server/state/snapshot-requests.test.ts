import { expect, test } from 'vitest';
import type { KeyValueMachine } from '../../kv/machine.ts';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';
import { OWN_PEER_RELEASE } from '../../shared/contract/cluster/peer-release.ts';
import type { SnapshotInfo } from '../../storage/snapshot-file.ts';
import { KnownPeerDisks } from '../members/known-disks.ts';
import { CatchUpSnapshots } from './snapshot-requests.ts';

const SLOT = 300_000;
const WRITE_MS = 500;
/** The number of records that the lagging member last reported. */
const RECORDS = 1000;
const usual = {
  role: 'leader' as PaxosCoreStatus['role'],
  isConfirmed: true,
  quorumConnected: true,
  release: OWN_PEER_RELEASE,
  voterSlot: SLOT - 100,
  sharedSlot: 200_000,
  fileBytes: 60e6,
  isAtRest: true,
  voterAgrees: true,
};

/** Member 1, whose peer 2 is up to date and whose peer 3 lags. */
function leader(changes: Partial<typeof usual> = {}) {
  const { role, isConfirmed, quorumConnected, release, voterSlot, sharedSlot, fileBytes, isAtRest, voterAgrees } = {
    ...usual,
    ...changes,
  };
  const clock = { nowMs: 0 };
  const taken: string[] = [];
  const snapshots = {
    shared: { slot: sharedSlot, fileBytes } as SnapshotInfo,
    isAtRest,
    isWriting: false,
    grownBytes: () => 300 * (SLOT - sharedSlot),
    hurry: () => undefined,
    serve: () => Promise.resolve(),
  };
  const peers = [{ member: 2, decidedUpTo: voterSlot, isDiskFull: false, heardMsAgo: 0, roundTripMs: 1 }];
  const requests = new CatchUpSnapshots({
    snapshots,
    state: {
      machine: { appliedUpTo: SLOT } as KeyValueMachine,
      takeSnapshotAt: (slot) => {
        taken.push(`1 at ${slot}`);
        snapshots.isWriting = true;
      },
    },
    storage: { firstSlot: 1, bytesBetween: (from, to) => (to > SLOT - 10 ? 0 : 400 * (to - from)) },
    membership: { voters: [1, 2, 3], nameOf: String },
    disks: new KnownPeerDisks('', new Map([[3, { incarnation: 'aaaa', syncedUpTo: RECORDS }]]), () => undefined),
    links: {
      releaseOf: () => release,
      isConnected: () => true,
      sendCall: (to, call) => taken.push('snapshotAt' in call ? `${to} at ${call.snapshotAt}` : `report to ${to}`),
    },
    status: () => ({ role, believedLeader: role === 'leader' ? 1 : 2, decidedUpTo: SLOT, peers, quorumConnected }),
    isConfirmed: () => isConfirmed,
    nowMs: () => clock.nowMs,
    sleep: async (ms) => {
      clock.nowMs += ms;
      if (clock.nowMs < WRITE_MS) return;
      snapshots.isWriting = false;
      if (voterAgrees) snapshots.shared = { ...snapshots.shared, slot: SLOT };
    },
  });
  return { requests, taken, clock, snapshots };
}

test('the voters take one snapshot at the same slot, and every transfer waits for it', async () => {
  const { requests, taken, clock } = leader();
  requests.onLagging(3, 100_000);
  await Promise.all([requests.prepareFor(3), requests.prepareFor(4)]);
  expect(taken).toEqual([`2 at ${SLOT}`, `1 at ${SLOT}`]);
  expect(clock.nowMs).toBe(WRITE_MS);
});

test.for<[string, Partial<typeof usual>]>([
  ['the leader runs 0.5.0', { role: 'follower', release: 'certificateErrors' }],
  ['its log is unconfirmed', { isConfirmed: false }],
  ['the other voter runs 0.5.0', { release: 'certificateErrors' }],
  ['the other voter lags too', { voterSlot: 250_000 }],
  ['the last snapshot is recent', { sharedSlot: 290_000 }],
  ['the last snapshot is uncompared', { isAtRest: false }],
  ['the database costs more than the log', { fileBytes: 500e6 }],
])('none is taken, and nobody waits, if %s', async ([, changes]) => {
  const { requests, taken, clock } = leader(changes);
  await requests.prepareFor(3);
  expect([taken, clock.nowMs]).toEqual([[], 0]);
});

test('a follower reports the member to the leader, and waits only briefly if no slot is named', async () => {
  const { requests, taken, clock } = leader({ role: 'follower', voterAgrees: false });
  await requests.prepareFor(3);
  expect([taken, clock.nowMs]).toEqual([['report to 2'], 500]);
});

test('without a majority the wait ends, and only the next catch-up tries again', async () => {
  const { requests, taken, clock } = leader({ voterAgrees: false });
  await requests.prepareFor(3);
  expect(clock.nowMs).toBe(2 * WRITE_MS + 1000);
  for (; clock.nowMs < 60_000; clock.nowMs += 5000) await requests.prepareFor(3);
  expect(taken).toHaveLength(2);
  clock.nowMs += 10_000;
  await requests.prepareFor(3);
  expect(taken).toHaveLength(4);
});

test.for<[string, number, Partial<typeof usual>, boolean]>([
  ['it is far behind', 65_537, {}, true],
  ['its log can still be compared', 65_536, {}, false],
  ['the log is cheaper', 65_537, { fileBytes: 500e6 }, false],
  ['it asks a follower', 65_537, { role: 'follower' }, false],
  ['the leader has lost its quorum', 65_537, { quorumConnected: false }, false],
  ['it asks an unconfirmed leader', 65_537, { isConfirmed: false }, false],
])('whether a starting member skips its own state if %s', ([, missed, changes, isSkipped]) => {
  const position = { decidedUpTo: SLOT - missed, foundUpTo: RECORDS };
  expect(leader({ sharedSlot: SLOT, ...changes }).requests.shouldFetch(3, position)).toBe(isSkipped);
});

test('a starting member whose disk has lost records keeps its log', () => {
  expect(leader().requests.shouldFetch(3, { decidedUpTo: 100, foundUpTo: RECORDS })).toBe(true);
  expect(leader().requests.shouldFetch(3, { decidedUpTo: 100, foundUpTo: RECORDS - 1 })).toBe(false);
});

test('a transfer does not wait for the pacing of a snapshot that was queued behind another', async () => {
  const { requests, clock, snapshots } = leader({ isAtRest: false });
  let paced = 2;
  snapshots.hurry = () => void paced--;
  Object.defineProperty(snapshots, 'isWriting', { get: () => paced > 0, set: () => {} });
  await requests.prepareFor(3);
  expect(clock.nowMs).toBeLessThan(WRITE_MS);
});
