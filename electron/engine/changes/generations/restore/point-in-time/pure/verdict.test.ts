import { expect, it } from 'vitest';
import { type RehearsalClusterFacts, type RehearsalEvidence, rehearsalVerdictOf } from './verdict.ts';

const HOUR_MS = 3_600_000;
const cluster = { generationId: 'c-1', revision: 12, archived: [], intervalMs: 0, hasTrouble: false };
const host = { backups: ['b'], segments: ['s'] };
const usual: RehearsalEvidence = {
  destination: '/mnt',
  isDirectory: true,
  point: { generationId: 'c-1', revision: 10, slot: 10, atUnixMs: 0 },
  nowUnixMs: 20_000,
  doubts: [],
  seen: [host, host],
  hasOtherKey: false,
  cluster,
};
const old = { nowUnixMs: HOUR_MS };
const archived = [{ destination: '/mnt', revision: 11 }];

it.each<[string, Partial<RehearsalEvidence>, Partial<RehearsalClusterFacts>, string[]]>([
  ['writes of the last seconds', {}, {}, []],
  ['writes that the nodes fail to archive', {}, { hasTrouble: true }, ['behind']],
  ['an old recovery point', old, {}, ['behind']],
  ['an old recovery point and no leader', old, { revision: null }, ['behind']],
  ['an old recovery point with all writes', old, { revision: 10 }, []],
  ['a backup within its schedule', old, { intervalMs: HOUR_MS }, []],
  ['less than the nodes have archived', {}, { archived }, ['missingFiles']],
  ['the same through one host', { destination: 'db1:/mnt' }, { archived }, ['missingFiles']],
  ['a discarded history', {}, { archived: [{ destination: '/mnt', revision: 0, isForked: true }] }, ['missingFiles']],
  ['a recent copy elsewhere', { destination: '/copy' }, { archived }, []],
  ['an earlier generation', {}, { generationId: 'c-1/2/5' }, ['otherGeneration']],
  ['segments on one host', { seen: [{ ...host, segments: [] }, host] }, {}, ['notShared']],
  ['different backups on each host', { seen: [host, { ...host, backups: ['c'] }] }, {}, ['notShared']],
  ['a segment that has just arrived', { seen: [host, { ...host, segments: ['s', 't'] }] }, {}, []],
])('a trial restore reports exactly the expected problems for %s', (_, evidence, facts, kinds) => {
  const { problems } = rehearsalVerdictOf({ ...usual, ...evidence, cluster: { ...cluster, ...facts } });
  expect(problems.map(({ kind }) => kind)).toEqual(kinds);
});

it('a trial restore notes that it did not compare the backup with the live cluster if the admin console does not know that cluster', () => {
  expect(rehearsalVerdictOf({ ...usual, ...old, cluster: null })).toEqual({
    problems: [],
    notes: [expect.stringContaining('not compared')],
  });
});
