import { setFlagsFromString } from 'node:v8';

/**
 * In Node 24, V8 runs a full GC after every 64 MB of buffers, which costs more than encrypting them. These flags are
 * not set at startup, because V8 rejects code that was compiled with other flags.
 */
export function reduceFullGcs(): void {
  const isNode24 = /^13\..*-node\./.test(process.versions.v8);
  if (!isNode24) return;
  setFlagsFromString('--external-memory-accounted-in-global-limit');
  // These flags free used buffers after 16 MiB. Without them, a long transfer holds 200 MB of buffers.
  setFlagsFromString('--scavenger-max-new-space-capacity-mb=4');
  setFlagsFromString('--heap-growing-percent=40');
}
