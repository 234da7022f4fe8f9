import { expect, test } from 'vitest';
import { hintsFor } from './hints.ts';
import { sourceOf, targetOf } from './moment.ts';

test('a moment is a time in the past, a revision or the latest', () => {
  expect(targetOf({ at: '2020-01-31T14:02:30.250Z' })).toEqual({ kind: 'time', atUnixMs: 1_580_479_350_250 });
  expect([targetOf({ at: 'Latest' }), targetOf({ revision: 7 }), targetOf({})]).toEqual([
    { kind: 'latest' },
    { kind: 'revision', revision: 7 },
    null,
  ]);
  expect(() => targetOf({ at: '2999-01-01 00:00' })).toThrow('in the future');
  expect(() => targetOf({ at: 'soon' })).toThrow('not a time');
});

test('the argument is a store or a cluster, and no backup file', () => {
  expect(sourceOf('db4:/mnt/backups', { cluster: 'orders' })).toEqual({ from: 'db4:/mnt/backups', cluster: 'orders' });
  expect(sourceOf(import.meta.dirname, {})).toEqual({ from: import.meta.dirname });
  expect(sourceOf('orders', {})).toEqual({ cluster: 'orders' });
  expect(() => sourceOf(import.meta.filename, {})).toThrow('only one point in time');
});

test('the hints name revisions in place of the time that was typed', () => {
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
  expect(hintsFor({ remedies }, ['cluster', 'restore', '--at', '10m', '--into', 'orders'])).toEqual([
    'To restore revision 7: synod cluster restore --into orders --revision 7',
    'To continue: synod cluster restore --revision 9 --into orders',
  ]);
});
