import { expect, test } from 'vitest';
import { BudgetWithReserve, ByteBudget } from './byte-budget.ts';

test('an account gets its reserved bytes although others have used up the shared budget', () => {
  const shared = new ByteBudget(100);
  const budget = new BudgetWithReserve(20, shared);
  shared.take(100);
  expect([budget.take(15), budget.isScarce, budget.take(6), budget.take(5)]).toEqual([true, false, false, true]);
  expect(budget.isScarce).toBe(true);
});

test('only the bytes beyond the reserve are taken from the shared budget, and they are returned first', () => {
  const shared = new ByteBudget(100);
  const budget = new BudgetWithReserve(20, shared);
  const ratios = [15, 30, 25, -10, -55, -5].map((bytes) => {
    if (bytes > 0) budget.take(bytes);
    else budget.give(-bytes);
    return shared.usedRatio;
  });
  expect(ratios).toEqual([0, 0.25, 0.5, 0.4, 0, 0]);
});
