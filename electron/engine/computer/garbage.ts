import { setFlagsFromString } from 'node:v8';

/**
 * The V8 of Node 24 collects the whole heap after every 64 MB of buffers, which costs more than encrypting them. This
 * is not set at the start, because V8 rejects code that was compiled with other flags.
 */
export function spareFullCollections(): void {
  const isNode24 = /^13\..*-node\./.test(process.versions.v8);
  if (isNode24) setFlagsFromString('--external-memory-accounted-in-global-limit');
}
