/**
 * The rule of each cause. An explanation names them in this order: injected faults, causes that take a node down, causes
 * that slow it down, causes that turn clients away.
 */
import { catalog, type CauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { Cause } from './cause.ts';
import { alarmActivated } from './rules/alarm-activated.ts';
import { catchUp } from './rules/catch-up.ts';
import { certificatesExpired } from './rules/certificates-expired.ts';
import { clientHoarding } from './rules/client-hoarding.ts';
import { clientPortBlocked } from './rules/client-port-blocked.ts';
import { clientRules } from './rules/client-trouble.ts';
import { clientsLoad } from './rules/clients-load.ts';
import { clientsUnauthorized } from './rules/clients-unauthorized.ts';
import { clockStepped } from './rules/clock-stepped.ts';
import { connectionStorm } from './rules/connection-storm.ts';
import { cpuStarved } from './rules/cpu-starved.ts';
import { diskFull } from './rules/disk-full.ts';
import { failover } from './rules/failover.ts';
import { faultInjected } from './rules/fault-injected.ts';
import { historyCompacted } from './rules/history-compacted.ts';
import { largePacketsLost } from './rules/large-packets-lost.ts';
import { leasesRevoked } from './rules/leases-revoked.ts';
import { linkCut } from './rules/link-cut.ts';
import { linkLossy } from './rules/link-lossy.ts';
import { linkSlow } from './rules/link-slow.ts';
import { lockHeld } from './rules/lock-held.ts';
import { majorityGone } from './rules/majority-gone.ts';
import { memoryPressure } from './rules/memory-pressure.ts';
import { packetsCorrupted } from './rules/packets-corrupted.ts';
import { paused } from './rules/paused.ts';
import { peerRefused } from './rules/peer-refused.ts';
import { quotaReached } from './rules/quota-reached.ts';
import { addressRules, alarmRaised, exitRules } from './rules/reported.ts';
import { requestRefused } from './rules/request-refused.ts';
import { slowDisk } from './rules/slow-disk.ts';
import { snapshot } from './rules/snapshot.ts';
import { unheard } from './rules/unheard.ts';

const rules: Readonly<Record<CauseName, Cause>> = {
  faultInjected,
  ...exitRules,
  diskFull,
  memoryPressure,
  paused,
  slowDisk,
  ...addressRules,
  peerRefused,
  packetsCorrupted,
  largePacketsLost,
  linkCut,
  linkLossy,
  linkSlow,
  connectionStorm,
  cpuStarved,
  clientsLoad,
  snapshot,
  catchUp,
  failover,
  quotaReached,
  clientHoarding,
  historyCompacted,
  leasesRevoked,
  lockHeld,
  ...clientRules,
  alarmActivated,
  certificatesExpired,
  clientPortBlocked,
  clientsUnauthorized,
  requestRefused,
  majorityGone,
  unheard,
  alarmRaised,
  clockStepped,
};

export const causes = new Map(
  (Object.keys(rules) as CauseName[]).map((name) => [name, { ...catalog[name], ...rules[name] }]),
);
