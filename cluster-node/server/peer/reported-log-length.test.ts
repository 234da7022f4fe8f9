import { expect, it } from 'vitest';
import { ReportedLogLength } from './reported-log-length.ts';

it('a node tells peers the log length that it found at startup until a peer accepts its connection, and after that each new length once', () => {
  const log = { foundUpTo: 10, votedUpTo: 30 };
  const length = new ReportedLogLength(log);
  expect(length.now).toBe(10);
  length.onWelcome();
  expect([length.now, length.news(), length.news()]).toEqual([30, 30, null]);
  log.votedUpTo = 31;
  expect(length.news()).toBe(31);
});
