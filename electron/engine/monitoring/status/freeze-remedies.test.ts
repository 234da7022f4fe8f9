import { expect, test } from 'vitest';
import type { ClusterStatus } from './cluster-status.ts';
import { freezeRemediesOf } from './freeze-remedies.ts';

test.for([
  ['serves', ['restartNode']],
  ['unknown', []],
] as const)(
  'if a cluster accepts writes again after its standby was promoted (standby: %s), the status advises %j',
  ([state, kinds]) => {
    const status = { cluster: { name: 'first' }, members: [], leader: null, successor: { name: 'second', state } };
    const remedies = freezeRemediesOf('bothSidesWritable', status as unknown as ClusterStatus);
    expect(remedies.map(({ kind }) => kind)).toEqual(kinds);
  },
);

test('the advice to export writes that a promoted standby lacks names the old primary cluster by ID if only another console manages it', () => {
  const formerSource = { copiedUpTo: 4, foundAt: 6, lackedWrites: 2, mayLackMore: false, isWiped: false };
  const exportAt = (replaced: ClusterStatus['replaced']) => {
    const cluster = { name: 'second', duties: { standby: { name: 'first', clusterId: 'c-first001' } } };
    const members = [{ sample: { serving: { standby: { formerSource } } } }];
    const status = { cluster, members, leader: null, replaced };
    return freezeRemediesOf('sourceHasWrites', status as unknown as ClusterStatus)[0];
  };
  expect(exportAt(undefined)).toEqual({ kind: 'exportWrites', cluster: 'c-first001', isElsewhere: true, revision: 4 });
  expect(exportAt({ writable: [] })).toEqual({ kind: 'exportWrites', cluster: 'first', revision: 4 });
});
