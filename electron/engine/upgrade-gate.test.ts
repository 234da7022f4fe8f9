import { isContractProcedure } from '@orpc/contract';
import { call, os } from '@orpc/server';
import { expect, it } from 'vitest';
import * as z from 'zod';
import { contract } from '../contract/contract.ts';
import type { DeclaredCall } from '../contract/model/call.ts';
import type { FailureError } from './state/failures/failure.ts';
import type { StoredCluster, StoredMember, UnfinishedChange } from './state/store/records.ts';
import { withUpgradeGate } from './upgrade-gate.ts';

const clusterId = 'c-00000001';
const member = { clusterId } as StoredMember;

function callsIn(group: object, path: string[] = []): { name: string; schema: z.ZodType | undefined }[] {
  if (isContractProcedure(group))
    return [{ name: path.join('.'), schema: group['~orpc'].inputSchema as z.ZodType | undefined }];
  return Object.entries(group).flatMap(([name, one]) => callsIn(one as object, [...path, name]));
}

/** An input for each place at which the schema names a cluster or a node. */
function inputsOf(schema: z.core.JSONSchema._JSONSchema): object[] {
  if (typeof schema === 'boolean') return [];
  const { properties = {}, anyOf = [], oneOf = [], allOf = [] } = schema;
  return [
    ...[...anyOf, ...oneOf, ...allOf].flatMap(inputsOf),
    ...Object.entries(properties)
      .filter(([name]) => !['consent', 'consents'].includes(name))
      .flatMap(([name, one]): object[] =>
        ['clusterId', 'nodeId'].includes(name)
          ? [{ [name]: clusterId }]
          : inputsOf(one).map((inner) => ({ [name]: inner })),
      ),
  ];
}

interface Stored {
  readonly cluster?: Partial<StoredCluster>;
  readonly unfinished?: Partial<UnfinishedChange>[];
  /** The release in the record on the hosts. */
  readonly recorded?: string;
}

/** null: the call is answered. */
function refusalOf(name: string, input: object, { cluster: changed, unfinished = [], recorded }: Stored = {}) {
  const cluster = { clusterId, name: 'orders', releaseVersion: '0.7.0-abc', ...changed } as StoredCluster;
  const store = {
    getCluster: (id: string) => (id === clusterId ? cluster : null),
    getMember: (id: string) => (id === '' ? null : member),
    listMembersOnHost: () => [member],
    listUnfinishedChanges: () => unfinished as UnfinishedChange[],
  };
  const follow = async () => Boolean((cluster.releaseVersion = recorded ?? cluster.releaseVersion));
  const declared = name.split('.').reduce((group, part) => Reflect.get(group, part) as object, contract as object);
  const answer = os
    .$meta((declared as DeclaredCall)['~orpc'].meta)
    .use(withUpgradeGate(store, { follow }))
    .handler(() => null);
  return call(answer, input, { path: name.split('.') }).catch((error: FailureError) => error.failure);
}

const all = callsIn(contract);

it('the management API refuses calls for a cluster on too old a release, except those that export it or read locally stored history', async () => {
  const answered = new Set<string>();
  for (const { name, schema } of all)
    for (const input of schema ? inputsOf(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })) : [])
      if ((await refusalOf(name, input))?.kind !== 'upgradeNeeded') answered.add(name);
  const ownHistory = /^(events|history|incidents|causes)\./;
  expect([...answered].filter((name) => !ownHistory.test(name)).toSorted()).toEqual([
    'backups.list',
    'changes.offers',
    'clusters.exportKeys',
    'clusters.noteKeysSaved',
    'clusters.shared',
    'drills.reports',
    'probes.settle',
    'restores.lastRehearsals',
  ]);
});

it.for([
  [{ clusterId, kind: 'clusterDestroy' }, undefined],
  [{ cluster: clusterId, kind: 'clusterApply' }, undefined],
  [{ clusterId, kind: 'nodeStop' }, 'upgradeNeeded'],
  [{ change: { clusterId, kind: 'add' }, kind: 'membersChange' }, 'upgradeNeeded'],
  [{ hostIds: ['h-00000001'], kind: 'hostReboot' }, 'upgradeNeeded'],
  [{ hostId: 'h-00000001', kind: 'maintenanceEnter' }, 'upgradeNeeded'],
  [{ hostId: 'h-00000001', kind: 'maintenanceExit' }, undefined],
  [{ hostId: 'h-00000001', kind: 'hostChange' }, undefined],
] as const)(
  'on a cluster whose release is too old, a preview or run of the operation %j fails with: %s',
  async ([request, kind]) => {
    const failures = [await refusalOf('changes.preview', request), await refusalOf('changes.run', { request })];
    expect(failures.map((failure) => failure?.kind)).toEqual([kind, kind]);
  },
);

it.for([
  ['hosts.trustKey', { hostId: 'h-00000001' }, undefined],
  ['keys.get', { clusterId: 'c-00000002' }, undefined],
] as const)(
  'a cluster on too old a release does not block the unrelated call %s with %o (failure: %s)',
  async ([name, input, kind]) => {
    expect((await refusalOf(name, input))?.kind).toBe(kind);
  },
);

it.for([
  { cluster: { releaseVersion: '0.8.0-abc' } },
  { cluster: { releaseVersion: '0.10.0-abc' } },
  { recorded: '0.8.0-abc' },
])('release new enough: %o', async (stored) => expect(await refusalOf('keys.get', { clusterId }, stored)).toBeNull());

it.for<Stored>([
  { cluster: { beginnings: [{ kind: 'restore', hasServed: false }] as StoredCluster['beginnings'] } },
  { cluster: { lifecycle: 'destroying' } },
  { unfinished: [{ kind: 'membersChange' }] },
])(
  'a too old cluster with the unfinished operation %j is to be finished by an earlier release, or destroyed',
  async (stored) => {
    expect(await refusalOf('keys.get', { clusterId }, stored)).toMatchObject({
      nextStep: expect.stringContaining('Finish that change and upgrade the cluster with Synod 0.8.0'),
      remedies: [{ kind: 'destroyCluster' }],
    });
  },
);
