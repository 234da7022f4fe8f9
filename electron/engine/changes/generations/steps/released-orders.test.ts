/**
 * Orders as 0.3.0 stores them, and unfinished changes as 0.4.0 does. Each release wrote its rows on a simulated fleet.
 * 0.8.0 wrote its rows in a lab. Add rows of later releases, and never change one.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, it, onTestFinished } from 'vitest';
import { migrateReseedOrder } from '../../../migrations/reseed-order.ts';
import { assessAttempt } from '../../../monitoring/status/unfinished-order.ts';
import { unfinishedAttempt } from '../../../state/store/pure/reseed-states.ts';
import { remediesOf } from '../../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import { FleetStore } from '../../../state/store/store.ts';
import { generationIdOfOrder, newAttemptOf } from './attempt.ts';

const captured = (name: string) =>
  readFileSync(join(import.meta.dirname, '../../../../../test/fixtures/released/stored', name), 'utf8');
const [stopping, begun, abandoning, served, recovering, destroying] = captured('a4a7e70e-clusters.jsonl').split('\n');

/** 0.8.0 listed the nodes that a seed was built without, which nothing needs any more. */
const withoutAway = (row: string) =>
  JSON.parse(row, (key, value: unknown) => (key === 'away' ? undefined : value)) as object;

/** Opens a fleet file of that release with this row, of which no field may get lost unless it is converted. */
function open(row = '') {
  const dir = mkdtempSync(join(tmpdir(), 'synod-order-'));
  const path = join(dir, 'fleet.db');
  const written = JSON.parse(row) as StoredCluster;
  const database = new DatabaseSync(path);
  database.exec(`PRAGMA synchronous = OFF; ${captured('a4a7e70e-tables.sql')}`);
  database.prepare('INSERT INTO clusters VALUES (?, ?, ?)').run(written.clusterId, written.name, row);
  database.close();
  const store = new FleetStore({ path, clock: () => 1 });
  onTestFinished(() => {
    store.close();
    rmSync(dir, { recursive: true });
  });
  const cluster = store.cluster(written.clusterId);
  expect(cluster).toMatchObject({ ...withoutAway(row), ...(row === recovering && { order: {} }) });
  return { store, cluster };
}

it.for([
  ['restore', 'uncommitted', false, ['continueChange', 'abandonChange'], stopping],
  ['restore', 'uncommitted', true, ['continueChange', 'abandonChange'], begun],
  ['restore', 'abandoning', false, ['abandonChange'], abandoning],
  ['undoRestore', 'committed', true, ['continueChange', 'applyPlan'], served],
  ['recover', 'unknown', true, ['continueChange'], recovering],
] as const)("an old release's %s that is %s (begun: %s) offers actions %j", ([kind, state, hasBegun, offers, row]) => {
  const { cluster } = open(row);
  expect(unfinishedAttempt(cluster)).toMatchObject({ command: { kind }, state, hasBegun });
  expect(remediesOf([assessAttempt({ cluster, members: [] })?.said ?? null]).remedies?.map((one) => one.kind)).toEqual(
    offers,
  );
});

it('a restore that an earlier release left unfinished keeps its list of fenced nodes and its cluster generation ID when it is continued', () => {
  const { store, cluster } = open(stopping);
  const order = newAttemptOf(store, cluster.clusterId, { command: cluster.order!.command, nowUnixMs: 2 });
  expect(order.fenced).toHaveLength(3);
  expect(order.earlierIds).toEqual(['c-3b997416/2/1893456001456']);
  expect(generationIdOfOrder(cluster, order)).toBe('c-3b997416/2/1893456001457');
});

it('an unfinished recovery and the restore that it replaced, as an earlier release stored them, load as one attempt that cannot be abandoned', () => {
  const { order } = open(recovering).cluster;
  expect(order).toMatchObject({ command: { kind: 'recover' }, generation: { number: 5 }, cannotBeAbandoned: true });
  expect([order?.before.generation?.number, order?.fenced.length]).toEqual([3, 3]);
});

it("an earlier release's unfinished recovery that replaced a restore loads as the same single attempt even if it was being abandoned", () => {
  const { order } = JSON.parse(recovering ?? '') as { order: object };
  const migrated = migrateReseedOrder({ ...order, abandon: 'abandoning' });
  expect(migrated).toEqual(migrateReseedOrder(order));
});

it('a cluster that an earlier release left half destroyed remembers the state to return to if the destruction is abandoned', () => {
  expect(open(destroying).cluster).toMatchObject({ lifecycle: 'destroying', beforeDestroy: 'provisioned' });
});

it.for(captured('00276c64-unfinished.jsonl').trimEnd().split('\n'))(
  'unfinished operation %# as release 0.4.0 stored it loads with all fields',
  (row) => {
    const { store, cluster } = open(served);
    const written = JSON.parse(row) as { done: string[] }[];
    store.putDocument('unfinishedChange', cluster.clusterId, written);
    const keyOf = (key: string) =>
      key
        .replace(/^\["Install the new node",.*/, 'installNewNode')
        .replace(/^\["Delete the old node",.*/, 'deleteOldNode');
    const converted = written.map((change) => ({ ...change, done: change.done.map(keyOf) }));
    expect(store.listUnfinishedChanges(cluster.clusterId)).toMatchObject(converted);
  },
);

const rowsOf080 = captured('4997cc13a-clusters.jsonl').trimEnd().split('\n');

it.for(rowsOf080)('cluster %# as release 0.8.0 stored it loads with all fields', (row) => {
  expect(open(row).cluster).toMatchObject(withoutAway(row));
});

it('an unfinished disaster recovery stored by release 0.8.0 keeps the origin of its initial snapshot, and can be continued', () => {
  const { cluster } = open(rowsOf080[1]);
  expect(cluster.beginnings?.[0]?.origin).toMatchObject({ generationId: 'c-gz32pr4y', values: [{ from: 1, upTo: 4 }] });
  expect(unfinishedAttempt(cluster)).toMatchObject({
    command: { kind: 'recover' },
    state: 'uncommitted',
    hasBegun: true,
  });
});

it.for(captured('4997cc13a-unfinished.jsonl').trimEnd().split('\n'))(
  'unfinished operation %# as release 0.8.0 stored it loads with all fields',
  (row) => {
    const { store, cluster } = open(rowsOf080[0]);
    const written = JSON.parse(row) as object[];
    store.putDocument('unfinishedChange', cluster.clusterId, written);
    expect(store.listUnfinishedChanges(cluster.clusterId)).toMatchObject(written);
  },
);
