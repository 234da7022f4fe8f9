import { expect, it } from 'vitest';
import { remediesOf } from '../../state/failures/pure/advice.ts';
import { alreadyRunningAdvice } from './new-cluster.ts';

const node = (host: string, ...ports: number[]) => ({
  host,
  peerPort: 2380,
  clientPort: 2379,
  listeners: ports.map((port) => ({ port })),
});

it('the YAML file for a new cluster gets the advice to adopt an existing cluster if both ports of a node are already in use', () => {
  expect(alreadyRunningAdvice('orders', [node('db1', 22, 2379)])).toEqual([]);
  const { remedies } = remediesOf(alreadyRunningAdvice('orders', [node('db1', 22), node('db2', 2379, 2380)]));
  expect(remedies).toEqual([{ kind: 'adoptCluster', host: 'db2' }]);
});
