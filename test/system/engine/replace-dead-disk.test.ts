/**
 * A node's data cannot be deleted from its disk. The node is replaced on the same host, and the data is deleted later.
 */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import type { MembershipChange } from '../../../electron/contract/changes/members.ts';
import { accepting, destroyCluster, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import {
  buildResources,
  changeMembers,
  ended,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { type Console, Consoles } from '../../fixtures/engine/two-consoles.ts';

const ports = { peerPort: 17_980, clientPort: 17_979 };
const isRoot = process.platform === 'linux' && process.getuid?.() === 0;

describe.skipIf(!isRoot)('a node on a dead disk (needs root: mount)', { timeout: 120_000 }, () => {
  const consoles = new Consoles();
  let console: Console;
  let clusterId = '';
  let disk = '';
  const mount = (...words: string[]) => spawnSync('mount', [...words, disk]).status;

  beforeAll(async () => {
    const resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
    await consoles.up(resources, 3);
    disk = join(consoles.dist, 'disk');
    mkdirSync(disk);
    expect(mount('-t', 'tmpfs', '-o', 'size=256m', 'tmpfs')).toBe(0);
    console = await consoles.start(resources, ['d-1', 'd-2', 'd-3']);
    const hostIds = console.hosts.map(({ hostId }) => hostId);
    const dataFolders = { [hostIds[2] ?? '']: disk };
    const created = await runChange(console.client, {
      kind: 'clusterCreate',
      name: 'orders',
      hostIds,
      dataFolders,
      ...ports,
    });
    await succeeded(console.client, created.operationId);
    clusterId = created.clusterId;
  }, 120_000);
  afterAll(async () => {
    spawnSync('umount', ['-l', disk]);
    await consoles.down();
  });

  it('is replaced on its host, and its data is deleted once the disk is writable again', async () => {
    const { client, hosts } = console;
    const hostId = hosts[2]?.hostId ?? '';
    const clusterNow = async () => (await client.fleet.get()).clusters[0];
    const nodeId = (await clusterNow())?.nodes.find((node) => node.hostId === hostId)?.nodeId ?? '';
    const begin = async (change: MembershipChange) => (await changeMembers(client, change)).operationId;
    const done = async (change: MembershipChange) => succeeded(client, await begin(change));
    const replace = { kind: 'replace', clusterId, nodeId, hostId, peerPort: null, clientPort: null } as const;
    const refused = async (dataFolder: string | null) => {
      const { failure } = await ended(client, await begin({ ...replace, dataFolder }));
      expect(await clusterNow()).toMatchObject({ leaving: [], unfinished: [], quorum: { voters: 3 } });
      return failure;
    };
    const kept = await previewChange(client, {
      kind: 'membersChange',
      change: { ...replace, dataFolder: null, keepsDisk: true },
    });
    expect(kept.warnings).toContain(`The new node will store its data in ${disk}, which node-3 also used.`);
    expect((await refused(`${disk}-mistyped`))?.message).toMatch(
      /data directory .* does not exist.* Nothing was changed/,
    );
    await ended(
      client,
      (await runChange(client, { kind: 'nodeStop', clusterId, nodeId }, accepting(INTERRUPTION))).operationId,
    );
    expect(mount('-o', 'remount,ro')).toBe(0);
    const stranger = createServer().listen(ports.peerPort, hosts[2]?.address);
    await once(stranger, 'listening');
    const inUse = await refused(null).finally(() => stranger.close());
    expect(inUse).toMatchObject({
      kind: 'portInUse',
      nextStep: expect.stringContaining('specify other ports for the new node'),
    });
    // The folder takes writes and passes the check, but the node's folder in it cannot be made.
    const blocked = join(consoles.dist, 'blocked');
    const inner = join(blocked, 'synod');
    mkdirSync(inner, { recursive: true });
    expect(spawnSync('mount', ['-t', 'tmpfs', '-o', 'ro', 'tmpfs', inner]).status).toBe(0);
    const failing = begin({ ...replace, dataFolder: blocked }).then((operationId) => ended(client, operationId));
    const { failure } = await failing.finally(() => spawnSync('umount', ['-l', inner]));
    expect(failure?.message).toMatch(/node-3 was removed from orders.* one voter fewer/);
    expect(failure?.message).not.toMatch(/nothing was changed/i);
    const replaced = await done({ ...replace, dataFolder: null });
    expect(replaced.outcome).toMatch(
      /has replaced node-3 as a voter.* 3 of them working.* d-3 was not cleaned up.*Read-only/s,
    );
    expect((await clusterNow())?.leaving).toMatchObject([{ nodeId }]);
    expect(mount('-o', 'remount,rw')).toBe(0);
    await done({ kind: 'remove', clusterId, nodeId });
    expect(readdirSync(disk)).toEqual([]);
    expect(await clusterNow()).toMatchObject({ leaving: [], unfinished: [], quorum: { voters: 3, working: 3 } });
    await succeeded(client, (await destroyCluster(client, { clusterId, name: 'orders' })).operationId);
    expect(consoles.namesAt('.').flat()).toEqual([]);
  });
});
