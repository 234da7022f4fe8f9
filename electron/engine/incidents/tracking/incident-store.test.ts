import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import * as z from 'zod';
import { FleetStore } from '../../state/store/store.ts';
import { IncidentStore } from './incident-store.ts';
import type { TrackedSymptom } from './pure/tracked-symptom.ts';

function openStore(): FleetStore {
  const folder = mkdtempSync(join(tmpdir(), 'incidents-'));
  const store = new FleetStore({ path: join(folder, 'fleet.db'), clock: () => 0 });
  onTestFinished(() => {
    store.close();
    rmSync(folder, { recursive: true });
  });
  return store;
}

const growth: TrackedSymptom = {
  incidentId: 1,
  key: 'growth/c-00000001',
  kind: 'growth',
  level: 'warn',
  clusterId: 'c-00000001',
  hostId: null,
  title: 'The quota is filling',
  text: '',
  beganAtUnixMs: 1,
  seenAtUnixMs: 2,
  endedAtUnixMs: null,
  isEndKnown: false,
  foundIn: 'live',
  isRead: false,
  told: 'nothing',
};

test('an incident about database growth is read back unchanged from disk, also in the format of earlier releases', () => {
  const store = openStore();
  const incidents = new IncidentStore(store);
  incidents.change((log) => log.put(growth));
  expect(new IncidentStore(store).list()).toEqual(incidents.list());
  const stored = store.getDocument('incident', '1', z.looseObject({ kind: z.literal('growth') }));
  store.putDocument('incident', '1', { ...stored, kind: 'alarm', isGrowth: true });
  expect(new IncidentStore(store).list()).toEqual(incidents.list());
});

test('each person has their own unread incidents and notifications, also after a restart', () => {
  const store = openStore();
  const incidents = new IncidentStore(store);
  incidents.change((log) => log.put(growth));
  incidents.markRead(1, 'ann');
  const told = (reader?: string) => incidents.takeNotifications(reader).length;
  expect([told('ann'), told('bob'), told('bob'), told()]).toEqual([0, 1, 0, 1]);
  const restarted = new IncidentStore(store);
  expect(['ann', 'bob', undefined].map((reader) => restarted.list(reader)[0]?.isRead)).toEqual([true, false, false]);
});
