/**
 * `npm run bench -- killed [--kills 20] [--seed N]`: the engine is killed at a seeded moment of applying, of upgrading and of
 * destroying a cluster on three hosts with systemd. The same command again must end in what was wanted, and at last the hosts
 * must be as they were. Needs root; 20 rounds take a quarter of an hour. test/hosts/system-place.test.ts plays a few kills in every run.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Random } from '../../../cluster-node/basics/random.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { setup } from '../../build-once.ts';
import { type Client, makeStateDir, startEngine, succeeded } from '../../engine/engine-under-test.ts';
import { killAfter } from '../../engine/kill-engine.ts';
import { addLabHost, buildLightResources, captureOf } from '../../hosts/lab-fleet.ts';
import { startLab } from '../../lab/lab.ts';

/** About how long each takes where nobody kills it. */
const WITHIN_MS = { apply: 9000, upgrade: 12_000, destroy: 5000 };

export async function benchKilled(args: readonly string[]): Promise<void> {
  const options = { kills: { type: 'string', default: '20' }, seed: { type: 'string', default: '20261126' } } as const;
  const { values } = parseArgs({ args: [...args], options });
  const random = new Random(Number(values.seed));
  await setup();
  await using lab = await startLab({ hosts: 3 });
  const stateDir = makeStateDir();
  const first = await buildLightResources(join(stateDir, 'dist'));
  const second = anotherVersion(first, join(stateDir, 'dist/another.cjs'));
  const inEngine = async <T>(resources: EngineResources, work: (client: Client) => Promise<T>): Promise<T> => {
    const { client, engine } = await startEngine(stateDir, resources);
    return work(client).finally(() => engine.close());
  };
  const kill = (resources: EngineResources, work: 'apply' | 'destroy', withinMs: number) =>
    killAfter({ stateDir, resources, work: [work, 'orders'] }, random.integer(0, withinMs));

  await inEngine(first, async (client) => {
    for (const [at, host] of lab.hosts.entries()) await addLabHost(client, host, { name: `db${at + 1}`, user: 'root' });
  });
  const before = await Promise.all(lab.hosts.map(captureOf));
  for (let round = 1; round <= Number(values.kills); round++) {
    assert.deepEqual((await inEngine(first, plan)).refusals, []);
    await kill(first, 'apply', WITHIN_MS.apply);
    await inEngine(first, applyAgain);
    await kill(second, 'apply', WITHIN_MS.upgrade);
    await inEngine(second, applyAgain);
    await kill(second, 'destroy', WITHIN_MS.destroy);
    await inEngine(second, destroyAgain);
    assert.deepEqual(await Promise.all(lab.hosts.map(captureOf)), before);
    process.stdout.write(`round ${round} of seed ${values.seed}: the hosts are as they were\n`);
  }
  rmSync(stateDir, { recursive: true });
}

function anotherVersion(resources: EngineResources, nodeBundlePath: string): EngineResources {
  const content = `// another version\n${readFileSync(resources.nodeBundlePath, 'utf8')}`;
  const nodeBundleVersion = `0.0.1-${createHash('sha256').update(content).digest('hex').slice(0, 12)}`;
  writeFileSync(nodeBundlePath, content);
  return { ...resources, nodeBundlePath, nodeBundleVersion };
}

async function plan(client: Client) {
  const { hosts, clusters } = await client.fleet.get();
  if (clusters[0]) return client.clusters.plan({ clusterId: clusters[0].clusterId });
  const hostIds = hosts.map((host) => host.hostId);
  const dataFolders = Object.fromEntries(hostIds.map((hostId) => [hostId, '/srv/data']));
  const ports = { peerPort: null, clientPort: null };
  return client.clusters.plan({ name: 'orders', hostIds, ...ports, place: 'system', dataFolders });
}

async function applyAgain(client: Client): Promise<void> {
  await succeeded(client, (await client.clusters.apply({ name: 'orders', plan: null, why: null })).operationId);
  const { changes, refusals } = await plan(client);
  assert.deepEqual({ changes, refusals }, { changes: 0, refusals: [] });
}

async function destroyAgain(client: Client): Promise<void> {
  const [cluster] = (await client.fleet.get()).clusters;
  if (!cluster) return;
  const { clusterId, lifecycle } = cluster;
  const destroy = { kind: 'clusterDestroy', clusterId, confirmName: 'orders' } as const;
  const begun = lifecycle === 'destroying' ? client.clusters.resume({ clusterId }) : client.actions.run(destroy);
  const { outcome } = await succeeded(client, (await begun).operationId);
  assert.doesNotMatch(outcome ?? '', /differs/);
}
