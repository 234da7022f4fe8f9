/** A restore as a new cluster: which cluster it continues, and whose snapshot it stores. */
import pLimit from 'p-limit';
import { expect, it, vi } from 'vitest';
import type { BackupContent, RestoreRequest } from '../../../contract/changes/backup.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { ScriptedCluster } from '../actions/cluster-under-test.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { SeedFile } from '../install/plan/desired.ts';
import { fleetContext, storedExample } from '../runner/fleet-under-test.ts';
import { restoreAsNewCalls } from './apply-calls.ts';

vi.mock('../../backups/backup-file.ts', () => ({
  readBackup: async () => manifest,
  readBackupManifest: async () => null,
}));
vi.mock('../install/cluster/planning.ts', () => ({
  planNewCluster: ({ store }: ProvisioningDeps) => ({
    hash: 'h',
    refusals: store.listClusters().map(() => 'It exists.'),
  }),
  findStoredPlan: () => ({ draft: {} }),
  clusterOfDraft: () => ({ cluster: storedExample, members: [] }),
  withThisBuildVersions: (_: unknown, cluster: StoredCluster) => cluster,
}));

const manifest = { snapshotSha256: 'a' } as BackupContent;
const request = { name: 'orders', hostIds: ['h2', 'h1'], revisionBump: 9, path: 'first' } as RestoreRequest;
const seed: SeedFile = { slot: 1, sha256: 'a', bytes: 1, revisionBump: 9, isPlanted: false };

function setUp(stored: SeedFile | null = null) {
  const context = fleetContext();
  const seeds = {
    of: () => stored,
    take: vi.fn(async () => ({ seed })),
    put: vi.fn(),
    newClusters: pLimit(1),
  };
  const begin = vi.fn((operation: object) => operation);
  const deps = {
    ...context,
    seeds,
    store: Object.assign(context.store, { listMembers: () => [{ hostId: 'h1' }, { hostId: 'h2' }] }),
    operations: Object.assign(context.operations, { begin }),
    hosts: { get: (hostId: string) => ({ hostId, name: hostId }) },
    nodes: new ScriptedCluster({ voters: 3 }),
    keysOf: () => ({ issuers: { begin() {} } }),
  } as unknown as ProvisioningDeps;
  return { deps, seeds, begin };
}

it('repeating an unfinished restore of a backup into a new cluster continues with the cluster that the first attempt created', async () => {
  const { deps, seeds, begin } = setUp(seed);
  deps.store.putCluster({ ...storedExample, lifecycle: 'incomplete' });
  await restoreAsNewCalls.begin(deps, { order: request });
  expect(begin).toHaveBeenCalledWith(expect.objectContaining({ title: 'Restore orders' }), expect.anything());
  expect(seeds.take).not.toHaveBeenCalled();
});

it.for<{ cluster?: Partial<StoredCluster>; stored?: Partial<SeedFile> | null; given?: Partial<RestoreRequest> }>([
  { cluster: { lifecycle: 'destroying' } },
  { stored: null },
  { stored: { isPlanted: true } },
  { stored: { sha256: 'b' } },
  { given: { revisionBump: 10 } },
  { given: { name: 'other' } },
  { given: { hostIds: ['h1', 'h3'] } },
])(
  'restoring a backup into a new cluster refuses to continue with an existing cluster that differs by %j',
  async ({ cluster, stored = {}, given }) => {
    const { deps } = setUp(stored && { ...seed, ...stored });
    deps.store.putCluster({ ...storedExample, lifecycle: 'incomplete', ...cluster });
    await expect(restoreAsNewCalls.begin(deps, { order: { ...request, ...given } })).rejects.toThrow('It exists.');
  },
);

it("a second concurrent restore into the same new cluster is refused before it overwrites the first restore's snapshot", async () => {
  const { deps, seeds } = setUp();
  const ends = await Promise.allSettled(
    ['first', 'second', 'third'].map((path) => restoreAsNewCalls.begin(deps, { order: { ...request, path } })),
  );
  expect(ends.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'rejected']);
  expect(seeds.take.mock.calls).toEqual([
    [storedExample.clusterId, { path: 'first', revisionBump: 9 }, { generation: 1 }],
  ]);
  expect(seeds.put.mock.calls).toEqual([[storedExample.clusterId, seed]]);
});
