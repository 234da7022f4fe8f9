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

test.for(['', '{', '"seven"'])('a state file with the content %j reads as null', async (text) => {
  const { path, file } = create();
  writeFileSync(path, text);
  expect([await file.read(), file.readSync()]).toEqual([null, null]);
});

test('a state file combines the values that arrive during a write, and stores the newest', async () => {
  const { file } = create();
  const first = file.write(1);
  await Promise.resolve();
  expect(new Set([first, file.write(2), file.write(3)]).size).toBe(2);
  await file.settled();
  expect(file.readSync()).toBe(3);
  await file.write(null);
  expect(await file.read()).toBeNull();
});

test('a state file reports a failed write, and then writes again', async () => {
  const { folder, file, warn } = create();
  rmSync(folder, { recursive: true });
  await expect(file.write(1)).rejects.toMatchObject({ code: 'ENOENT' });
  mkdirSync(folder);
  await file.write(2);
  expect(await file.read()).toBe(2);
  expect(warn).toHaveBeenCalledOnce();
});
