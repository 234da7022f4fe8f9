import { expect, test } from 'vitest';
import type { ClusterStatus } from './cluster-status.ts';
import { freezeRemediesOf } from './freeze-remedies.ts';

test.for([
  ['serves', ['restartNode']],
  ['unknown', []],
] as const)('an unfrozen former source whose successor is in the state "%s" gets the remedies %j', ([state, kinds]) => {
  const status = { cluster: { name: 'first' }, members: [], leader: null, successor: { name: 'second', state } };
  const remedies = freezeRemediesOf('bothSidesWritable', status as unknown as ClusterStatus);
  expect(remedies.map(({ kind }) => kind)).toEqual(kinds);
});
