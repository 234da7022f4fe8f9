import { expect, it } from 'vitest';
import { hasFolder } from '../../hosts/port/probes.ts';
import { cluster, nodes } from '../install/cluster/nodes-under-test.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { findNode, type Search } from './find-disks.ts';

it.for([
  ['/srv', false, 'unreadable'],
  ['/srv', true, undefined],
  [null, false, undefined],
] as const)(
  'a node without data whose chosen folder %s exists (%s) has the trouble %s',
  async ([dataFolder, exists, trouble]) => {
    const { member, host } = nodes[0]!;
    const read = async (script: unknown) => (script === hasFolder ? exists : { paths: [], isWritable: true });
    const parts = { hosts: { get: () => ({ ...host, facts: { home: '/home/ops' } }) }, port: { connect() {}, read } };
    const search = { cluster, signal: new AbortController().signal, withSetAside: false } as Search;
    const found = await findNode(parts as unknown as ClusterContext, { ...member, dataFolder }, search);
    expect(found.trouble?.kind).toBe(trouble);
  },
);
