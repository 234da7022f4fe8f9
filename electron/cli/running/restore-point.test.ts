import { expect, test } from 'vitest';
import { remedyHintsFor } from '../printing/hints.ts';
import { replaySourceOf, restoreTargetOf } from './restore-point.ts';

test('the target of a point-in-time restore may be a past time, a revision or "latest"', () => {
  expect(restoreTargetOf({ at: '2020-01-31T14:02:30.250Z' })).toEqual({ kind: 'time', atUnixMs: 1_580_479_350_250 });
  expect([restoreTargetOf({ at: 'Latest' }), restoreTargetOf({ revision: 7 }), restoreTargetOf({})]).toEqual([
    { kind: 'latest' },
    { kind: 'revision', revision: 7 },
    null,
  ]);
  expect(() => restoreTargetOf({ at: '2999-01-01 00:00' })).toThrow('in the future');
  expect(() => restoreTargetOf({ at: 'soon' })).toThrow('not a time');
});

test('a point-in-time restore reads from a backup destination or a cluster, but not a backup file', () => {
  expect(replaySourceOf('db4:/mnt/backups', { cluster: 'orders' })).toEqual({
    from: 'db4:/mnt/backups',
    cluster: 'orders',
  });
  expect(replaySourceOf(import.meta.dirname, {})).toEqual({ from: import.meta.dirname });
  expect(replaySourceOf('orders', {})).toEqual({ cluster: 'orders' });
  expect(() => replaySourceOf(import.meta.filename, {})).toThrow('only one point in time');
});

test('the commands suggested during a point-in-time restore use --revision in place of the --at time that was typed', () => {
  const command = {
    kind: 'restore',
    file: 'revision 9 of c-abcd1234',
    sha256: '',
    revisionBump: 1e9,
    revision: 9,
  } as const;
  const remedies = [
    { kind: 'restoreRevision', revision: 7 },
    { kind: 'continueChange', cluster: 'orders', command },
  ] as const;
  expect(remedyHintsFor({ remedies }, ['cluster', 'restore', '--at', '10m', '--into', 'orders'])).toEqual([
    'To restore revision 7: synod cluster restore --into orders --revision 7',
    'To continue: synod cluster restore --revision 9 --into orders',
  ]);
});
