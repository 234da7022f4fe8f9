import { constants, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { Worker } from 'node:worker_threads';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import { DiskThread } from './disk-thread.ts';

let root: string;
let thread: DiskThread;
beforeEach(() => {
  root = temporaryDisk();
  thread = new DiskThread({ folder: root, flags: constants.O_RDWR | constants.O_DSYNC });
});
afterEach(async () => {
  await thread.close();
});

function memory(text: string): Uint8Array {
  const bytes = new Uint8Array(new SharedArrayBuffer(text.length));
  bytes.set(Buffer.from(text));
  return bytes;
}

test('the disk writer thread writes to the right offsets of two files, even with more buffers than it caches', async () => {
  const files = ['one', 'two'] as const;
  for (const file of files) writeFileSync(join(root, file), Buffer.alloc(400));
  const memories = Array.from({ length: 40 }, (_, index) => memory(`text ${String(index).padStart(4, '0')} `));
  for (const round of [0, 1])
    for (const [index, bytes] of memories.entries())
      await thread.write({ file: files[round] as string, offset: index * 10, bytes });
  const expected = memories.map((bytes) => Buffer.from(bytes).toString()).join('');
  for (const file of files) expect(readFileSync(join(root, file), 'utf8')).toBe(expected);
});

test('the disk writer thread writes only the requested part of a buffer', async () => {
  const path = join(root, 'one');
  writeFileSync(path, Buffer.alloc(8));
  await thread.write({ file: 'one', offset: 2, bytes: memory('abcdefgh').subarray(0, 3) });
  expect(readFileSync(path).toString('latin1')).toBe('\0\0abc\0\0\0');
});

test('the disk writer thread carries out a background write at once, but resolves its promise only after the caller asks for the result', async () => {
  const path = join(root, 'one');
  writeFileSync(path, '....');
  let hasEnded = false;
  const written = thread.write({ file: 'one', offset: 1, bytes: memory('x') }, false).then(() => {
    hasEnded = true;
  });
  while (thread.writingForMs(performance.now()) > 0) await new Promise((resolve) => setImmediate(resolve));
  expect(readFileSync(path, 'utf8')).toBe('.x..');
  expect(hasEnded).toBe(false);
  thread.awaitPendingWrite();
  await written;
  const slow = thread.write({ file: 'one', offset: 2, bytes: memory('y') }, false);
  thread.awaitPendingWrite();
  await slow;
  expect(readFileSync(path, 'utf8')).toBe('.xy.');
});

test('the disk writer thread returns a system error to the caller, and its next write is not affected', async () => {
  const missing = { file: 'gone', offset: 0, bytes: memory('x') };
  await expect(thread.write(missing)).rejects.toMatchObject({ code: 'ENOENT' });
  writeFileSync(join(root, 'gone'), '..');
  await thread.write(missing);
  expect(readFileSync(join(root, 'gone'), 'utf8')).toBe('x.');
  const full = { file: relative(root, '/dev/full'), offset: 0, bytes: memory('x') };
  await expect(thread.write(full)).rejects.toMatchObject({ code: 'ENOSPC' });
});

test('giving the disk writer thread a second write during the first violates an invariant, and does not disturb the first', async () => {
  writeFileSync(join(root, 'one'), '..');
  const first = thread.write({ file: 'one', offset: 0, bytes: memory('x') });
  await expect(thread.write({ file: 'one', offset: 1, bytes: memory('y') })).rejects.toMatchObject({
    name: 'InvariantError',
  });
  await first;
  expect(readFileSync(join(root, 'one'), 'utf8')).toBe('x.');
});

test('a write is pending until the disk writer thread answers, and fails if that thread dies', async () => {
  const spy = vi.spyOn(Worker.prototype, 'postMessage');
  onTestFinished(() => spy.mockRestore());
  writeFileSync(join(root, 'one'), '.');
  const write = () => thread.write({ file: 'one', offset: 0, bytes: memory('x') });
  const sinceMs = performance.now();
  expect(await write()).toBeLessThan(performance.now() - sinceMs);
  // The thread now exits at its next request, without an answer.
  (spy.mock.contexts[0] as Worker).postMessage({ kind: 'close' });
  const askedMs = performance.now();
  const pending = write();
  expect(thread.writingForMs(askedMs + 1e6)).toBeGreaterThan(0);
  expect(thread.writingForMs(askedMs + 1e6)).toBeLessThanOrEqual(1e6);
  await expect(pending).rejects.toThrow('has ended');
  await expect(write()).rejects.toThrow('has ended');
});
