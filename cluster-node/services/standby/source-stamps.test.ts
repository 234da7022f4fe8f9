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

it("a standby fetches the time and author of its source cluster's revisions a page at a time, and pauses between the calls", async () => {
  const { calls, lookUp } = lookupIn(async (from) => [stampOf(from), null, stampOf(from + 2)]);
  const found = [];
  for (const revision of [5, 6, 7, 8]) found.push(await lookUp(revision));
  expect(found).toEqual([stampOf(5), null, stampOf(7), stampOf(8)]);
  expect(calls).toEqual([
    { from: 5, atMs: 0 },
    { from: 8, atMs: 20 },
  ]);
});

it('a standby stops asking for the time and author of revisions once its source cluster has answered that it keeps none', async () => {
  const { calls, lookUp } = lookupIn(async () => null);
  expect([await lookUp(5), await lookUp(6), calls.length]).toEqual([null, null, 1]);
});

it("a standby's lookup of who wrote a revision fails, instead of recording no author, if the source cluster's node lacks that revision", async () => {
  await expect(lookupIn(async () => []).lookUp(5)).rejects.toThrow('does not have revision 5');
});
