/** Power cuts of one node or all, under load. Unsynced data is lost, torn or kept at random. */
import { setTimeout as pause } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Random } from '../../../../cluster-node/shared/basics/random.ts';
import type { AlarmKind } from '../../../../cluster-node/shared/contract/common/alarms.ts';
import { nodeExitCodes } from '../../../../cluster-node/shared/contract/common/exit-codes.ts';
import { measured } from '../../../fixtures/measured.ts';
import { LOSE_ALL, randomOutcome } from '../../../fixtures/power-cut/disk-model.ts';
import { createTestCluster, type TestCluster } from '../../../fixtures/test-cluster.ts';
import { Load } from '../../../fixtures/crash/load.ts';
import { crashSeed, eventually, faultRounds, longRunMs, PATIENCE_MS } from '../../../fixtures/crash/patience.ts';
import { PowerSwitch } from '../power-cut.ts';
import { expectNothingWrong } from '../../../fixtures/crash/verdict.ts';

vi.setConfig({ testTimeout: longRunMs * 2 + 300_000, hookTimeout: 90_000 });

/** A peer's log is shorter than it was, or holds other values. */
const ALARMS_OF_FORGETTING = new Set<AlarmKind>(['peerLog', 'peerLogDiffers', 'logDiffers', 'logsSplit']);

let cluster: TestCluster;
let switches: PowerSwitch[];

beforeEach(async () => {
  cluster = await createTestCluster(3);
  switches = cluster.nodes.map((node) => new PowerSwitch(node));
  await cluster.begin(PATIENCE_MS);
});
afterEach(() => cluster.close());

test('no acknowledged write is lost in repeated power cuts', async () => {
  const random = new Random(crashSeed);
  const load = new Load(cluster.clients(), { seed: crashSeed, clients: 8 });
  const total = { cuts: 0, changes: 0, sectorsLost: 0, sectorsKept: 0 };
  for (const _ of faultRounds(12)) {
    const leader = await cluster.leader(cluster.nodes, PATIENCE_MS);
    const answered = load.answered;
    await eventually('some answers', () => load.answered > answered + 20);
    await pause(random.between(0, 300));
    const one = random.pick([leader, random.pick(cluster.nodes)]);
    const victims = random.chance(0.4) ? switches : switches.filter(({ node }) => node === one);
    await Promise.all(victims.map((power) => (random.chance(0.7) ? power.killInSync() : power.node.kill())));
    for (const power of victims) {
      const outcome = randomOutcome(random);
      power.cut({
        keeps: (change) => {
          total.changes++;
          return outcome.keeps(change);
        },
        keepsSector: () => {
          const isKept = outcome.keepsSector();
          total[isKept ? 'sectorsKept' : 'sectorsLost']++;
          return isKept;
        },
      });
      total.cuts++;
      power.node.start();
    }
  }
  await cluster.leader(cluster.nodes, PATIENCE_MS);
  await load.stop();
  measured('power cuts', total.cuts, 'times');
  measured('changes that were not on disk', total.changes, 'changes');
  measured('sectors of them lost', total.sectorsLost, 'sectors');
  measured('sectors of them kept', total.sectorsKept, 'sectors');
  expect(total.sectorsLost).toBeGreaterThan(0);
  expect(total.sectorsKept).toBeGreaterThan(0);
  await expectNothingWrong(cluster, load);
});

test('a node whose disk loses synced writes in a power cut refuses to start, raises an alarm or serves a visibly older value', async () => {
  const client = cluster.client(cluster.node(1));
  for (let at = 1; at <= 40; at++) await client.put('key', `value ${at}`, 5000);
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const power of switches) {
    power.cut(LOSE_ALL, { forget: 12 });
    power.node.start();
  }
  const found = await eventually('a node to refuse its data or a peer, or the loss to show', async () => {
    const ended = cluster.nodes.find(({ hasEnded }) => hasEnded);
    if (ended !== undefined) return { sign: 'exit', code: await ended.exited() };
    const alarms = (await Promise.all(cluster.nodes.map((node) => node.sample()))).flatMap((one) => one.activeAlarms);
    if (alarms.some(({ kind }) => ALARMS_OF_FORGETTING.has(kind))) return { sign: 'alarm' };
    return { sign: 'read', value: await client.get('key', { timeoutMs: 500 }) };
  });
  client.close();
  measured(`a lying disk shows by: ${found.sign}`, 1, 'time');
  expect([
    { sign: 'exit', code: nodeExitCodes.dataRefused },
    { sign: 'alarm' },
    // All disks have forgotten at once, and no node had noted how long the others' logs were. Only the client can tell.
    ...Array.from({ length: 39 }, (_, at) => ({ sign: 'read', value: `value ${at + 1}` })),
  ]).toContainEqual(found);
});
