/** The sentences are those of the releases 72da461 and d98db04c, and go through the schemas as they would on arrival. */
import { describe, expect, it } from 'vitest';
import { callErrorSchema, nodeEventSchema } from './admin.ts';
import { parseAddedHostAddress, parseStepVerb } from './earlier-releases.ts';
import { parseMemberCall } from './member-call.ts';
import { recordedEventSchema } from './recording.ts';
import { nodeSampleSchema, serviceStateSchema } from './sample.ts';

const DISK_FULL = 'no space left for the log in /d: this node votes for nothing until there is room; free some space';
const MEMORY_72DA461 =
  'memory is short: this node holds 9 versions of 3 keys, and puts are refused. Compact the history (etcdctl compaction REVISION), after deleting what is not needed, or move the nodes to hosts with more memory';
const MEMORY_D98DB04C =
  "memory is short: this node holds 9 versions of 3 keys, and puts are refused. The cluster's quota is 100 MiB; it can be raised. Delete what is not needed, then compact the history (etcdctl compaction REVISION)";
const ACTIVATED = 'puts are refused because a client has activated an alarm; etcdctl alarm disarm ends it';
const DAMAGE = 'the disk damaged the log: bitRot in log/1.log, offset 512: the value of slot 7';
const LEFT_DOWN = 'the node exited with code 5 (dataRefused), with which it says that starting it again cannot help';

/** Without `votes`, as in 72da461. */
function sample(fields: object) {
  const counts =
    'memberSlot pid startedAtUnixMs believedLeader leaderBallot promised acceptedUpTo decidedUpTo appliedUpTo faultySlots snapshotSlot revision keys writesTotal readsTotal eventLoopLagMs dataBytes residentBytes';
  const latency = { p50Ms: null, p99Ms: null, count: 0 };
  return nodeSampleSchema.parse({
    ...Object.fromEntries(counts.split(' ').map((name) => [name, 1])),
    nodeId: 'n-aaaaaaaa',
    version: '0.1.0',
    role: 'follower',
    quorumConnected: true,
    configuration: { configId: 1, voters: [1], learners: [] },
    behind: null,
    commitLatency: latency,
    fsyncLatency: latency,
    queues: { undecidedSlots: 0, pendingRequests: 0, unsyncedRecords: 0 },
    peers: [],
    faults: [],
    ...fields,
  });
}

describe('an alarm', () => {
  it.each([
    ['diskFull', false, DISK_FULL],
    ['memoryShort', true, MEMORY_72DA461],
    ['memoryShort', true, MEMORY_D98DB04C],
    ['activated', true, ACTIVATED],
    ['logDamaged', true, DAMAGE],
    ['unknown', true, 'the log could not be read for a peer: EIO'],
  ])('in words is of the kind %s', (kind, votes, text) => {
    expect(sample({ alarms: [text] })).toMatchObject({ activeAlarms: [{ kind, text }], alarms: [text], votes });
  });

  it('with a kind is not read', () => {
    const activeAlarms = [{ kind: 'snapshotFailed', text: DISK_FULL }];
    expect(sample({ activeAlarms, alarms: [DISK_FULL] })).toMatchObject({ activeAlarms, votes: true });
  });

  it('of a later release keeps its text', () => {
    const later = sample({ activeAlarms: [{ kind: 'fileGone', text: 'a file is gone' }], alarms: ['a file is gone'] });
    expect(later.activeAlarms).toEqual([{ kind: 'unknown', text: 'a file is gone' }]);
  });
});

describe.each([
  ['live', nodeEventSchema],
  ['recorded', recordedEventSchema],
])('a %s event', (_, schema) => {
  const event = (fields: object) =>
    schema.parse({ sequence: 1, atUnixMs: 1, ballot: null, memberSlot: null, ...fields });

  it.each([
    ['alarm', DISK_FULL, { alarm: { kind: 'diskFull', isOver: false } }],
    ['alarm', 'over: there is room for the log in /d again', { alarm: { isOver: true } }],
    ['faultInjected', 'fault f-ab12cd34 for 5000 ms: messages vanish on node-1→node-2', { faultId: 'f-ab12cd34' }],
    ['faultEnded', 'fault f-ab12cd34 ended: healed', { faultId: 'f-ab12cd34' }],
  ])('%s in words gets its facts: %s', (kind, text, facts) => {
    expect(event({ kind, text })).toMatchObject({ text, ...facts });
  });

  it('with facts is not read', () => {
    const alarm = { kind: 'peerLog', isOver: true };
    expect(event({ kind: 'alarm', alarm, text: DISK_FULL }).alarm).toEqual(alarm);
    expect(event({ kind: 'faultEnded', faultId: 'f-1', text: 'fault f-2 ended: healed' }).faultId).toBe('f-1');
  });
});

describe('an exit', () => {
  const service = (fields: object) =>
    serviceStateSchema.parse({ nodeId: 'n-aaaaaaaa', state: 'failed', pid: null, restarts: 0, ...fields });

  it.each([
    ['dataRefused', `${LEFT_DOWN}\nthe log is gone`],
    ['portUnavailable', 'the node exited with code 3 (portUnavailable)'],
    ['unknown', 'the node exited with code 77'],
    [undefined, `the node was ended by SIGKILL\nleft down: ${LEFT_DOWN}`],
  ])('in words is %s', (exitReason, reason) => {
    expect(service({ reason }).exitReason).toBe(exitReason);
    const message = `node n-aaaaaaaa did not start: ${reason}`;
    expect(callErrorSchema.parse({ kind: 'failed', message }).exitReason).toBe(exitReason);
  });

  it('with a reason is not read, and one of a later release is unknown', () => {
    expect(service({ reason: LEFT_DOWN, exitReason: 'watchdog' }).exitReason).toBe('watchdog');
    expect(service({ reason: 'it stood down', exitReason: 'notInventedYet' }).exitReason).toBe('unknown');
  });
});

it.each([
  [{ reason: 'node-4 (member 4) is not connected to the leader' }, 'learnerNotReady'],
  [
    { reason: 'node-4 (member 4) has not caught up: it lacks 900 decided slots, at most 512 are allowed' },
    'learnerNotReady',
  ],
  [{ reason: 'node-1 (member 1) is the last voter' }, 'unknown'],
  [{ reason: 'it is not connected', refusal: 'unsafe' }, 'unsafe'],
])("a leader's refusal %j is %s", (said, refusal) => {
  const json = JSON.stringify({ id: 1, outcome: { kind: 'refused', ...said } });
  expect(parseMemberCall({ kind: 'memberCall', json })).toMatchObject({ outcome: { refusal } });
});

it('finds the verb of a stored step, and the address in the audit', () => {
  expect(['3. restart follower', '12. failover follower', 'Heal and check'].map(parseStepVerb)).toEqual([
    'restart',
    'failover',
    undefined,
  ]);
  expect(['Start', 'Restart node', 'Stop node'].map(parseStepVerb)).toEqual(['start', 'start', undefined]);
  expect(parseAddedHostAddress('ops@db1.example.org, port 22')).toBe('db1.example.org');
});

it('a running node is unsupervised if an earlier agent says so', () => {
  const service = { nodeId: 'n-aaaaaaaa', state: 'running', pid: 7, restarts: 0 };
  const reason = 'its supervisor is gone, so it would not be restarted automatically; "start" creates a new supervisor';
  expect(serviceStateSchema.parse({ ...service, reason }).isUnsupervised).toBe(true);
  expect(serviceStateSchema.parse({ ...service, reason: null }).isUnsupervised).toBeUndefined();
});
