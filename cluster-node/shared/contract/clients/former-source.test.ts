import { expect, it } from 'vitest';
import { formerSourceAt, uncountedSourceAt } from './former-source.ts';

const known = { ...uncountedSourceAt(5, { mayLackMore: false }), foundAt: 7, lackedWrites: 2 };

it('a promoted standby counts each new revision of the cluster it replaced as a write that it lacks, even if that cluster seemed frozen', () => {
  expect(formerSourceAt(known, 10, { wasFrozen: true })).toEqual({ ...known, foundAt: 10, lackedWrites: 5 });
});

it.for([true, false])("a recovery's revision bump counts as no lost writes (frozen meanwhile: %s)", (wasFrozen) => {
  const foundAt = 1_000_000_007;
  expect(formerSourceAt(known, foundAt, { wasFrozen })).toEqual({ ...known, foundAt, mayLackMore: !wasFrozen });
});
