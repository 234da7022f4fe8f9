import { expect, it } from 'vitest';
import type { SourceAccess } from './source.ts';
import { createStampLookup } from './source-stamps.ts';

const stampOf = (revision: number) => ({ atUnixMs: revision, author: `author of ${revision}` });

function lookupIn(stamps: SourceAccess['stamps']) {
  const calls: { from: number; atMs: number }[] = [];
  let nowMs = 0;
  const clock = { nowMs: () => nowMs, sleep: async (ms: number) => void (nowMs += ms) };
  const counted = (from: number) => {
    calls.push({ from, atMs: nowMs });
    return stamps(from);
  };
  return { calls, lookUp: createStampLookup({ stamps: counted }, clock) };
}

it("a standby asks for its source's stamps once for each page, and pauses between the calls", async () => {
  const { calls, lookUp } = lookupIn(async (from) => [stampOf(from), null, stampOf(from + 2)]);
  const found = [];
  for (const revision of [5, 6, 7, 8]) found.push(await lookUp(revision));
  expect(found).toEqual([stampOf(5), null, stampOf(7), stampOf(8)]);
  expect(calls).toEqual([
    { from: 5, atMs: 0 },
    { from: 8, atMs: 20 },
  ]);
});

it('a standby asks a source that reports no stamps only once', async () => {
  const { calls, lookUp } = lookupIn(async () => null);
  expect([await lookUp(5), await lookUp(6), calls.length]).toEqual([null, null, 1]);
});

it("a standby fails instead of dropping an author if the source's node lacks the revision", async () => {
  await expect(lookupIn(async () => []).lookUp(5)).rejects.toThrow('does not have revision 5');
});
