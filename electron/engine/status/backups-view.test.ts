import { expect, it } from 'vitest';
import { backupsViewOf } from './backups-view.ts';
import type { ClusterStatus } from './cluster-status.ts';

const knowing = (lastAtUnixMs: number | null) => ({ sample: { backups: { lastAtUnixMs, trouble: null } } });
const lastOf = (...members: object[]) =>
  backupsViewOf({ cluster: {}, members } as unknown as ClusterStatus).lastAtUnixMs;

it('says that there is no backup only if all nodes report', () => {
  expect(lastOf(knowing(null), knowing(null))).toBeNull();
  expect(lastOf(knowing(null), { sample: null })).toBeUndefined();
  expect(lastOf(knowing(5), { sample: null })).toBe(5);
});
