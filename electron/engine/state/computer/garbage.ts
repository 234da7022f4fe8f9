import { setFlagsFromString } from 'node:v8';

/**
 * The V8 of Node 24 collects the whole heap after every 64 MB of buffers, which costs more than encrypting them. This
 * is not set at the start, because V8 rejects code that was compiled with other flags.
 */
export function reduceFullGcs(): void {
  const isNode24 = /^13\..*-node\./.test(process.versions.v8);
  if (!isNode24) return;
  setFlagsFromString('--external-memory-accounted-in-global-limit');
  // Used buffers are then freed after 16 MiB. Without these, a long transfer holds 200 MB of them.
  setFlagsFromString('--scavenger-max-new-space-capacity-mb=4');
  setFlagsFromString('--heap-growing-percent=40');
}
