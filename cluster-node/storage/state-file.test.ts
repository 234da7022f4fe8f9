import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import * as z from 'zod';
import { jsonCodec, StateFile } from './state-file.ts';

function create() {
  const folder = mkdtempSync(join(tmpdir(), 'state-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [path, warn] = [join(folder, 'count.json'), vi.fn()];
  return { folder, path, warn, file: new StateFile(path, jsonCodec(z.number()), { warn }) };
}

test.for(['', '{', '"seven"'])("a node's small state file with %j reads as null", async (text) => {
  const { path, file } = create();
  writeFileSync(path, text);
  expect([await file.read(), file.readSync()]).toEqual([null, null]);
});

test("a node's small state file that gets several new values during a disk write stores only the newest of them", async () => {
  const { file } = create();
  const first = file.write(1);
  await Promise.resolve();
  expect(new Set([first, file.write(2), file.write(3)]).size).toBe(2);
  await file.settled();
  expect(file.readSync()).toBe(3);
  await file.write(null);
  expect(await file.read()).toBeNull();
});

test("a failed write of a node's small state file is reported, and the next write works again", async () => {
  const { folder, file, warn } = create();
  rmSync(folder, { recursive: true });
  await expect(file.write(1)).rejects.toMatchObject({ code: 'ENOENT' });
  mkdirSync(folder);
  await file.write(2);
  expect(await file.read()).toBe(2);
  expect(warn).toHaveBeenCalledOnce();
});
