import { describe, expect, it } from 'vitest';
import { nodeConfigSchema } from '../../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { desiredHostResources, type SeedFile, seedPath } from './desired.ts';
import { planHost } from './host-plan.ts';
import { desired, desiredInput, HostUnderTest, nodeId, placeOf } from './host-under-test.ts';

const seed: SeedFile = { slot: 12, sha256: 'c'.repeat(64), bytes: 1000, revisionBump: 0, isPlanted: false };

it("an installation keeps a restore's initial snapshot that an earlier release uploaded as root, if the node can read it", () => {
  const [host, resources, path] = [
    new HostUnderTest(),
    desired('system', { seed }),
    seedPath(placeOf('system'), nodeId),
  ];
  host.carryOut(planHost(resources, host));
  host.entry(path, 'file', { owner: 'root', group: 'root', mode: 0o644 });
  expect(planHost(resources, host)).toEqual([]);
  host.entry(path, 'file', { owner: 'root', group: 'root', mode: 0o600 });
  expect(planHost(resources, host)[0]).toMatchObject({
    change: 'update',
    resource: { path, access: { owner: 'synod' } },
  });
});

describe.each(['home', 'system'] as const)('a restored cluster in the %s installation mode', (name) => {
  const place = placeOf(name);
  const resourcesWith = (given: SeedFile | null) => desiredHostResources(desiredInput(place, { seed: given }));
  const seedIn = (given: SeedFile | null) =>
    resourcesWith(given).find((one) => one.kind === 'shipped' && one.source === 'seed');
  const configuredIn = (given: SeedFile | null) => {
    const config = resourcesWith(given).find((one) => 'path' in one && one.path.endsWith('/config.json'));
    return nodeConfigSchema.parse(JSON.parse((config?.kind === 'file' && config.content) || '')).seed;
  };

  it('a node is sent the initial snapshot only until it has run', () => {
    const { stateDir, birth } = place.node('n-aaaaaaaa');
    expect(seedIn(seed)).toMatchObject({ path: `${stateDir}/seed.snapshot`, until: birth, digest: seed.sha256 });
    expect(seedIn({ ...seed, isPlanted: true })).toBeUndefined();
    expect(seedIn(null)).toBeUndefined();
  });

  it("a node's configuration names its initial snapshot, also after the node has run", () => {
    for (const isPlanted of [false, true])
      expect(configuredIn({ ...seed, isPlanted })).toMatchObject({ slot: 12, sha256: seed.sha256 });
    expect(configuredIn(null)).toBeUndefined();
  });
});
