import { firstConfiguration } from '../../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { expect, it } from 'vitest';
import type { SalvageSurvey } from '../../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { planSalvage } from '../../data-folders/pure/salvage-plan.ts';
import { partsNotHeld } from './held-values.ts';

const member = { memberSlot: 1, nodeId: 'n-aaaaaaaa', name: 'node-1', address: 'db1', peerPort: 1, clientPort: 2 };
const range = (from: number, upTo: number) => ({ from, upTo });
const snapshotAt = (slot: number) => ({ slot, file: 'snapshots/1' });

function diskWith(survey: Partial<SalvageSurvey>) {
  const nothing = { snapshot: null, chosen: [], accepted: [], damaged: [], configurations: [], isWhole: true };
  const chosenUpTo = survey.chosen?.at(-1)?.upTo ?? 0;
  return { memberSlot: 1, survey: { ...nothing, generationId: 'c-aaaaaaaa', chosenUpTo, ...survey } };
}

const ahead = diskWith({
  snapshot: snapshotAt(50),
  chosen: [range(51, 90)],
  accepted: [{ ...range(91, 92), ballot: 7 }],
});
const all = { withSnapshot: true, slots: [range(51, 92)] };

it.for<[string, Partial<SalvageSurvey>, object | null]>([
  ['the same values', ahead.survey, null],
  ['them behind an older snapshot', { ...ahead.survey, snapshot: snapshotAt(20), chosen: [range(21, 90)] }, null],
  ['a shorter log', { chosen: [range(1, 88)] }, { withSnapshot: false, slots: [range(89, 92)] }],
  [
    'a gap',
    { ...ahead.survey, chosen: [range(51, 59), range(61, 90)] },
    { withSnapshot: false, slots: [range(60, 60)] },
  ],
  [
    'proposals of a lower ballot',
    { chosen: [range(1, 89)], accepted: [{ ...range(90, 92), ballot: 6 }] },
    { withSnapshot: false, slots: [range(90, 92)] },
  ],
  ['a log that ends before the snapshot', { chosen: [range(1, 49)] }, all],
  ['the same slots of another generation', { ...ahead.survey, generationId: 'c-aaaaaaaa/2/5' }, all],
])('a disaster recovery uploads only missing log entries to a host that has %s', ([, own, lacking]) => {
  const plan = planSalvage([ahead], firstConfiguration([member]));
  expect(partsNotHeld(plan, [diskWith(own)])).toEqual(lacking === null ? [] : [{ disk: ahead, ...lacking }]);
});
