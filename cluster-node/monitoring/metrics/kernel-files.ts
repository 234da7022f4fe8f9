/** Reads files of /sys and /proc whose answer may wait for a lock or a device. */
import { closeSync, openSync, readdirSync, read } from 'node:fs';

/** The paths of the kernel's file systems, which tests override. */
export interface KernelRoots {
  readonly sys: string;
  readonly proc: string;
  readonly run: string;
}

export const KERNEL_ROOTS: KernelRoots = { sys: '/sys', proc: '/proc', run: '/run' };
const READ_BYTES = 4000;

/**
 * The trimmed beginning of a file. Empty if it is gone, or may not be read. Only the read can wait, so only that goes to
 * the pool of threads: `readFile` takes several times the CPU.
 */
export function readKernelFile(path: string): Promise<string> {
  return new Promise<string>((resolve) => {
    const descriptor = openSync(path, 'r');
    const buffer = Buffer.allocUnsafe(READ_BYTES);
    read(descriptor, buffer, 0, READ_BYTES, 0, (error, length) => {
      closeSync(descriptor);
      resolve(error ? '' : buffer.toString('utf8', 0, length).trim());
    });
  }).catch(() => '');
}

/** The kernel lists a folder from memory. Empty if it is gone. */
export function listKernelFolder(folder: string): string[] {
  try {
    return readdirSync(folder).sort();
  } catch {
    return [];
  }
}

/** One at a time, so a read that hangs holds one thread of the pool. */
export async function mapSequentially<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (const item of items) results.push(await work(item));
  return results;
}
