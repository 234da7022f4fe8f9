/**
 * Half of the time for building a large state goes to the kernel, which supplies memory page by page. So other threads
 * touch the pages of the next slabs, while the event loop fills the present one.
 */
import { open } from 'node:fs/promises';
import { preallocatedSlabs } from '../../kv/slabs.ts';
import { MMAP_THRESHOLD_BYTES } from '../../storage/sizes.ts';

const SLABS_AHEAD = 2;

export async function withPreallocatedSlabs<T>(build: () => Promise<T>): Promise<T> {
  const ready: Buffer[] = [];
  let taken = 0;
  let ahead = 0;
  const take = () => {
    const slab = ready.pop();
    if (slab !== undefined) ahead -= 1;
    // Prepare no more slabs than were taken so far, because unused slabs would slow building a small state. After a
    // failure, slabs are allocated on demand.
    for (; ahead < Math.min(taken, SLABS_AHEAD); ahead++)
      touchedSlab().then(
        (touched) => ready.push(touched),
        () => undefined,
      );
    taken += 1;
    return slab;
  };
  preallocatedSlabs.take = take;
  try {
    return await build();
  } finally {
    if (preallocatedSlabs.take === take) preallocatedSlabs.take = null;
  }
}

async function touchedSlab(): Promise<Buffer> {
  const slab = Buffer.allocUnsafeSlow(MMAP_THRESHOLD_BYTES);
  const zeros = await open('/dev/zero', 'r');
  await zeros.read(slab, 0, slab.length).finally(() => zeros.close());
  return slab;
}
