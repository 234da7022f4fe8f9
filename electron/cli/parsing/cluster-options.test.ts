import { expect, test } from 'vitest';
import type { HostView } from '../../contract/model/model.ts';
import { type NewClusterOptionValues, checkOptionsMatchCluster, clusterRequestOf } from './cluster-options.ts';
import { UsageError } from '../printing/errors.ts';

const fleet = { hosts: ['a', 'b', 'c'].map((name) => ({ hostId: `h-${name}`, name }) as HostView) };
const foldersFor = (...dataDir: string[]) => clusterRequestOf(fleet, 'orders', { hosts: 'a,b', dataDir }).dataFolders;

test('a --data-dir for one host overrides the --data-dir for all hosts, whichever is given first', () => {
  expect(foldersFor('a=/fast', '/slow')).toEqual({ 'h-a': '/fast', 'h-b': '/slow' });
  expect(foldersFor('/slow', 'a=/fast')).toEqual({ 'h-a': '/fast', 'h-b': '/slow' });
  expect(foldersFor('b=/fast')).toEqual({ 'h-b': '/fast' });
});

test('--data-dir is refused for a host outside the cluster, and for a relative or hidden path', () => {
  expect(() => foldersFor('c=/fast')).toThrow("c is not one of the cluster's hosts, a and b");
  expect(() => foldersFor('a=b=/fast')).toThrow('absolute path');
  expect(() => foldersFor('/srv/.synod')).toThrow('a hidden directory cannot be used');
});

const ports = { peerPort: 2380, clientPort: 2379 };
const orders: Parameters<typeof checkOptionsMatchCluster>[1] = {
  name: 'orders',
  place: 'system',
  lifecycle: 'provisioned',
  settings: { quotaBytes: 2 ** 30 },
  nodes: [
    { name: 'node-1', hostId: 'h-a', ...ports, dataFolder: '/fast' },
    { name: 'node-2', hostId: 'h-b', ...ports },
  ],
};

/** The commands that the refusal names. */
function commandsFor(given: NewClusterOptionValues, cluster = orders): string[] {
  try {
    checkOptionsMatchCluster(fleet, cluster, given);
    return [];
  } catch (error) {
    if (!(error instanceof UsageError) || error.details.length === 0) throw error;
    return error.details.map((line) => line.replace(/.*synod.* cluster /, ''));
  }
}

test.for<[NewClusterOptionValues, ...string[]]>([
  [{}],
  [{ hosts: 'b,a', place: 'system', dataDir: ['a=/fast'], ...ports, quota: { quotaBytes: 2 ** 30 } }],
  [{ hosts: 'a,c' }, 'add-node orders c', 'remove-node orders node-2'],
  [{ dataDir: ['/fast'] }, 'move-node orders node-2 --data-dir /fast'],
  [{ place: 'home' }, 'backup orders --to FILE'],
  [{ quota: { quotaBytes: 2 ** 31 } }, 'configure orders --quota 2GiB'],
  [
    { clientPort: 3379 },
    'replace-node orders node-1 a --peer-port 2380 --client-port 3379 --data-dir /fast',
    'replace-node orders node-2 b --peer-port 2380 --client-port 3379',
  ],
])(
  'repeating `cluster create` with other options suggests commands to change the cluster: %j',
  ([given, ...commands]) => {
    expect(commandsFor(given)).toEqual(commands);
  },
);

test('repeating `cluster create` with other options for a half-created cluster also suggests `cluster destroy`', () => {
  const unfinished = { ...orders, lifecycle: 'incomplete' } as const;
  expect(commandsFor({ peerPort: 3380 }, unfinished)).toContain('destroy orders');
  expect(commandsFor({ hosts: 'a,b', ...ports }, unfinished)).toEqual([]);
});
