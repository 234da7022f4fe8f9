/** Documents from the fleet file of a 0.5.0 console. A post-mortem cannot be written again once the flight records are gone. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, expect, test } from 'vitest';
import type { PostMortem } from '../../../electron/contract/causes.ts';
import { lastRehearsals } from '../../../electron/engine/changes/restore/point-in-time/last-rehearsals.ts';
import { IncidentStore } from '../../../electron/engine/incidents/tracking/incident-store.ts';
import { PostMortems } from '../../../electron/engine/incidents/tracking/post-mortems.ts';
import { IncidentSearchProgress } from '../../../electron/engine/incidents/tracking/search-progress.ts';
import type { StoredCluster } from '../../../electron/engine/state/store/records.ts';
import { FleetStore } from '../../../electron/engine/state/store/store.ts';
import { backgroundForTest } from '../../../electron/engine/state/operations/background-under-test.ts';

const CLUSTER_ID = 'c-pidob5v1';
const rows = readFileSync(new URL('../../fixtures/released/stored/5a75b3c8-documents.jsonl', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line) as { kind: string; key: string; doc: object });
const written = (kind: string) => rows.find((row) => row.kind === kind)?.doc ?? expect.unreachable(kind);

const clock = () => Date.UTC(2028, 0, 1);
const folder = mkdtempSync(join(tmpdir(), 'sy-released-documents-'));
const store = new FleetStore({ path: join(folder, 'fleet.db'), clock });
for (const { kind, key, doc } of rows) store.putDocument(kind, key, doc);
afterAll(() => {
  store.close();
  rmSync(folder, { recursive: true });
});

test("an incident's post-mortem is read whole, without the flight records", async () => {
  const postMortems = new PostMortems({
    store,
    clock,
    log: pino({ enabled: false }),
    background: backgroundForTest(),
    incidents: new IncidentStore(store),
    gather: () => expect.unreachable('the flight records were read'),
    isReachable: () => true,
  });
  const found = await postMortems.get(4, 'UTC');
  const { explanation, history } = written('postMortem') as PostMortem;
  expect(found?.history).toEqual(history);
  // The stored texts have placeholders for the reader's time zone.
  const withTimes = JSON.stringify(explanation).replaceAll(/\{\{time:(\d+)\}\}/g, (_, seconds: string) =>
    new Date(Number(seconds) * 1000).toISOString().slice(11, 19),
  );
  expect(found?.explanation).toMatchObject(JSON.parse(withTimes) as object);
});

test('the search for incidents continues where it was', () => {
  expect(new IncidentSearchProgress(store, CLUSTER_ID).read()).toMatchObject(written('incidentsSearched'));
});

test('a rehearsal still counts for the settings that it has proved', () => {
  const backups = {
    recipients: ['age1j53hh73g8km6tejsmsjut2l8ym527xn4xlpu7yv89ruy9l3lfgnqxmtans'],
    store: { kind: 'folder', path: '/tmp/sy-calls-pT6mUq/store' },
  };
  const cluster = () => ({ clusterId: CLUSTER_ID, duties: { backups } }) as StoredCluster;
  const { succeeded } = written('rehearsal') as { succeeded: object };
  expect(lastRehearsals({ store: Object.assign(store, { cluster }), clock }, CLUSTER_ID)).toMatchObject({
    succeeded,
    isOutdated: false,
  });
});
