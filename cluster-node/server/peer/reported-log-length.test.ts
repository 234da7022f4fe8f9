import { expect, it } from 'vitest';
import { ReportedLogLength } from './reported-log-length.ts';

it('a node reports its log length at start until a hello is accepted, and then each new vote once', () => {
  const log = { foundUpTo: 10, votedUpTo: 30 };
  const length = new ReportedLogLength(log);
  expect(length.now).toBe(10);
  length.onWelcome();
  expect([length.now, length.news(), length.news()]).toEqual([30, 30, null]);
  log.votedUpTo = 31;
  expect(length.news()).toBe(31);
});
