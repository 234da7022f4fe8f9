import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { CONSOLE_USER } from '../../../../../cluster-node/shared/contract/clients/console-user.ts';
import { VERIFY_KEY_PREFIX } from '../../../../../cluster-node/shared/contract/clients/key-selection.ts';
import type { SnapshotResponse } from '../../../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { Generation } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import {
  NODE_STOP_LOCK_TTL_MS,
  MAINTENANCE_CALL_TIMEOUT_MS,
} from '../../../../../cluster-node/shared/contract/services/maintenance.ts';
import { salvageSurveySchema } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { snapshotRevisionIn } from '../../../../../cluster-node/shared/contract/cluster/snapshot-preamble.ts';
import { VirtualTimeScheduler } from '../../../../../cluster-node/programs/simulator/scheduler.ts';
import { EtcdClient } from '../../../../../electron/engine/hosts/etcd/client.ts';
import type { EtcdEndpoint } from '../../../../../electron/engine/hosts/etcd/open-session.ts';
import { issueCertificate, userLeafRequest } from '../../../../../electron/engine/state/certificates/certificates.ts';
import { healthOf } from '../../../../../electron/engine/monitoring/status/cluster-health.ts';
import { nodeIdOf } from '../../../../../electron/engine/monitoring/status/observed-under-test.ts';
import { BEGIN_UNIX_MS } from '../../../../simulation/fleet/virtual/timers.ts';
import { VirtualTime } from '../../../../simulation/fleet/virtual/virtual-time.ts';
import { Clients } from '../../../../simulation/fleet/node/clients.ts';
import { LOG_FILE, withDamagedRecord } from '../../../../simulation/fleet/node/log-file.ts';
import { textAt } from '../../../../simulation/fleet/node/machine.ts';
import {
  CLUSTER,
  KEYS,
  memberOf,
  NodesUnderTest,
  placeOf,
} from '../../../../simulation/fleet/node/nodes-under-test.ts';
import { build, entries, survey } from '../../../../simulation/fleet/node/salvage.ts';

const SLOTS = [1, 2, 3];
const SETTLE_MS = 6000;
const CONSOLE = { isReachable: true, isAlive: () => true };
const CONSOLE_KEYS = await issueCertificate(KEYS.own.authority, userLeafRequest(CONSOLE_USER), BEGIN_UNIX_MS);

async function startThree(seed: number) {
  const fleet = new NodesUnderTest(new VirtualTime(new VirtualTimeScheduler(seed)));
  for (const slot of SLOTS) await fleet.install(slot);
  for (const slot of SLOTS) await fleet.call(slot, 'start', {});
  await fleet.wait(SETTLE_MS);
  const clients = new Clients(fleet.nodes, CLUSTER.name);
  const leader = fleet.status().leader?.memberSlot ?? 0;
  return { fleet, clients, leader, followers: SLOTS.filter((slot) => slot !== leader) as [number, number] };
}

type Started = Awaited<ReturnType<typeof startThree>>;

async function threeNodes(): Promise<Started> {
  const started = await startThree(1);
  onTestFinished(() => started.fleet.time.restore());
  return started;
}

/** Begins a generation on node 1 alone, with what its disk holds, while the others are in another zone. */
async function recoverOnFirst({ fleet }: Started, more: Partial<Generation>): Promise<void> {
  fleet.machine(2).zone = fleet.machine(3).zone = 1;
  await fleet.call(1, 'stop', {});
  const { files } = fleet.machine(1);
  const source = placeOf(1);
  const found = salvageSurveySchema.parse(survey(files, source));
  const folder = mkdtempSync(join(tmpdir(), 'synod-salvage-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [values, to] = [join(folder, 'entries'), join(folder, 'seed')];
  const slots = [...found.chosen, ...found.accepted];
  writeFileSync(values, entries(files, source, slots));
  const seed = await build({
    snapshot: null,
    entries: [{ path: values, slots }],
    empty: [],
    upTo: slots.at(-1)?.upTo ?? 0,
    to,
  });
  const generation = { number: 2, startedAtUnixMs: Date.now(), nextMemberSlot: 4, takenBackTo: seed.slot, ...more };
  files.remove(source.dataDir);
  files.write(`${source.stateDir}/seed.snapshot`, readFileSync(to));
  await fleet.install(1, {
    members: [memberOf(1)],
    generation,
    seed: { ...seed, revisionBump: 1000, isPlanted: false },
  });
  await fleet.call(1, 'start', {});
}

/** Makes the console's test write at node 1. */
async function commitRecovery({ fleet }: Started): Promise<void> {
  await fleet.wait(SETTLE_MS);
  const { authority } = KEYS.own;
  const tls = { ca: authority.certificate, cert: CONSOLE_KEYS.certificate, key: CONSOLE_KEYS.key };
  await fleet.time.finish(clientAt(fleet, 1, tls).put(`${VERIFY_KEY_PREFIX}test`, 'value'));
}

function clientAt({ nodes }: NodesUnderTest, slot: number, tls: EtcdEndpoint['tls']): EtcdClient {
  const { openChannel } = EtcdClient;
  onTestFinished(() => void (EtcdClient.openChannel = openChannel));
  EtcdClient.openChannel = (endpoint, timeouts) => nodes.etcdChannel(CONSOLE, endpoint, timeouts);
  return new EtcdClient({ endpoint: `https://10.0.0.${slot}:2379`, tls });
}

test('three simulated nodes are reported healthy, and each has every acknowledged write', async () => {
  const { fleet, clients } = await threeNodes();
  clients.addWriter({ everyMs: 500 });
  await fleet.wait(10_000);
  clients.stop();
  await fleet.wait(2000);
  expect(healthOf(fleet.status())).toMatchObject({ level: 'ok' });
  expect(fleet.status().working).toEqual(SLOTS);
  expect(clients.outages).toEqual([]);
  expect(clients.acknowledged.length).toBeGreaterThan(10);
  expect(SLOTS.flatMap((slot) => clients.missingAt(fleet.process(slot)))).toEqual([]);
});

test("scanning a stopped node's disk for disaster recovery reports a damaged log record and the values after it, until peers repair it", async () => {
  const { fleet, clients } = await threeNodes();
  clients.addWriter({ everyMs: 500 });
  await fleet.wait(5000);
  clients.stop();
  await fleet.call(1, 'stop', {});
  const [{ files }, source] = [fleet.machine(1), placeOf(1)];
  const { chosenUpTo } = survey(files, source);
  const path = `${source.dataDir}/${LOG_FILE}`;
  files.write(path, withDamagedRecord(textAt(files, path) ?? '', 3));
  expect(salvageSurveySchema.parse(survey(files, source))).toMatchObject({
    chosenUpTo,
    chosen: [
      { from: 1, upTo: 2 },
      { from: 4, upTo: chosenUpTo },
    ],
    damaged: [{ from: 3, upTo: 3 }],
    isWhole: false,
    troubles: ['its log has lost a value'],
  });
  await fleet.call(1, 'start', {});
  await fleet.wait(SETTLE_MS);
  expect(clients.missingAt(fleet.process(1))).toEqual([]);
  expect(survey(files, source)).toMatchObject({ damaged: [], isWhole: true, troubles: [] });
});

test('simulated nodes produce the same history for the same seed, and a different one for another', async () => {
  const historyOf = async (seed: number) => {
    const { fleet, clients, leader } = await startThree(seed);
    try {
      clients.addWriter({ everyMs: 500 });
      clients.addLocker({ everyMs: 1000, leaseSeconds: 5 });
      await fleet.call(leader, 'kill', {});
      await fleet.wait(10_000);
      return JSON.stringify([clients.acknowledged, clients.lockHolds, fleet.time.scheduler.events]);
    } finally {
      fleet.time.restore();
    }
  };
  const first = await historyOf(7);
  expect(await historyOf(7)).toBe(first);
  expect(await historyOf(8)).not.toBe(first);
});

test('a simulated leader hands over leadership on request and when it is stopped, and stopping a second of three nodes halts writes', async () => {
  const { fleet, clients, leader, followers } = await threeNodes();
  const [target, third] = followers;
  expect(await fleet.call(leader, 'transferLeadership', { target, timeoutMs: 3000 })).toMatchObject({
    outcome: 'transferred',
  });
  await fleet.call(target, 'stop', {});
  expect([leader, third]).toContain(fleet.process(third).glance().believedLeader);
  clients.addWriter({ everyMs: 500 });
  await fleet.wait(3000);
  expect(clients.outages).toEqual([]);
  await fleet.call(third, 'stop', {});
  await fleet.wait(SETTLE_MS);
  expect(clients.outages).toMatchObject([{ toMs: null }]);
});

test('simulated nodes grant the lock that permits a stop for maintenance to only one node at a time', async () => {
  const { fleet } = await threeNodes();
  const wish = {
    timeoutMs: MAINTENANCE_CALL_TIMEOUT_MS,
    forMs: NODE_STOP_LOCK_TTL_MS,
    allowsDegraded: true,
    isStop: true,
  } as const;
  expect(await fleet.call(1, 'takeTurn', { ...wish, forNodeId: nodeIdOf(1) })).toMatchObject({ kind: 'done' });
  expect(await fleet.call(2, 'takeTurn', { ...wish, forNodeId: nodeIdOf(2) })).toMatchObject({ kind: 'held' });
});

test('a power loss on all simulated nodes loses no acknowledged write and gives no lock two holders', async () => {
  const { fleet, clients } = await threeNodes();
  clients.addWriter({ everyMs: 20 });
  for (let count = 0; count < 2; count++) clients.addLocker({ everyMs: 500, leaseSeconds: 5 });
  await fleet.wait(3000);
  for (const slot of SLOTS) fleet.nodes.on(fleet.machine(slot)).powerOff();
  await fleet.wait(1000);
  for (const slot of SLOTS) fleet.nodes.on(fleet.machine(slot)).boot();
  await fleet.wait(20_000);
  clients.stop();
  await fleet.wait(2000);
  expect(clients.outages).toMatchObject([{ toMs: expect.any(Number) }]);
  expect(clients.missingAt(fleet.process(1))).toEqual([]);
  expect(clients.lockHolds.length).toBeGreaterThan(1);
  expect(clients.doubleHold()).toBeNull();
});

test('a node that lost its data refuses to start, and its peers reject it if the marker of its first start is deleted too', async () => {
  const { fleet } = await threeNodes();
  await fleet.call(1, 'stop', {});
  fleet.machine(1).files.remove(placeOf(1).dataDir);
  await expect(fleet.call(1, 'start', {})).rejects.toMatchObject({ exitReason: 'dataRefused' });
  fleet.machine(1).files.remove(placeOf(1).birth);
  await fleet.call(1, 'start', {});
  await fleet.wait(SETTLE_MS);
  expect(fleet.process(2).glance().activeAlarms).toMatchObject([{ kind: 'peerDisk', memberSlot: 1 }]);
  expect(fleet.status().working).toEqual([2, 3]);
});

test('a simulated node with a certificate from another CA reaches no peer', async () => {
  const { fleet } = await threeNodes();
  await fleet.install(1, {}, KEYS.other);
  await fleet.call(1, 'restart', {});
  await fleet.wait(SETTLE_MS);
  expect(fleet.status().working).toEqual([2, 3]);
});

test('simulated nodes serve writes, reads and a backup, and reject a certificate from another CA', async () => {
  const { fleet } = await threeNodes();
  const { time } = fleet;
  const clientOf = (slot: number, { certificate: cert, key } = KEYS.own.operator) =>
    clientAt(fleet, slot, { ca: KEYS.own.authority.certificate, cert, key });
  const [first, second] = [clientOf(1), clientOf(2)];
  await time.finish(first.put('greeting', 'hello'));
  expect(Buffer.from((await time.finish(second.get('greeting')))?.value ?? []).toString()).toBe('hello');
  const backup = await time.finish(buffer(Readable.from(second.snapshot()).map(({ blob }: SnapshotResponse) => blob)));
  expect(snapshotRevisionIn(backup)).toBe(2);
  const stranger = clientOf(1, KEYS.other.operator);
  await expect(time.finish(stranger.get('greeting'))).rejects.toMatchObject({ kind: 'notSent' });
});

test('after a disaster recovery, a node has the rescued writes, replicates them to a new member, and makes the former members stop', async () => {
  const started = await threeNodes();
  const { fleet, clients } = started;
  clients.addWriter({ everyMs: 500 });
  await fleet.wait(3000);
  await recoverOnFirst(started, {});
  await commitRecovery(started);
  await fleet.wait(SETTLE_MS);
  expect(clients.acknowledged.at(-1)).toMatchObject({ generation: 2 });
  const { generation } = fleet.process(1).node.config;
  await fleet.install(4, { members: [memberOf(1)], joined: { contacts: [memberOf(1)] }, generation });
  await fleet.call(4, 'start', {});
  const change = { kind: 'addLearner', member: memberOf(4) } as const;
  expect(await fleet.call(1, 'reconfigure', { change, timeoutMs: 5000 })).toMatchObject({ outcome: 'changed' });
  clients.stop();
  fleet.machine(2).zone = 0;
  await fleet.wait(SETTLE_MS);
  expect(clients.missingAt(fleet.process(4))).toEqual([]);
  await expect(fleet.call(2, 'start', {})).rejects.toMatchObject({ exitReason: 'superseded' });
});

test('a cluster rebuilt by a disaster recovery that has not yet served accepts no writes once the lost majority returns', async () => {
  const started = await threeNodes();
  const { fleet, clients } = started;
  await recoverOnFirst(started, { formerQuorum: 2 });
  fleet.machine(2).zone = fleet.machine(3).zone = 0;
  await fleet.wait(SETTLE_MS);
  for (const _ of SLOTS) clients.addWriter({ everyMs: 500 });
  await fleet.wait(SETTLE_MS);
  expect(new Set(clients.acknowledged.map(({ generation }) => generation))).toEqual(new Set([1]));
});

test('simulated clients detect a lost write and a second lock holder when the old and the recovered cluster both serve', async () => {
  const started = await threeNodes();
  const { fleet, clients } = started;
  await recoverOnFirst(started, {});
  await commitRecovery(started);
  for (const zone of [0, 1]) {
    const location = { isReachable: true, zone };
    clients.addWriter({ everyMs: 500, location });
    clients.addLocker({ everyMs: 500, leaseSeconds: 5, location });
  }
  await fleet.wait(2 * SETTLE_MS);
  expect(clients.missingAt(fleet.process(1))).not.toEqual([]);
  expect(clients.doubleHold()).not.toBeNull();
});
