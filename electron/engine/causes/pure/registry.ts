/**
 * The table of causes. An explanation names them in this order: injected faults, causes that take a node down, causes
 * that slow it down.
 */
import type { Cause } from './cause.ts';
import { catchUp } from './rules/catch-up.ts';
import { clientsLoad } from './rules/clients-load.ts';
import { clockStepped } from './rules/clock-stepped.ts';
import { cpuStarved } from './rules/cpu-starved.ts';
import { diskFull } from './rules/disk-full.ts';
import { failed } from './rules/failed.ts';
import { failover } from './rules/failover.ts';
import { faultInjected } from './rules/fault-injected.ts';
import { hostRestarted } from './rules/host-restarted.ts';
import { killed } from './rules/killed.ts';
import { linkCut } from './rules/link-cut.ts';
import { linkLossy } from './rules/link-lossy.ts';
import { linkSlow } from './rules/link-slow.ts';
import { majorityGone } from './rules/majority-gone.ts';
import { outOfMemory } from './rules/out-of-memory.ts';
import { paused } from './rules/paused.ts';
import { slowDisk } from './rules/slow-disk.ts';
import { snapshot } from './rules/snapshot.ts';
import { stopped } from './rules/stopped.ts';
import { unheard } from './rules/unheard.ts';

export const causes: Readonly<Record<string, Cause>> = {
  faultInjected,
  hostRestarted,
  outOfMemory,
  killed,
  failed,
  stopped,
  diskFull,
  paused,
  slowDisk,
  linkCut,
  linkLossy,
  linkSlow,
  cpuStarved,
  clientsLoad,
  snapshot,
  catchUp,
  failover,
  majorityGone,
  unheard,
  clockStepped,
};
