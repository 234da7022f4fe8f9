/** What the port tells the API and the peers about its node. */
import { mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { decodeConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { Client, prefix } from '../../kv/watches-under-test.ts';
import { buildFromSnapshotFile } from '../../storage/snapshot-file.ts';
import { LoneNode, put } from './port-under-test.ts';

test('a snapshot holds the state at its slot, whatever is written while it is read', async () => {
  const node = await LoneNode.start();
  await node.write(put('a', 'first'));
  const { appliedUpTo: slot, checksum } = node.machine;
  const source = node.port.snapshot();
  await node.write(put('a', 'later'));
  const folder = await mkdtemp(join(tmpdir(), 'synod-port-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = await open(join(folder, 'snapshot'), 'w');
  for (const chunk of source.bytes) await file.write(chunk);
  await file.close();
  const restore = (stream: AsyncIterable<Uint8Array>) => KeyValueMachine.restore(stream);
  const { info, built } = await buildFromSnapshotFile(join(folder, 'snapshot'), restore, {});
  expect([source, info, built]).toMatchObject([{ slot, revision: 2 }, { slot, clusterId: 'c-aaaaaaaa' }, { checksum }]);
  expect(decodeConfiguration(info.configuration).members).toHaveLength(1);
});

test('a watcher hears of past changes, and of new ones as they are applied', async () => {
  const node = await LoneNode.start();
  await node.write(put('a/past'));
  const watcher = new Client(prefix('a'));
  node.port.watches.add(watcher, 1);
  await expect.poll(() => watcher.timesCaughtUp).toBe(1);
  await node.write(put('a/new'));
  expect(watcher.heard).toEqual(['a/past', 'a/new']);
});

test('the client API sees which software release each member runs and whether it is connected', async () => {
  const links = { releaseOf: () => 10, isConnected: (member: number) => member === 2, expectAt: vi.fn() };
  const { port, loop } = await LoneNode.start({ links });
  expect([port.releaseOf(2), port.isConnected(2), port.isConnected(3)]).toEqual([10, true, false]);
  expect(port).toMatchObject({ nextMemberSlot: 2, leaderBallot: loop.status().promised });
});

test('a node sends its peers the time since each lease was last renewed', async () => {
  const links = { releaseOf: () => null, isConnected: () => true, expectAt: vi.fn(), sendCall: vi.fn() };
  const node = await LoneNode.start({ links, membership: { slots: [1, 2], members: [] } });
  await node.write({ kind: 'leaseGrant', request: { ID: 1n, TTL: 10n } });
  for (let nowMs = 0; nowMs <= 1500; nowMs += 250) node.port.tick(nowMs);
  const ages = links.sendCall.mock.calls.filter(([, call]) => 'leaseAges' in call);
  expect(ages).toEqual([0, 1000].map((ageMs) => [2, { leaseAges: [[node.machine.appliedUpTo, ageMs]] }]));
});

test('a node counts as caught up only after a read that a leader has confirmed', async () => {
  const node = await LoneNode.start();
  const ownRead = vi.spyOn(node.pending, 'ownRead');
  node.port.tick(0);
  expect(node.port.takeFigures().caughtUpAtUnixMs).toBeNull();
  await ownRead.mock.results[0]?.value;
  await new Promise(setImmediate);
  expect(node.port.takeFigures().caughtUpAtUnixMs).not.toBeNull();
});
