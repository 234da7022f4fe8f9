import { expect, it } from 'vitest';
import { LogChecksums } from './checksums.ts';

function upTo(last: number, kept = 8): LogChecksums {
  const checksums = new LogChecksums(kept);
  for (let slot = 0; slot <= last; slot++) checksums.note(slot, 2 ** 52 + slot);
  return checksums;
}
const known = (checksums: LogChecksums) =>
  Array.from({ length: 30 }, (_, slot) => slot).filter((slot) => checksums.at(slot) !== null);

it('a node keeps the running log checksums of its most recent slots, and drops them when an installed snapshot skips slots', () => {
  const checksums = upTo(10, 4);
  expect([known(checksums), checksums.at(7)]).toEqual([[7, 8, 9, 10], 2 ** 52 + 7]);
  checksums.note(12, 1);
  expect(known(checksums)).toEqual([12]);
});

it("saved log checksums are used only if they are intact and match the snapshot's checksum", () => {
  const saved = upTo(10).encode();
  const begun = (checksum: number, bytes: Buffer) => {
    const checksums = new LogChecksums(8);
    checksums.begin(6, checksum, bytes);
    return known(checksums);
  };
  expect(begun(2 ** 52 + 6, saved)).toEqual([3, 4, 5, 6]);
  expect(begun(1, saved)).toEqual([6]);
  expect(begun(2 ** 52 + 6, saved.subarray(0, -3))).toEqual([6]);
  expect(begun(2 ** 52 + 6, Buffer.from(saved).fill(1, 16, 17))).toEqual([6]);
});
