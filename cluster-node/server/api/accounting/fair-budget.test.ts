import { expect, test } from 'vitest';
import { FairByteBudget } from './fair-budget.ts';

function fill(budget: FairByteBudget): number {
  while (budget.take(1));
  return budget.held;
}

test("a client that is alone gets all of the node's memory budget except a reserve, which another application can use", () => {
  const whole = new FairByteBudget(8000, 7);
  const [leaky, tidy] = [whole.part().part(), whole.part().part()];
  expect(fill(leaky)).toBe(7001);
  expect([leaky.isScarce, tidy.isScarce]).toEqual([true, false]);
  expect(fill(tidy)).toBe(933);
  leaky.give(7001);
  expect(fill(tidy)).toBe(7001);
});

test('a light client gets memory although another with its name leaks it, but more addresses of that name cannot take the whole reserve', () => {
  const whole = new FairByteBudget(8000, 7);
  const application = whole.part();
  fill(application.part());
  expect(application.part().take(100)).toBe(true);
  for (let address = 0; address < 100; address++) fill(application.part());
  expect(whole.part().part().take(500)).toBe(true);
});
