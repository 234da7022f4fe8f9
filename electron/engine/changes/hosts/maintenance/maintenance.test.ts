import { expect, it } from 'vitest';
import type { StoredMember } from '../../../state/store/records.ts';
import { endMaintenance, enterMaintenance } from './maintenance.ts';

const order = { hostId: 'h-1', waitMs: 0, forMs: 60_000, isForced: false, why: null };
const facts = {
  host: 'db1',
  members: [{ nodeId: 'n-1' } as StoredMember],
  unlisted: [],
  unasked: null,
  hasHidden: false,
};

it('entering or ending maintenance reserves the host', () => {
  expect(enterMaintenance.plan(order, facts)).toMatchObject({
    touches: { reserves: ['h-1'] },
    steps: [{ title: 'Enter maintenance' }],
  });
  expect(endMaintenance.plan(order, facts)).toMatchObject({
    touches: { reserves: ['h-1'] },
    steps: [{ title: 'End maintenance' }],
  });
});

it('entering maintenance has no steps on a host without nodes', () => {
  expect(enterMaintenance.plan(order, { ...facts, members: [] }).steps).toEqual([]);
});
