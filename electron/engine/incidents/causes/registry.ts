/**
 * The rule of each cause. An explanation names them in this order: injected faults, causes that take a node down,
 * causes that slow it down, causes that refuse clients.
 */
import { causeCatalog, type CauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { CauseRule } from './cause.ts';
import { alarmActivatedRule } from './rules/alarm-activated.ts';
import { catchUpRule } from './rules/catch-up.ts';
import { certificatesExpiredRule } from './rules/certificates-expired.ts';
import { clientHoardingRule } from './rules/client-hoarding.ts';
import { clientPortBlockedRule } from './rules/client-port-blocked.ts';
import { clientCauseRules } from './rules/client-trouble.ts';
import { clientsLoadRule } from './rules/clients-load.ts';
import { clientsUnauthorizedRule } from './rules/clients-unauthorized.ts';
import { clockSteppedRule } from './rules/clock-stepped.ts';
import { connectionStormRule } from './rules/connection-storm.ts';
import { cpuStarvedRule } from './rules/cpu-starved.ts';
import { diskFullRule } from './rules/disk-full.ts';
import { failoverRule } from './rules/failover.ts';
import { faultInjectedRule } from './rules/fault-injected.ts';
import { historyCompactedRule } from './rules/history-compacted.ts';
import { largePacketsLostRule } from './rules/large-packets-lost.ts';
import { leasesRevokedRule } from './rules/leases-revoked.ts';
import { linkCutRule } from './rules/link-cut.ts';
import { linkLossyRule } from './rules/link-lossy.ts';
import { linkSlowRule } from './rules/link-slow.ts';
import { lockHeldRule } from './rules/lock-held.ts';
import { majorityGoneRule } from './rules/majority-gone.ts';
import { memoryPressureRule } from './rules/memory-pressure.ts';
import { packetsCorruptedRule } from './rules/packets-corrupted.ts';
import { processPausedRule } from './rules/paused.ts';
import { peerRefusedRule } from './rules/peer-refused.ts';
import { quotaReachedRule } from './rules/quota-reached.ts';
import { recoveryUnfinishedRule } from './rules/recovery-unfinished.ts';
import { addressCauseRules, alarmRaisedRule, exitCauseRules } from './rules/reported.ts';
import { requestRefusedRule } from './rules/request-refused.ts';
import { slowDiskRule } from './rules/slow-disk.ts';
import { snapshotCauseRule } from './rules/snapshot.ts';
import { unheardNodeRule } from './rules/unheard.ts';

const rules: Readonly<Record<CauseName, CauseRule>> = {
  faultInjected: faultInjectedRule,
  ...exitCauseRules,
  diskFull: diskFullRule,
  memoryPressure: memoryPressureRule,
  paused: processPausedRule,
  slowDisk: slowDiskRule,
  ...addressCauseRules,
  peerRefused: peerRefusedRule,
  packetsCorrupted: packetsCorruptedRule,
  largePacketsLost: largePacketsLostRule,
  linkCut: linkCutRule,
  linkLossy: linkLossyRule,
  linkSlow: linkSlowRule,
  connectionStorm: connectionStormRule,
  cpuStarved: cpuStarvedRule,
  clientsLoad: clientsLoadRule,
  snapshot: snapshotCauseRule,
  catchUp: catchUpRule,
  failover: failoverRule,
  quotaReached: quotaReachedRule,
  clientHoarding: clientHoardingRule,
  historyCompacted: historyCompactedRule,
  leasesRevoked: leasesRevokedRule,
  lockHeld: lockHeldRule,
  ...clientCauseRules,
  alarmActivated: alarmActivatedRule,
  recoveryUnfinished: recoveryUnfinishedRule,
  certificatesExpired: certificatesExpiredRule,
  clientPortBlocked: clientPortBlockedRule,
  clientsUnauthorized: clientsUnauthorizedRule,
  requestRefused: requestRefusedRule,
  majorityGone: majorityGoneRule,
  unheard: unheardNodeRule,
  alarmRaised: alarmRaisedRule,
  clockStepped: clockSteppedRule,
};

export const causeRules = new Map(
  (Object.keys(rules) as CauseName[]).map((name) => [name, { ...causeCatalog[name], ...rules[name] }]),
);
