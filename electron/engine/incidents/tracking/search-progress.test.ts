import { expect, test } from 'vitest';
import { storeWithCluster } from '../../monitoring/telemetry/store-under-test.ts';
import { IncidentSearchProgress } from './search-progress.ts';

const DAY_MS = 86_400_000;

test('a period that release 0.4.0 may have skipped when it searched for past incidents stays queued until it has been searched', () => {
  const store = storeWithCluster(() => 0);
  const { clusterId = '', createdAtUnixMs: fromUnixMs = 0 } = store.listClusters()[0] ?? {};
  const progress = new IncidentSearchProgress(store, clusterId);
  store.putDocument('incidentsSearched', clusterId, { upToUnixMs: fromUnixMs + DAY_MS, usualMs: 4 });
  expect(progress.read().gaps).toEqual([]);
  store.putDocument('incidentsSearched', clusterId, { upToUnixMs: fromUnixMs + 3 * DAY_MS, usualMs: 4 });
  progress.update({ upToUnixMs: fromUnixMs + 4 * DAY_MS });
  const skipped = { fromUnixMs, toUnixMs: fromUnixMs + 2 * DAY_MS };
  expect(progress.read().gaps).toMatchObject([{ ...skipped, reason: 'pending' }]);
  progress.noteSearched(skipped, []);
  expect(progress.read().gaps).toEqual([]);
});
