import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { diskErrorExitsPathOf, recordDiskErrorExit, readDiskErrorExits } from './disk-exits.ts';

const exitAt = (atUnixMs: number) => ({ exitReason: 'diskReadOnly', atUnixMs }) as const;

function newPath(): string {
  const folder = mkdtempSync(join(tmpdir(), 'synod-exits-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return diskErrorExitsPathOf(join(folder, 'born.json'));
}

test("the file that lists a node's exits due to disk errors keeps the newest twenty", async () => {
  const path = newPath();
  const earlier = Array.from({ length: 20 }, (_, at) => exitAt(at));
  writeFileSync(path, JSON.stringify(earlier));
  recordDiskErrorExit(path, exitAt(20));
  expect(await readDiskErrorExits(path)).toEqual([...earlier.slice(1), exitAt(20)]);
});

test("the file that lists a node's exits due to disk errors reads as empty if it is damaged, and is replaced", async () => {
  const path = newPath();
  writeFileSync(path, '[{"exitRea');
  expect(await readDiskErrorExits(path)).toEqual([]);
  recordDiskErrorExit(path, exitAt(1));
  expect(await readDiskErrorExits(path)).toEqual([exitAt(1)]);
});

test("recording a node's exit due to a disk error does not throw if the file cannot be written", () => {
  expect(() => recordDiskErrorExit(join(newPath(), 'below'), exitAt(1))).not.toThrow();
});
