import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { storedClusterSchema } from '../../../state/store/records.ts';
import { FleetStore } from '../../../state/store/store.ts';
import { withAbandonEnded } from '../../../state/store/pure/reseed-states.ts';
import { reseedOrderOf } from './order.ts';

it('returns to the order that a second recovery has replaced, and takes up one that had not begun', () => {
  const dir = mkdtempSync(join(tmpdir(), 'synod-order-'));
  const store = new FleetStore({ path: join(dir, 'fleet.db'), clock: () => 1 });
  onTestFinished(() => {
    store.close();
    rmSync(dir, { recursive: true });
  });
  const example = observedExample({ voters: 3 }).cluster;
  const cluster = storedClusterSchema.parse({ ...example, runtimeVersion: '24', releaseVersion: 'now' });
  const order = (nowUnixMs: number) =>
    reseedOrderOf(store, cluster.clusterId, { command: { kind: 'recover', without: [] }, nowUnixMs });
  store.putCluster(cluster);
  const first = order(1);
  store.putCluster({ ...cluster, order: first });
  const generation = { ...first.generation, startedAtUnixMs: 2 };
  expect(order(2)).toEqual({ ...first, generation, earlierIds: [`${cluster.clusterId}/2/1`] });
  store.putCluster({ ...cluster, order: first, generation: first.generation });
  const second = order(3);
  expect([second.generation.number, withAbandonEnded(cluster, first, []).order]).toEqual([3, undefined]);
  expect(withAbandonEnded(cluster, second, []).order).toEqual({ ...first, replaced: [] });
});
