import { expect, it } from 'vitest';
import { ByteAccount, ByteBudget } from '../../accounting/byte-budget.ts';
import { RequestBody } from './exchange.ts';

it.for([
  { status: 413, maxBytes: 70, budgetBytes: 1000 },
  { status: 429, maxBytes: 1000, budgetBytes: 80 },
])(
  'an HTTP body that is refused with $status returns its bytes to the memory budget at once, and only once',
  ({ status, maxBytes, budgetBytes }) => {
    const budget = new ByteBudget(budgetBytes);
    const room = new ByteAccount(budget);
    room.take(10);
    const before = budget.usedRatio;
    const body = new RequestBody({ maxBytes, room, handle: () => {}, onRefused: () => Buffer.alloc(0) });
    const statuses = [1, 2, 3, 4].map(() => body.add(Buffer.alloc(30))?.status);
    expect(statuses).toEqual([undefined, undefined, status, undefined]);
    expect(budget.usedRatio).toBe(before);
    room.close();
    expect(budget.usedRatio).toBe(0);
  },
);
