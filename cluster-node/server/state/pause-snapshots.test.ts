import { expect, test } from 'vitest';
import { IdleSnapshotTrigger } from './pause-snapshots.ts';

test.for([
  { about: 'a pause after a burst', slots: [0, 3000, 3000, 3000, 3000], fileMb: 0, due: [3] },
  { about: 'steady writes', slots: [0, 3000, 3001, 3002, 3003], fileMb: 0, due: [] },
  { about: 'a short log', slots: [0, 500, 500, 500], fileMb: 0, due: [] },
  { about: 'a much larger state', slots: [0, 3000, 3000, 3000], fileMb: 600, due: [] },
  { about: 'a large compaction', slots: [0, 1, 1, 1], fileMb: 600, compactedMb: 300, due: [3] },
  { about: 'a small compaction', slots: [0, 1, 1, 1], fileMb: 600, compactedMb: 100, due: [] },
  { about: 'a start', slots: [3000, 3000, 3000, 3000], fileMb: 0, due: [] },
])('after $about, an idle node takes a snapshot at the polls $due', ({ slots, fileMb, compactedMb = 0, due }) => {
  const pauses = new IdleSnapshotTrigger({ bytesBetween: (from, to) => (to - from) * 10_000 });
  const newest = { slot: 0, fileBytes: fileMb * 1e6, compactedBytes: compactedMb * 1e6 };
  expect(slots.flatMap((slot, at) => (pauses.isDue(slot, newest, at * 300) ? at : []))).toEqual(due);
});
