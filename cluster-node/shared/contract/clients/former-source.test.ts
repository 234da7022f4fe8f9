import { expect, it } from 'vitest';
import { formerSourceAt, uncountedSourceAt } from './former-source.ts';

const known = { ...uncountedSourceAt(5, { mayLackMore: false }), foundAt: 7, lackedWrites: 2 };

it('each new revision of a former source counts as a write, whatever its alarms show', () => {
  expect(formerSourceAt(known, 10, { wasFrozen: true })).toEqual({ ...known, foundAt: 10, lackedWrites: 5 });
});

it.for([true, false])('revisions that a recovery skips do not count as writes (frozen meanwhile: %s)', (wasFrozen) => {
  const foundAt = 1_000_000_007;
  expect(formerSourceAt(known, foundAt, { wasFrozen })).toEqual({ ...known, foundAt, mayLackMore: !wasFrozen });
});
