import { expect, it } from 'vitest';
import { hasFolderScript } from '../../../hosts/port/probes.ts';
import { cluster, nodes } from '../../install/cluster/nodes-under-test.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { survey } from '../recover/facts-under-test.ts';
import { findNodeDisks, type DiskSearchOptions } from './find-disks.ts';

it.for([
  ['/srv', false, 'unreadable'],
  ['/srv', true, undefined],
  [null, false, undefined],
] as const)(
  "for a node without data whose data directory is %s (exists: %s), a disaster recovery's search for data reports the problem %s",
  async ([dataFolder, exists, trouble]) => {
    const { member, host } = nodes[0]!;
    const read = async (script: unknown) =>
      script === hasFolderScript ? exists : { paths: [], fences: [], staged: [], isWritable: true };
    const facts = { home: '/home/ops' };
    const port = { connect() {}, read, gather: async () => ({ facts }) };
    const deps = { hosts: { get: () => ({ ...host, facts }) }, port };
    const search = { cluster, signal: new AbortController().signal, since: 1 } as DiskSearchOptions;
    const found = await findNodeDisks(deps as unknown as ClusterContext, { ...member, dataFolder }, search);
    expect(found.trouble?.kind).toBe(trouble);
  },
);

it("a disaster recovery finds a node's data in a home directory that has moved since the admin console last inspected the host", async () => {
  const { member, host } = nodes[0]!;
  let facts = { home: '/home/ops' };
  const withoutRuntime = { owner: { clusterId: member.clusterId, nodeId: member.nodeId } };
  const port = {
    connect() {},
    gather: async () => ({ facts: (facts = { home: '/srv/ops' }) }),
    read: async (_: unknown, { dataDir = '' }) => ({
      paths: dataDir.startsWith('/srv/') ? [dataDir] : [],
      staged: [],
      withoutRuntime,
    }),
  };
  const deps = { hosts: { get: () => ({ ...host, facts }) }, port } as unknown as ClusterContext;
  const search = { cluster, signal: new AbortController().signal, since: 1 } as DiskSearchOptions;
  expect((await findNodeDisks(deps, { ...member, dataFolder: null }, search)).unread).toEqual({
    generationId: member.clusterId,
  });
});

it("a disaster recovery finds the log copies that an earlier attempt uploaded to a host, even if that host's data disk is not mounted", async () => {
  const { member, host } = nodes[0]!;
  const values = { ...survey, snapshot: null, chosen: [], accepted: [] };
  const staged = [
    { path: '/inputs', names: [], index: JSON.stringify([{ memberSlot: 2, node: null, survey: values }]) },
  ];
  const facts = { home: '/home/ops' };
  const read = async (script: unknown) => script !== hasFolderScript && { paths: [], staged };
  const port = { connect() {}, read, gather: async () => ({ facts }) };
  const deps = { hosts: { get: () => ({ ...host, facts }) }, port } as unknown as ClusterContext;
  const search = { cluster, signal: new AbortController().signal, since: 1 } as DiskSearchOptions;
  expect(await findNodeDisks(deps, { ...member, dataFolder: '/srv' }, search)).toMatchObject({
    trouble: { kind: 'unreadable' },
    copies: [{ memberSlot: 2 }],
  });
});
