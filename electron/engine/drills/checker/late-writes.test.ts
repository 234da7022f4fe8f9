import { expect, it } from 'vitest';
import { countLateWrites, type SentWrite } from './late-writes.ts';

const failed: SentWrite = { key: 'k1', calledAt: 0, failedAt: 10, position: 6 };
const later: SentWrite = { key: 'k1', calledAt: 11, failedAt: null, position: 5 };

it('a failed write that takes effect after newer writes counts as one late write, however many writes it overwrote', () => {
  expect(countLateWrites([failed, later, { ...later, position: 4 }])).toBe(1);
  expect(countLateWrites([later, failed, { ...failed, position: 7 }])).toBe(2);
});

it.each<[string, SentWrite, SentWrite]>([
  ['had no effect', { ...failed, position: null }, later],
  ['took effect before the later write', { ...failed, position: 4 }, later],
  ['was slow, but succeeded', { ...failed, failedAt: null }, later],
  ['followed a write to another key', failed, { ...later, key: 'k2' }],
  ['followed a write that was sent before the error', failed, { ...later, calledAt: 9 }],
  ['followed a write that was sent at the moment of the error', failed, { ...later, calledAt: 10 }],
  ['followed a write that also failed', failed, { ...later, failedAt: 20 }],
])('a write does not count as applied after its failure if it %s', (_, write, other) => {
  expect(countLateWrites([write, other])).toBe(0);
});
