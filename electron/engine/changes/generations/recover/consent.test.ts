import { expect, it } from 'vitest';
import { consentToDataLoss } from '../../../../contract/changes/consent.ts';
import { dataChangeSinceConsent } from '../../runner/data-consent.ts';

const accepted = {
  generation: 2,
  keptUpTo: 80,
  lostSlots: 3,
  droppedSlots: 2,
  isComplete: true,
  away: ['db3'],
  continues: false,
};
type Facts = typeof accepted & { unused?: number[] };
const consentOf = ({ generation, away, continues, ...kept }: Facts) =>
  consentToDataLoss({ clusterId: 'c', generation, members: [], data: { away, continues, kept } });
const recoveryChangedSince = (given: Facts, now: Facts) => dataChangeSinceConsent(consentOf(given), consentOf(now));
const said = (change: Partial<Facts>) => recoveryChangedSince(accepted, { ...accepted, ...change });

it("an operator's approval of a disaster recovery is not valid for a backup restore or another operation, nor the reverse", () => {
  const recovery = consentOf(accepted);
  const restore = { ...recovery, data: { source: 'a', away: ['db3'], continues: false } };
  for (const other of [restore, { ...recovery, data: undefined }])
    for (const change of [dataChangeSinceConsent(recovery, other), dataChangeSinceConsent(other, recovery)])
      expect(change).toBe('the confirmation is for another kind of change');
});

it("an operator's approval of a disaster recovery stays valid while the data loss is no greater than was previewed", () => {
  expect([said({}), said({ keptUpTo: 83, lostSlots: 0 })]).toEqual([null, null]);
});

it.each([
  [{ away: [] }, 'db3 is responding again'],
  [{ away: ['db2', 'db3'] }, 'db2 no longer responds'],
  [{ generation: 1 }, 'from generation 1, not 2'],
  [{ keptUpTo: 79 }, 'reach slot 79, not 80'],
  [{ lostSlots: 4 }, '4 slots are lost, not 3'],
  [{ droppedSlots: 3 }, 'more of the writes on the disks cannot be kept'],
  [{ isComplete: false }, 'no longer form a quorum'],
  [{ unused: [2] }, 'logs that are known to differ has changed'],
  [{ continues: true }, 'another recovery has started'],
])('the approval of a disaster recovery lapses if its facts change to %j', (change, words) => {
  expect(said(change)).toContain(words);
});

it("an operator's approval of a disaster recovery also covers finishing an interrupted one, unless that would drop more writes", () => {
  const continued = { ...accepted, continues: true };
  expect(recoveryChangedSince(continued, { ...continued, generation: 3 })).toBeNull();
  expect(recoveryChangedSince(continued, { ...continued, droppedSlots: 3 })).toContain('cannot be kept');
});
