import { expect, it } from 'vitest';
import { hourlyBackups } from '../../../cluster-node/shared/contract/calls/sample-under-test.ts';
import { clusterStatusOf } from '../monitoring/status/cluster-status.ts';
import { type Example, observedExample } from '../monitoring/status/observed-under-test.ts';
import { chooseBackupTester } from './test-backup.ts';

const backups = { ...hourlyBackups, lastAtUnixMs: null, trouble: null, lookedAtUnixMs: 0, isSettled: true };
const at = (dutiesRevision: number) => ({ sample: { backups, dutiesRevision } });

function tester(change: NonNullable<Example['change']>): string {
  const observed = observedExample({ voters: 3, change });
  return chooseBackupTester(clusterStatusOf({ ...observed, cluster: { ...observed.cluster, duties: { revision: 2 } } }))
    .name;
}

it('a test of the backup destination runs only on a node that has the current backup settings', () => {
  expect(tester({ 1: at(2), 2: at(0), 3: at(2) })).toBe('node-3');
  expect(tester({ 1: at(2), 2: at(1), 3: at(1) })).toBe('node-1');
  expect(() => tester({ 1: at(1), 2: at(1), 3: at(1) })).toThrow('current backup settings');
});

it('a test of the backup destination fails if the quorum is lost, but not if other nodes have merely not reported their status yet', () => {
  const down = { service: { state: 'stopped', pid: null }, sample: false } as const;
  expect(() => tester({ 1: at(2), 2: down, 3: down })).toThrow('has no quorum');
  expect(tester({ 1: at(2), 2: { never: true }, 3: { never: true } })).toBe('node-1');
});
