import { expect, test } from 'vitest';
import type { KvOperation } from '../../kv/command.ts';
import { batch, bytes, op } from '../../kv/machine-under-test.ts';
import { DeleteRangeRequest } from '../../shared/contract/etcd/rpc.ts';
import { HealthChecks } from '../api/services/health/health-checks.ts';
import { AlarmRegistry } from '../events/alarms.ts';
import { LoneNode, put, TIMEOUT_MS } from './port-under-test.ts';
import { RecoveryGate } from './recovery-gate.ts';

const TEST_KEY = 'synod/verify/1';
const restored = { number: 2, startedAtUnixMs: 1, nextMemberSlot: 4 };
const recovered = { ...restored, formerQuorum: 2 };
const asConsole = (node: LoneNode, operation: KvOperation) =>
  node.port.propose(operation, TIMEOUT_MS, { isPatient: false, isConsole: true });
const start = (generation: object) =>
  LoneNode.start({ config: { clusterId: 'c-aaaaaaaa', electionTimeoutMs: 500, generation } });

test.for<[string, KvOperation]>([
  ['put', put(TEST_KEY)],
  ['deletion', { kind: 'deleteRange', request: DeleteRangeRequest.create({ key: bytes(TEST_KEY) }) }],
])("after a disaster recovery, a node refuses all writes until the console's test %s", async ([, testWrite]) => {
  const node = await start(recovered);
  const changes: KvOperation[] = [
    put('a'),
    testWrite,
    batch([op.put(TEST_KEY)]),
    { kind: 'leaseGrant', request: { ID: 1n, TTL: 10n } },
    { kind: 'leaseRenew', request: [1n] },
  ];
  for (const change of changes)
    await expect(node.write(change)).rejects.toMatchObject({ reason: 'awaitsConsole', mayHaveHappened: false });
  expect(await node.port.changeMembers({ kind: 'remove', memberSlot: 2 }, TIMEOUT_MS)).toEqual({ kind: 'notLeader' });
  await node.port.readBarrier(TIMEOUT_MS);
  expect(node.machine.appliedUpTo).toBe(0);

  await expect(asConsole(node, put('a'))).rejects.toMatchObject({ reason: 'awaitsConsole' });
  await asConsole(node, testWrite);
  await node.write(put('a', 'served'));
  expect(node.valueOf('a')).toBe('served');
});

test('after a disaster recovery, a node is alive, but neither ready nor healthy, until the management console has made its test write', async () => {
  const node = await start(recovered);
  const checks = new HealthChecks(Object.assign(node.port, { troubles: () => [] }));
  const query = new URLSearchParams();
  const probe = async () => [
    (await checks.run('/livez', query)).isOk,
    (await checks.run('/readyz', query)).isOk,
    await checks.unhealthyReason(query),
  ];
  expect(await probe()).toEqual([true, false, 'UNFINISHED RECOVERY']);
  await asConsole(node, put(TEST_KEY));
  expect(await probe()).toEqual([true, true, '']);
});

test('a node restored from a backup refuses writes until the management console has made its test write', async () => {
  const node = await start(restored);
  await expect(node.write(put('a'))).rejects.toMatchObject({ reason: 'awaitsConsole' });
  await asConsole(node, put(TEST_KEY));
  await node.write(put('a', 'served'));
  expect(node.valueOf('a')).toBe('served');
});

test.for([
  ['waits for the console', {}, ['recoveryUnfinished']],
  ['has no leader', { believedLeader: 0 }, []],
  ['lags behind the first write', { leaderUpTo: 1 }, []],
  ['has heard the former majority', { isOvertaken: true }, ['formerQuorum']],
] as const)('after a disaster recovery, a node that %s raises only the matching alarm', ([, given, kinds]) => {
  const { believedLeader, leaderUpTo, isOvertaken } = {
    believedLeader: 2,
    leaderUpTo: 0,
    isOvertaken: false,
    ...given,
  };
  const peers = [{ member: 2, heardMsAgo: 0, roundTripMs: 1, decidedUpTo: leaderUpTo, isDiskFull: false }];
  const status = { believedLeader, decidedUpTo: 0, peers };
  const [alarms, links] = [new AlarmRegistry({ record: () => undefined }), { isOvertaken }];
  const gate = new RecoveryGate({ config: { generation: recovered }, loop: { status: () => status }, links, alarms });
  const kindsAt = (nowMs: number) => {
    gate.checkAlarms(nowMs);
    return alarms.list().map(({ kind }) => kind);
  };
  expect([kindsAt(1000), kindsAt(5999)].flat()).not.toContain('recoveryUnfinished');
  expect(kindsAt(6000)).toEqual(kinds);
  [status.decidedUpTo, links.isOvertaken] = [1, false];
  expect(kindsAt(6500)).toEqual([]);
});
