import { describe, expect, it } from 'vitest';
import type { OperationRun } from '../../../state/operations/operations.ts';
import { foundingMemberFields, type StoredCluster } from '../../../state/store/records.ts';
import { type ClusterStepContext, type Rollout } from '../../install/cluster/rollout.ts';
import { DATA_REPLACEMENT_SCOPE } from '../../runner/conflicts.ts';
import { callFailure } from '../../runner/fleet-under-test.ts';
import type { RestoreFacts } from './facts.ts';
import { makeRestoreSeed, restorePreviewOf, restoreChange } from './restore.ts';
import type { ResolvedRestoreSource } from './source.ts';

const backup = { format: 'etcd', slot: 1, revision: 7, auth: null, snapshotBytes: 512, snapshotSha256: '' } as const;
const members = [1, 2, 3].map((slot) => ({ nodeId: `n-${slot}`, name: `node-${slot}`, moving: null }));
const cluster = { clusterId: 'c-1', name: 'orders', lifecycle: 'provisioned', releaseVersion: '1' } as StoredCluster;
const order = { clusterId: 'c-1', source: { kind: 'backup', path: '/night.backup' }, revisionBump: 1e9 } as const;
const seed = { slot: 1, sha256: 'a', bytes: 512, revisionBump: 0, isPlanted: false };
const source: ResolvedRestoreSource = {
  command: (revisionBump) => ({ kind: 'restore', file: '/night.backup', sha256: 'a', revisionBump }),
  title: 'Restore',
  name: 'the backup',
  about: 'It is old.',
  ageMs: 1,
  backup,
  warnings: [],
  keys: () =>
    Promise.resolve({ keys: new Map(), isAuthEnabled: false, access: { isEnabled: false, users: [], roles: [] } }),
  makeSeed: () => Promise.resolve({ seed, revision: 7 }),
};
const facts: RestoreFacts = {
  cluster,
  generation: 1,
  members,
  hosts: [1, 2, 3].map((slot) => ({ hostId: `h-${slot}`, name: `db${slot}` })),
  away: [],
  stopped: [],
  isExpired: false,
  source,
  keys: { added: 3, changed: 2, removed: 1, unchanged: 40 },
  auth: { now: false, after: false },
  releaseVersion: '1',
  behind: null,
};
const preview = (change: Partial<RestoreFacts>) => restorePreviewOf(order, { ...facts, ...change });

it('the preview of a restore counts the keys that would change, or says that the number is unknown', () => {
  expect(preview({})).toMatchObject({ refusals: [], warnings: [] });
  expect(preview({}).facts[1]).toBe(
    '6 keys would change: 3 added back, 2 with a different value, 1 removed; 40 unchanged.',
  );
  expect(preview({ source: { ...source, backup: null } }).facts[1]).toMatch(/^6 keys would change/);
  expect(preview({ keys: null, whyUncounted: 'No node responds.' }).facts[1]).toBe(
    'The number of keys that would change is unknown. No node responds.',
  );
});

it('a restore proceeds if a minority of hosts is unreachable, but not a majority, which could serve old data', () => {
  expect(preview({ away: ['db3'] })).toMatchObject({ refusals: [], warnings: [expect.stringContaining('db3')] });
  expect(preview({ away: ['db2', 'db3'] }).refusals).toEqual([expect.stringContaining('db2 and db3 do not respond')]);
  expect(preview({ members: members.slice(1), away: ['db3'] }).refusals).toHaveLength(1);
});

it("a backup restore is refused while a node's data is half moved to another directory, because it would keep the wrong one as the old data", () => {
  const moving = { from: null, to: '/srv', isCopied: false };
  expect(preview({ members: [{ nodeId: 'n-1', name: 'node-1', moving }] }).remedies).toMatchObject([
    { kind: 'moveNode', folder: '/srv' },
  ]);
});

it('the preview of a restore warns that existing leases cannot be renewed and locks may get a second holder', () => {
  expect(preview({}).facts.join()).toMatch(/Existing leases cannot be renewed.*lock.*second holder/);
});

it('the preview of a restore warns if it also upgrades the nodes', () => {
  expect(preview({ releaseVersion: '2' }).warnings).toEqual(['The nodes are also upgraded, from 1 to 2.']);
});

it("a restore is refused if the nodes' certificates have expired, with the advice to rotate them", () => {
  expect(preview({ isExpired: true }).remedies).toMatchObject([{ kind: 'rotateCertificates' }]);
  expect(preview({ isExpired: true })).toMatchObject({
    refusals: { length: 1 },
    remedies: [{ kind: 'rotateCertificates' }],
  });
});

it.for([
  [false, true, /clients that do not match a user in that data are refused/],
  [null, true, /^Authentication is on in the restored data\./],
  [true, false, /has full access/],
  [true, true, /^$/],
  [true, null, /^$/],
] as const)('a restore warns as needed if authentication goes from %s to %s', ([now, after, warning]) => {
  expect(preview({ auth: { now, after } }).warnings.join()).toMatch(warning);
});

it('a backup restore is refused if another admin console has changed the cluster, or the cluster is partly destroyed', () => {
  expect(preview({ behind: 'Adopt it again.' }).refusals).toEqual(['Adopt it again.']);
  expect(preview({ cluster: { ...cluster, lifecycle: 'destroying' } }).remedies).toEqual([{ kind: 'restoreBackup' }]);
});

describe('restoring a backup into an existing cluster', () => {
  const planOf = (change: Partial<RestoreFacts>) => restoreChange.plan(order, { ...facts, ...change });
  const generation = { number: 2, startedAtUnixMs: 1, nextMemberSlot: 4 };
  const interrupted = {
    ...cluster,
    lifecycle: 'incomplete',
    generation,
    beginnings: [{ kind: 'restore', hasServed: true }],
    order: { command: source.command(1e9), generation },
  } as StoredCluster;

  it("needs the cluster's name as confirmation, locks a majority of the hosts, and supersedes any unfinished admin operation", () => {
    expect(planOf({})).toMatchObject({
      refusals: [],
      risks: [{ kind: 'deletion', subject: 'orders' }],
      lock: 'majority',
      unfinished: 'ends',
      touches: DATA_REPLACEMENT_SCOPE,
    });
  });

  it('uploads the snapshot before it stops the nodes, and names the step at which they start again', () => {
    const { runs } = preview({ away: ['db3'] });
    expect(runs.map((line) => line.split(' ', 2).join(' '))).toEqual(['Send the', 'Stop 2', 'Set the', 'Start 2']);
    expect(runs[1]).toContain(`until step ${runs.length}`);
  });

  it('is refused if the reachable hosts differ from the preview, or another restore happened while the backup was read', () => {
    const { consent } = preview({});
    const failures = [
      callFailure(planOf({}), consent),
      callFailure(planOf({ away: ['db3'] }), consent),
      callFailure(planOf({ cluster: { ...cluster, generation } })),
    ];
    expect(failures.map((failure) => failure?.kind)).toEqual([undefined, 'consentOutdated', 'consentOutdated']);
  });

  it("ties the operator's approval to one backup or earlier copy of the data, and to the current members", () => {
    const undo: ResolvedRestoreSource = {
      ...source,
      command: (revisionBump) => ({ kind: 'undoRestore', generation: 4, revisionBump }),
    };
    expect(preview({}).consent).toMatchObject({ data: { source: 'a' }, members: ['n-1', 'n-2', 'n-3'] });
    expect(preview({ source: undo }).consent).toMatchObject({ data: { source: '4' } });
  });

  it('checks before it stops the nodes that no quorum would keep the old data', async () => {
    const check = async (effect: string, stopped: number[]) => {
      const deps = {
        nodes: { status: () => ({ voters: [1, 2, 3], quorumSize: 2 }) },
        store: { listMembers: () => stopped.map((memberSlot) => ({ ...foundingMemberFields, memberSlot })) },
        keysOf: () => ({ dir: '/nonexistent', known: () => null }),
        hosts: { get: () => ({}) },
        seeds: { of: () => null },
      };
      const work = { deps, cluster, claim: {} } as unknown as ClusterStepContext;
      const [open, ...steps] = planOf({}).steps;
      await open?.run(work);
      for (const step of steps) if (step.effect === effect) step.checkConsent?.(work);
    };
    await expect(check('stopsVoter', [1])).rejects.toThrow('2 voters cannot be stopped');
    await expect(check('stopsVoter', [1, 2])).resolves.toBeUndefined();
    await expect(check('touchesData', [1])).resolves.toBeUndefined();
  });

  it('does not begin another cluster generation when it is run again after an interruption, and only finishes the first', () => {
    const titles = (change: Partial<RestoreFacts>) => planOf(change).steps.map(({ title }) => title);
    const again = { cluster: interrupted, generation: 2 };
    expect(titles({})).toContain('Store and record the next generation');
    expect(titles(again)).not.toContain('Store and record the next generation');
    expect(preview(again)).toMatchObject({
      title: 'Finish: Restore',
      runs: { length: 1 },
      consent: { data: { continues: true } },
    });
  });
});

it.for([
  { seen: 900, first: 0, highest: 900 },
  { seen: 900, first: 5000, highest: 5000 },
  { seen: 3, first: 0, highest: 7 },
])("a restored cluster's revisions start above the highest known one, $highest", async ({ seen, first, highest }) => {
  const step: OperationRun['step'] = (_, action) => action({ progress: () => undefined });
  const status = () => ({ members: [{ observation: { sample: { revision: seen } } }] });
  const deps = { store: { listMembers: () => [] }, nodes: { status } };
  const rollout = { deps, cluster: { ...cluster, beginnings: [{ revision: first }] }, run: { step }, accepted: [] };
  expect(await makeRestoreSeed(rollout as unknown as Rollout, source, { generation: 2, bump: 1e9 })).toEqual({
    revision: highest + 1e9,
    seed: { ...seed, revisionBump: highest + 1e9 - 7 },
  });
});
