import { expect, it } from 'vitest';
import { describeRehearsal, type RestoreRehearsal } from './rehearsal.ts';

const restored = {
  clusterName: 'orders',
  keys: 1,
  segments: 0,
  startedAtUnixMs: 0,
  recoveryPointUnixMs: 0,
  problems: [],
};
const verdictWith = (more: object) =>
  describeRehearsal({ ...restored, ...more } as unknown as RestoreRehearsal, String)[0];

it('a trial restore of a backup is not reported as a success if it has a warning about the backup storage location', () => {
  const warning = '/mnt/b is local.';
  expect(verdictWith({})).toMatch(/succeeded\.$/);
  expect(verdictWith({ warning })).toMatch(/restored the data, but \/mnt\/b is local\.$/);
  expect(verdictWith({ warning, problems: [{}] })).toMatch(/failed\.$/);
});
