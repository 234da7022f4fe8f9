import { expect, test } from 'vitest';
import { BudgetWithReserve, ByteBudget } from './byte-budget.ts';

test('a memory budget with its own reserve can take the reserved bytes although others have used up the shared budget', () => {
  const shared = new ByteBudget(100);
  const budget = new BudgetWithReserve(20, shared);
  shared.take(100);
  expect([budget.take(15), budget.isScarce, budget.take(6), budget.take(5)]).toEqual([true, false, false, true]);
  expect(budget.isScarce).toBe(true);
});

test('a memory budget takes only the bytes beyond its own reserve from the shared budget, and returns those first', () => {
  const shared = new ByteBudget(100);
  const budget = new BudgetWithReserve(20, shared);
  const ratios = [15, 30, 25, -10, -55, -5].map((bytes) => {
    if (bytes > 0) budget.take(bytes);
    else budget.give(-bytes);
    return shared.usedRatio;
  });
  expect(ratios).toEqual([0, 0.25, 0.5, 0.4, 0, 0]);
});
