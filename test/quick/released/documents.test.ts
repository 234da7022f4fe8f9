/** Documents from the fleet files of releases. A post-mortem cannot be written again once the flight records are gone. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, expect, test } from 'vitest';
import type { PostMortem } from '../../../electron/contract/incidents/causes.ts';
import { lastRehearsals } from '../../../electron/engine/changes/generations/restore/point-in-time/last-rehearsals.ts';
import { IncidentStore } from '../../../electron/engine/incidents/tracking/incident-store.ts';
import { PostMortems } from '../../../electron/engine/incidents/tracking/post-mortems.ts';
import { IncidentSearchProgress } from '../../../electron/engine/incidents/tracking/search-progress.ts';
import { lastSeenOf } from '../../../electron/engine/monitoring/telemetry/last-seen.ts';
import { membershipsOf } from '../../../electron/engine/monitoring/telemetry/memberships.ts';
import { ClusterAuditLogs } from '../../../electron/engine/state/audit/cluster-logs.ts';
import type { StoredCluster } from '../../../electron/engine/state/store/records.ts';
import { FleetStore } from '../../../electron/engine/state/store/store.ts';
import { backgroundForTest } from '../../../electron/engine/state/operations/background-under-test.ts';

const clock = () => Date.UTC(2028, 0, 1);

function open(release: string) {
  const rows = readFileSync(
    new URL(`../../fixtures/released/stored/${release}-documents.jsonl`, import.meta.url),
    'utf8',
  )
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as { kind: string; key: string; doc: object });
  const folder = mkdtempSync(join(tmpdir(), 'sy-released-documents-'));
  const store = new FleetStore({ path: join(folder, 'fleet.db'), clock });
  for (const { kind, key, doc } of rows) store.putDocument(kind, key, doc);
  afterAll(() => {
    store.close();
    rmSync(folder, { recursive: true });
  });
  const written = (kind: string) => rows.find((row) => row.kind === kind)?.doc ?? expect.unreachable(kind);
  return { store, rows, written };
}

const of050 = { version: '0.5.0', clusterId: 'c-pidob5v1', incidentId: 4, ...open('5a75b3c8') };
const of060 = { version: '0.6.0', clusterId: 'c-l5vki0jm', incidentId: 1, ...open('2159fd43c') };
const of080 = open('4997cc13a');

test.for([of050, of060])(
  'a post-mortem stored by release $version is read completely, without the node recordings it came from',
  async ({ store, written, incidentId }) => {
    const postMortems = new PostMortems({
      store,
      clock,
      log: pino({ enabled: false }),
      background: backgroundForTest(),
      incidents: new IncidentStore(store),
      gather: () => expect.unreachable('the flight records were read'),
      isReachable: () => true,
    });
    const found = await postMortems.get(incidentId, 'UTC');
    const { explanation, history } = written('postMortem') as PostMortem;
    expect(found?.history).toEqual(history);
    // The stored texts have placeholders for the reader's time zone.
    const withTimes = JSON.stringify(explanation).replaceAll(/\{\{time:(\d+)\}\}/g, (_, seconds: string) =>
      new Date(Number(seconds) * 1000).toISOString().slice(11, 19),
    );
    expect(found?.explanation).toMatchObject(JSON.parse(withTimes) as object);
  },
);

test("the position up to which release 0.5.0 had searched the nodes' recordings for incidents is still read", () => {
  const { store, clusterId, written } = of050;
  expect(new IncidentSearchProgress(store, clusterId).read()).toMatchObject(written('incidentsSearched'));
});

test('a trial restore that release 0.5.0 recorded still counts as up to date while the backup settings are unchanged', () => {
  const { store, clusterId, written } = of050;
  const backups = {
    recipients: ['age1j53hh73g8km6tejsmsjut2l8ym527xn4xlpu7yv89ruy9l3lfgnqxmtans'],
    store: { kind: 'folder', path: '/tmp/sy-calls-pT6mUq/store' },
  };
  const cluster = () => ({ clusterId, duties: { backups } }) as StoredCluster;
  const { succeeded } = written('rehearsal') as { succeeded: object };
  expect(lastRehearsals({ store: Object.assign(store, { cluster }), clock }, clusterId)).toMatchObject({
    succeeded,
    isOutdated: false,
  });
});

test("a console's copy of an audit log of 0.6.0 is read completely, including who stopped a node", () => {
  const { store, clusterId, rows } = of060;
  const logs = new ClusterAuditLogs({ store, clock });
  const entries = rows.filter(({ kind }) => kind === 'sharedAudit').map(({ doc }) => doc);
  expect(new Set(logs.entries(clusterId))).toEqual(new Set(entries));
  expect(Object.fromEntries(logs.stops(clusterId))).toMatchObject({
    'n-fr6x11mn': { who: 'root@vm', signature: 'signed' },
  });
});

test('the membership history that 0.6.0 stored for the charts is still read', () => {
  const { store, clusterId, written } = of060;
  expect(membershipsOf({ store, clock }, clusterId)).toMatchObject(written('memberships'));
});

test('an incident stored by release 0.8.0 is read with the diagnosed cause of each of its symptoms', () => {
  const written = of080.rows.filter(({ kind }) => kind === 'incident').map(({ doc }) => doc);
  new IncidentStore(of080.store).change(({ symptoms }) => {
    expect(symptoms).toHaveLength(written.length);
    expect(symptoms).toEqual(expect.arrayContaining(written.map((one) => expect.objectContaining(one))));
  });
});

test('the console still reads from the state of release 0.8.0 whether a cluster that is now lost had authentication enabled', () => {
  expect(lastSeenOf(of080.store, 'c-ncfto1wo')).toEqual({ isAuthEnabled: false });
});
