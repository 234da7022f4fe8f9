import { expect, it } from 'vitest';
import { createTransferReporter } from './transfer.ts';

const MIB = 1 << 20;

function reported(totalBytes: number | null, seen: readonly (readonly [atMs: number, sentBytes: number])[]): string[] {
  let nowMs = 0;
  const details: string[] = [];
  const tell = createTransferReporter({ progress: (_ratio, detail) => details.push(detail ?? '') }, () => nowMs);
  for (const [atMs, sentBytes] of seen) {
    nowMs = atMs;
    tell({ sentBytes, totalBytes });
  }
  return details;
}

it('file transfer progress shows bytes, rate and time left, and the rate excludes bytes that were already at the destination', () => {
  const details = reported(100 * MIB, [
    [0, 40 * MIB],
    [500, 45 * MIB],
    [2000, 60 * MIB],
  ]);
  expect(details).toEqual(['40 MiB of 100 MiB', '45 MiB of 100 MiB', '60 MiB of 100 MiB, 10 MiB/s, 4 s left']);
});

it('the displayed rate of a file transfer reflects recent progress, not a fast beginning', () => {
  const slow = Array.from({ length: 30 }, (_, second) => [1000 + 1000 * second, (100 + second) * MIB] as const);
  expect(reported(729 * MIB, [[0, 0], ...slow]).at(-1)).toBe('129 MiB of 729 MiB, 1 MiB/s, 10 min left');
});

it('file transfer progress marks an estimated total size as such, and stops showing it once it is exceeded', () => {
  const details: string[] = [];
  const tell = createTransferReporter({ progress: (_ratio, detail) => details.push(detail ?? '') }, () => 0);
  for (const sentBytes of [40 * MIB, 101 * MIB]) tell({ sentBytes, totalBytes: 100 * MIB, isAbout: true });
  expect(details).toEqual(['40 MiB of about 100 MiB', '101 MiB']);
});

it('transfer progress shows no time left for an unknown size, and no rate while nothing arrives', () => {
  expect(
    reported(null, [
      [0, 0],
      [2000, 4 * MIB],
    ]),
  ).toEqual(['0 B', '4 MiB, 2 MiB/s']);
  expect(
    reported(100 * MIB, [
      [0, MIB],
      [5000, MIB],
    ]).at(-1),
  ).toBe('1 MiB of 100 MiB');
});
