import { describe, expect, it } from 'vitest';
import type { AlarmKind } from '../../../../cluster-node/shared/contract/common/alarms.ts';
import { isolateMember } from '../../../shared/partitions.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { healthOf, symptomKeysOf } from './cluster-health.ts';
import { clusterStatusOf } from './cluster-status.ts';
import { type Change, type Example, nodeIdOf, observedExample } from './observed-under-test.ts';

const minority: Change = {
  sample: { quorumConnected: false, believedLeader: 0, leaderBallot: 0, role: 'follower' },
};
/** This node reaches a quorum, but not the leader. */
const stray: Change = { sample: { believedLeader: 0, leaderBallot: 0, role: 'follower' } };
/** This node reaches the leader, but no quorum. */
const spoke: Change = { sample: { quorumConnected: false } };
const ofThree: Change = { sample: { configuration: { configId: 2, voters: [1, 2, 3], learners: [] } } };
const diskFull: Change = {
  sample: { votes: false, activeAlarms: [{ kind: 'diskFull', text: 'no space left for the log' }] },
};
const aboveQuota: Change = {
  sample: { activeAlarms: [{ kind: 'memoryShort', text: 'memory is short: puts are refused' }] },
};
/** Each node only hears its neighbours. */
const chain = [1, 2, 3, 4, 5].flatMap((from) =>
  [1, 2, 3, 4, 5].filter((to) => Math.abs(from - to) > 1).map((to) => ({ from, to })),
);
const stopped: Change = { service: { state: 'stopped', pid: null }, sample: false };
const lost: Change = { ageMs: 60_000 };

it("the symptom identifiers used for incident tracking match the problem that the cluster's health headline describes", () => {
  const keysOf = (change: Record<number, Change>) =>
    symptomKeysOf(clusterStatusOf(observedExample({ voters: 3, change })));
  expect(keysOf({ 2: stopped })).toEqual([expect.stringMatching(/^noMargin/)]);
  expect(keysOf({ 2: minority })[0]).toBe(`nodeDown/${nodeIdOf(2)}`);
  expect(keysOf({ 1: minority, 2: stopped, 3: stopped })[0]).toMatch(/^writesStopped/);
});

const table: [string, Example, string, string, string][] = [
  ['all well', { voters: 3 }, 'ok', 'Ready for writes.', '3 of 3 nodes work, writes need 2; tolerates 1 failure.'],
  [
    'nobody writes',
    { voters: 3, change: { 1: { writesPerSecond: 0 }, 2: { writesPerSecond: 0 }, 3: { writesPerSecond: 0 } } },
    'ok',
    'Ready for writes.',
    '3 of 3 nodes work, writes need 2; tolerates 1 failure.',
  ],
  [
    'two cut off by a fault',
    {
      voters: 5,
      partition: [
        [1, 2, 3],
        [4, 5],
      ],
      change: { 4: minority, 5: minority },
    },
    'warn',
    'Ready for writes, but node-4 and node-5 have lost contact with the leader.',
    '3 of 5 nodes work, writes need 3; tolerates 0 more failures. node-4 and node-5 are cut off by an injected fault.',
  ],
  [
    'one with an alarm',
    {
      voters: 3,
      change: {
        2: { sample: { activeAlarms: [{ kind: 'snapshotFailed', text: 'the disk is full; free some space' }] } },
      },
    },
    'warn',
    'Ready for writes, but node-2 raises an alarm.',
    '3 of 3 nodes work, writes need 2; tolerates 1 failure. node-2: the disk is full; free some space.',
  ],
  [
    'two above their quota, and one that takes puts',
    { voters: 3, change: { 1: aboveQuota, 2: aboveQuota } },
    'warn',
    'Some puts are refused: node-1 and node-2 have reached the quota.',
    '3 of 3 nodes work, writes need 2; tolerates 1 failure. node-1 and node-2: memory is short: puts are refused.',
  ],
  [
    'all that work are above their quota',
    { voters: 3, change: { 1: aboveQuota, 2: aboveQuota, 3: stopped } },
    'bad',
    'Puts are refused: node-1 and node-2 have reached the quota.',
    '2 of 3 nodes work, writes need 2; tolerates 0 more failures. node-3 is stopped. node-1 and node-2: memory is short: puts are refused.',
  ],
  [
    'one stopped',
    { voters: 3, change: { 3: stopped } },
    'warn',
    'Ready for writes, but node-3 is stopped.',
    '2 of 3 nodes work, writes need 2; tolerates 0 more failures. node-3 is stopped.',
  ],
  [
    'one host lost: unknown, never green',
    { voters: 3, change: { 3: lost } },
    'warn',
    'Ready for writes, but node-3 does not respond.',
    '2 of 3 nodes work, writes need 2; tolerates 0 more failures. node-3 is not reporting: state unknown.',
  ],
  [
    'two stopped',
    { voters: 3, change: { 1: minority, 2: stopped, 3: stopped } },
    'bad',
    'Writes have stopped: node-2 and node-3 are stopped.',
    'Only 1 of 3 nodes works, writes need 2. node-1 is waiting for a quorum. node-2 and node-3 are stopped.',
  ],
  [
    'the network is down, though all run',
    { voters: 3, change: { 1: minority, 2: minority, 3: minority } },
    'bad',
    'Writes have stopped: all 3 nodes have lost contact with the others.',
    'None of the 3 nodes works, writes need 2. node-1, node-2 and node-3 are cut off from the quorum.',
  ],
  [
    'one frozen',
    { voters: 3, change: { 2: { sample: false, answeredPid: 102 } } },
    'warn',
    'Ready for writes, but node-2 is frozen.',
    '2 of 3 nodes work, writes need 2; tolerates 0 more failures. node-2 is frozen: its process is running but does not respond.',
  ],
  [
    'all apart by a fault',
    { voters: 3, partition: [[1], [2], [3]], change: { 1: minority, 2: minority, 3: minority } },
    'bad',
    'Writes have stopped: all 3 nodes have lost contact with the others.',
    'No two of 3 nodes work together, writes need 2. node-1, node-2 and node-3 are cut off by an injected fault.',
  ],
  [
    'five in three groups by a fault',
    {
      voters: 5,
      partition: [[1, 2], [3, 4], [5]],
      change: { 1: minority, 2: minority, 3: minority, 4: minority, 5: minority },
    },
    'bad',
    'Writes have stopped: all 5 nodes have lost contact with the others.',
    'At most 2 of 5 nodes work together, writes need 3. node-1, node-2, node-3, node-4 and node-5 are cut off by an injected fault.',
  ],
  [
    'two hosts lost',
    { voters: 3, change: { 2: lost, 3: lost } },
    'bad',
    'Writes have stopped: node-2 and node-3 do not respond.',
    'Only 1 of 3 nodes works, writes need 2. node-2 and node-3 are not reporting: state unknown.',
  ],
  [
    'all lost',
    { voters: 3, change: { 1: lost, 2: lost, 3: { never: true } } },
    'unknown',
    'The state is unknown: this console sees too few nodes.',
    'None of its 3 hosts has reported in the last few seconds.',
  ],
  [
    'the disks of a quorum are full',
    { voters: 3, change: { 2: diskFull, 3: diskFull } },
    'bad',
    'Writes have stopped: node-2 and node-3 have a full disk.',
    'Only 1 of 3 nodes works, writes need 2. node-2 and node-3 are not voting. node-2 and node-3: no space left for the log.',
  ],
  [
    'the disks of a quorum hang',
    { voters: 3, change: { 2: { isDiskHanging: true }, 3: { isDiskHanging: true } } },
    'bad',
    'Writes have stopped: node-2 and node-3 have a hanging disk.',
    'Only 1 of 3 nodes works, writes need 2. node-2 and node-3 are not voting, because their disks hang: a write has been pending for more than 5 s.',
  ],
  [
    'a full disk whose write is pending',
    {
      voters: 3,
      change: {
        3: {
          isDiskHanging: true,
          sample: {
            votes: false,
            activeAlarms: [{ kind: 'diskFull', text: 'this node votes for nothing until there is room' }],
          },
        },
      },
    },
    'warn',
    'Ready for writes, but node-3 has a full disk.',
    '2 of 3 nodes work, writes need 2; tolerates 0 more failures. node-3 is not voting. node-3: this node votes for nothing until there is room.',
  ],
  [
    'only the leader reaches a quorum',
    { voters: 5, change: { 2: spoke, 3: spoke, 4: spoke, 5: spoke } },
    'ok',
    'Ready for writes.',
    '5 of 5 nodes work, writes need 3; tolerates 2 failures. Writes stop if node-1 fails: the others cannot reach a quorum without it.',
  ],
  [
    'two of five follow the leader, whose host is not heard',
    { voters: 5, change: { 1: lost, 4: stray, 5: minority } },
    'unknown',
    'The state is unknown: this console sees too few nodes.',
    'This console sees 2 of 5 nodes working, writes need 3. node-1 is not reporting: state unknown. node-4 is not following the leader. node-5 is cut off from the quorum.',
  ],
  [
    'the others are no members yet',
    { voters: 6, change: { 1: ofThree, 4: stray, 5: stray, 6: stray } },
    'ok',
    'Ready for writes; a membership change did not finish.',
    '3 of 3 nodes work, writes need 2; tolerates 1 failure.',
  ],
  [
    'no leader yet',
    {
      voters: 3,
      change: {
        1: { sample: { believedLeader: 0, role: 'candidate' } },
        2: { sample: { believedLeader: 0 } },
        3: { sample: { believedLeader: 0 } },
      },
    },
    'bad',
    'Writes are waiting for a leader.',
    '3 of 3 nodes work, writes need 2; tolerates 1 failure.',
  ],
  [
    'failed with its reason',
    {
      voters: 3,
      change: { 2: { service: { state: 'failed', pid: null, reason: 'the disk is full.' }, sample: false } },
    },
    'warn',
    'Ready for writes, but node-2 is down.',
    '2 of 3 nodes work, writes need 2; tolerates 0 more failures. node-2 has failed: the disk is full.',
  ],
  [
    'failed because of its data, with the way out',
    {
      voters: 3,
      change: {
        2: {
          service: { state: 'failed', pid: null, reason: 'in any words', exitReason: 'dataRefused' },
          sample: false,
        },
      },
    },
    'warn',
    'Ready for writes, but node-2 is down.',
    '2 of 3 nodes work, writes need 2; tolerates 0 more failures. node-2 refuses to start with its data; its log says why. If that cannot be repaired, replace the node.',
  ],
  [
    'failed, with the last lines of its log',
    {
      voters: 3,
      change: {
        2: {
          service: { state: 'failed', pid: null, reason: 'it exited with code 5\nread the log\n{"half' },
          sample: false,
        },
      },
    },
    'warn',
    'Ready for writes, but node-2 is down.',
    '2 of 3 nodes work, writes need 2; tolerates 0 more failures. node-2 has failed: it exited with code 5.',
  ],
  [
    'a disk that has damaged the log in many places',
    {
      voters: 3,
      change: {
        2: {
          sample: { activeAlarms: [1, 2, 3].map((slot) => ({ kind: 'logDamaged', text: `bitRot at slot ${slot}` })) },
        },
      },
    },
    'warn',
    'Ready for writes, but node-2 raises an alarm.',
    '3 of 3 nodes work, writes need 2; tolerates 1 failure. node-2: the disk damaged the log 3 times.',
  ],
  [
    'started again and again with its reason',
    {
      voters: 3,
      change: {
        2: {
          service: { state: 'restarting', pid: null, restarts: 6, reason: 'it has failed 6 times.' },
          sample: false,
        },
      },
    },
    'warn',
    'Ready for writes, but node-2 is down.',
    '2 of 3 nodes work, writes need 2; tolerates 0 more failures. node-2 is being restarted: it has failed 6 times.',
  ],
  [
    'a reason that ends with a question',
    {
      voters: 3,
      change: { 2: { service: { state: 'restarting', pid: null, reason: 'is the disk mounted?' }, sample: false } },
    },
    'warn',
    'Ready for writes, but node-2 is starting.',
    '2 of 3 nodes work, writes need 2; tolerates 0 more failures. node-2 is being restarted: is the disk mounted?',
  ],
];

describe("the cluster's health", () => {
  it.each(table)('has the expected level, headline and detail: %s', (...[, example, level, headline, detail]) => {
    const {
      remedies: _remedies,
      points: _points,
      pointKinds: _kinds,
      ...said
    } = healthOf(clusterStatusOf(observedExample(example)));
    expect(said).toEqual({ level, headline, detail });
  });

  it('is ready for writes if a partition leaves the nodes linked only in a chain, whichever inner node leads', () => {
    const say = (leader: number, change: Record<number, Change>) => {
      const fault = { ...observedExample({ voters: 3, partition: [[1], [2]] }).faults[0]!, links: chain };
      return healthOf(clusterStatusOf({ ...observedExample({ voters: 5, leader, change }), faults: [fault] }));
    };
    const atItsEnd = say(2, { 1: spoke, 4: stray, 5: minority });
    expect(atItsEnd).toMatchObject({
      level: 'warn',
      headline: 'Ready for writes, but node-5 has lost contact with the leader.',
      detail:
        '3 of 5 nodes work, writes need 3; tolerates 0 more failures. node-4 is cut off from the leader by an injected fault. node-5 is cut off by an injected fault.',
    });
    expect(say(3, { 1: minority, 5: minority })).toMatchObject({
      level: 'warn',
      headline: 'Ready for writes, but node-1 and node-5 have lost contact with the leader.',
    });
  });

  it('does not count a node as working if it hears the leader but the leader does not hear it', () => {
    const peers = [2, 3].map((memberSlot) => ({
      memberSlot,
      connected: true,
      roundTripMs: 1,
      heardMsAgo: memberSlot === 3 ? 5000 : 20,
      decidedUpTo: 1000,
      isDiskFull: false,
    }));
    expect(clusterStatusOf(observedExample({ voters: 3, change: { 1: { sample: { peers } } } })).working).toEqual([
      1, 2,
    ]);
  });

  it('says that the host of a node cannot be reached', () => {
    const observed = observedExample({ voters: 3, change: { 3: { never: true } } });
    const { failure } = new FailureError({ kind: 'unreachable', message: 'no route', nextStep: 'Check it.' });
    const hosts = new Map([...observed.hosts, ['h-00000003', { name: 'host-3', agentConnected: false, failure }]]);
    expect(healthOf(clusterStatusOf({ ...observed, hosts })).detail).toContain(
      'node-3 is on a host that cannot be reached.',
    );
  });

  it('is a warning while an injected fault is active, although all nodes work', () => {
    const observed = observedExample({ voters: 3 });
    const fault = { ...observedExample({ voters: 3, partition: [[1], [2]] }).faults[0]!, links: isolateMember(3, [2]) };
    expect(healthOf(clusterStatusOf({ ...observed, faults: [fault] }))).toMatchObject({ level: 'warn' });
  });
});

// The level is the exit code of the status command.
it.each(['puts are refused, and this node votes for nothing', 'in other words'])(
  "the health level depends on an alarm's kind, not on its text: %s",
  (text) => {
    const levelUnder = (kind: AlarmKind) => {
      const alarmed: Change = { sample: { activeAlarms: [{ kind, text }] } };
      return healthOf(clusterStatusOf(observedExample({ voters: 3, change: { 1: alarmed, 2: alarmed, 3: alarmed } })))
        .level;
    };
    expect((['memoryShort', 'activated', 'snapshotFailed'] as const).map(levelUnder)).toEqual(['bad', 'bad', 'warn']);
  },
);

it("the cluster's health names a host that is short of CPU and is displayed as a warning, but its machine-readable level is unchanged", () => {
  const well = healthOf(clusterStatusOf(observedExample({ voters: 3 })));
  expect(well.overload).toBeUndefined();
  expect(healthOf(clusterStatusOf(observedExample({ voters: 3, change: { 2: { isHostBusy: true } } })))).toEqual({
    ...well,
    shownLevel: 'warn',
    overload: {
      text: 'host-2 is short of CPU.',
      nextStep: 'Check which clients send the most requests, and which programs are using the CPU on host-2.',
      hostIds: ['h-00000002'],
    },
  });
});
