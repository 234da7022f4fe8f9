import { expect, test } from 'vitest';
import { createCompilerPacer } from './v8-tuning.ts';

const starved = { cpuRunMs: 30, cpuWaitMs: 800 };
const calm = { cpuRunMs: 15, cpuWaitMs: 5 };
const loaded = { cpuRunMs: 400, cpuWaitMs: 500 };

/** The flags that are set, each with its second. */
function flagsFor(...seconds: { cpuRunMs: number | null; cpuWaitMs: number | null }[]): string[] {
  const flags: string[] = [];
  let second = 0;
  const pace = createCompilerPacer((flag) => flags.push(`${second} ${flag}`));
  for (const sample of seconds) pace({ ...sample, spanMs: 1000 }, 1000 * ++second);
  return flags;
}

test("V8's optimizing compiler stays on for a node on a calm host, under load, and where the kernel reports no CPU wait times", () => {
  expect(flagsFor(calm, loaded, loaded, { cpuRunMs: null, cpuWaitMs: null })).toEqual([]);
});

test("V8's optimizing compiler is turned off until 30 s after the last second in which the node was starved of CPU", () => {
  const after = Array.from({ length: 40 }, () => calm);
  expect(flagsFor(starved, calm, starved, ...after)).toEqual(['1 --battery-saver-mode', '33 --no-battery-saver-mode']);
});

test("V8's optimizing compiler is turned on again as soon as a CPU-starved node gets enough CPU time", () => {
  expect(flagsFor(starved, loaded)).toEqual(['1 --battery-saver-mode', '2 --no-battery-saver-mode']);
});
