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

it('putting a host into maintenance, or taking it out, reserves the host against concurrent operations', () => {
  expect(enterMaintenance.plan(order, facts)).toMatchObject({
    touches: { reserves: ['h-1'] },
    steps: [{ title: 'Enter maintenance' }],
  });
  expect(endMaintenance.plan(order, facts)).toMatchObject({
    touches: { reserves: ['h-1'] },
    steps: [{ title: 'End maintenance' }],
  });
});

it('putting a host without nodes into maintenance has no steps to run', () => {
  expect(enterMaintenance.plan(order, { ...facts, members: [] }).steps).toEqual([]);
});
