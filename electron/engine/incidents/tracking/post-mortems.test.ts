import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { postMortemSchema } from '../../../contract/causes.ts';
import type { Incident } from '../../../contract/incidents.ts';
import { FleetStore } from '../../state/store/store.ts';
import { at, calmDown, facts, node, suffer } from '../causes/records-under-test.ts';
import { type PostMortemParts, PostMortems } from './post-mortems.ts';

let parts: PostMortemParts;
let saver: PostMortems;
let incidents: Incident[];
let unreachable: string;
let now: number;

beforeEach(() => {
  calmDown();
  suffer([1], { commitP99Ms: 2000 });
  suffer([2], { fsyncP50Ms: 1900, fsyncP99Ms: 1950, longestSyncMs: 1950 });
  [now, unreachable] = [at(60), ''];
  incidents = [
    {
      incidentId: 1,
      kind: 'slowCommits',
      clusterId: facts.clusterId,
      beganAtUnixMs: at(21),
      endedAtUnixMs: at(30),
    } as Incident,
  ];
  const folder = mkdtempSync(join(tmpdir(), 'synod-post-mortems-'));
  const store = new FleetStore({ path: join(folder, 'fleet.db'), clock: () => now });
  vi.spyOn(store, 'getCluster').mockReturnValue({} as ReturnType<FleetStore['cluster']>);
  parts = {
    store,
    clock: () => now,
    log: pino({ enabled: false }),
    incidents: { list: () => incidents },
    isReachable: (hostId) => hostId !== unreachable,
    gather: async () => ({
      ...facts,
      nodes: facts.nodes.map((one) =>
        one.hostId === unreachable ? { ...one, samples: [], problem: 'It is off.' } : one,
      ),
    }),
  };
  saver = new PostMortems(parts);
  return () => rmSync(folder, { recursive: true });
});

afterEach(async () => {
  await saver.close();
  parts.store.close();
});

const cause = async () => (await saver.get(1))?.explanation.report?.cause;
const loseRecords = () => facts.nodes.forEach(({ samples }) => samples.splice(0));

test("outlasts the records, with the incident's times in the reader's time zone, and with its charts", async () => {
  await saver.saveDue();
  await saver.close();
  loseRecords();
  saver = new PostMortems(parts);
  const { explanation, history } = (await saver.get(1, 'Asia/Tokyo'))!;
  expect(explanation.sentence).toMatch(/^Commits took up to 2 s for 9 s from 23:02:21: node-2's disk/);
  expect(history.series['n-00000002/fsyncP99Ms']).toContain(1950);
});

test('is updated when a missing record arrives', async () => {
  unreachable = node(2).hostId;
  expect(await cause()).toBe('Not known');
  unreachable = '';
  await saver.saveDue();
  loseRecords();
  expect(await cause()).toBe('Slow disk on node-2');
});

test('is not replaced by one that rests on less', async () => {
  now = at(35);
  await saver.saveDue();
  [now, unreachable] = [at(9000), node(2).hostId];
  expect(await cause()).toBe('Slow disk on node-2');
  unreachable = '';
  loseRecords();
  expect(await cause()).toBe('Slow disk on node-2');
});

test('is deleted with its incident', async () => {
  const count = () => parts.store.listDocuments('postMortem', postMortemSchema, 9).length;
  await saver.saveDue();
  expect(count()).toBe(1);
  incidents = [];
  await saver.saveDue();
  expect(count()).toBe(0);
});
