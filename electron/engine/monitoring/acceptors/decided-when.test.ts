import { expect, test } from 'vitest';
import type { HistoryQuestion } from '../../../contract/history.ts';
import { History } from '../telemetry/history.ts';
import { queryHistory } from '../telemetry/query.ts';
import { Frame } from '../telemetry/rings/frame.ts';
import { decidedWhen } from './decided-when.ts';

const nodeIds = ['n-test0001', 'n-test0002'];
const START = 1_800_000_000_000;

/** History with fifty minutes of samples. `decided` returns how far each node was at a second. null: no sample. */
function historyOf(decided: (second: number) => readonly [number | null, number | null]) {
  const history = new History();
  for (let second = 0; second < 3000; second++) {
    const frame = new Frame(START + second * 1000);
    for (const [at, decidedUpTo] of decided(second).entries()) frame.put(nodeIds[at] as string, { decidedUpTo });
    history.append(frame);
  }
  return { query: (question: HistoryQuestion) => queryHistory(history, question, START + 3_000_000) };
}

test('is found to the second in what is kept by the second', async () => {
  const log = historyOf((second) => [100 * second, second < 700 ? null : 100 * second - 30]);
  const at = (slot: number) => decidedWhen(log, { slot, nodeIds, nowUnixMs: START + 3_000_000 });
  expect(await at(123_450)).toEqual({ afterUnixMs: START + 1_234_000, byUnixMs: START + 1_235_000 });
  expect(await at(100)).toEqual({ afterUnixMs: START, byUnixMs: START + 1000 });
});

test('what was decided before the first sample has no lower bound; what no sample has yet came after the last', async () => {
  const log = historyOf((second) => [5000 + second, null]);
  const at = (slot: number) => decidedWhen(log, { slot, nodeIds, nowUnixMs: START + 3_000_000 });
  expect(await at(17)).toMatchObject({ afterUnixMs: null });
  expect(await at(9_999_999)).toEqual({ afterUnixMs: START + 2_999_000, byUnixMs: START + 3_000_000 });
  const silent = historyOf(() => [null, null]);
  expect(await decidedWhen(silent, { slot: 17, nodeIds, nowUnixMs: START + 3_000_000 })).toBeNull();
});

test('a period without samples makes the answer as wide as it is', async () => {
  const log = historyOf((second) => (second > 500 && second < 900 ? [null, null] : [second, null]));
  expect(await decidedWhen(log, { slot: 600, nodeIds, nowUnixMs: START + 3_000_000 })).toEqual({
    afterUnixMs: START + 500_000,
    byUnixMs: START + 900_000,
  });
});
