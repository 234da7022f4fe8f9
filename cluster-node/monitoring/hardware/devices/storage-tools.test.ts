import { Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { STORAGE_TOOL_END_MARKER } from '../../../shared/contract/host/storage-tools.ts';
import { createStorageToolRunner } from './storage-tools.ts';

it("the disk health check starts no further external tool while one hangs, and discards that tool's late output", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const shell = new Socket();
  const write = vi.spyOn(shell, 'write').mockReturnValue(true);
  const ask = createStorageToolRunner(() => shell);
  const hanging = ask('zpool');
  await vi.advanceTimersByTimeAsync(10_000);
  expect([await hanging, await ask('dmsetup')]).toEqual(['', '']);
  expect(write).toHaveBeenCalledTimes(1);

  shell.emit('data', `late\n${STORAGE_TOOL_END_MARKER}\n`);
  const next = ask('dmsetup');
  for (const character of `fresh\n${STORAGE_TOOL_END_MARKER}\n`) shell.emit('data', character);
  expect(await next).toBe('fresh\n');
});
