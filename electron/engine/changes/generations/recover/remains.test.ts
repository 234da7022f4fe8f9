import { expect, it } from 'vitest';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { isMemoryKnown } from './remains.ts';

it('a disaster recovery treats the in-memory state of a running node without a status report as unknown, but not that of a stopped node', () => {
  const change = {
    2: { sample: false, answeredPid: 102 },
    3: { sample: false, service: { state: 'stopped' } },
  } as const;
  const { members } = clusterStatusOf(observedExample({ voters: 3, change }));
  expect(members.map(isMemoryKnown)).toEqual([true, false, true]);
});
