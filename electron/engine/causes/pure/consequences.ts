/** Tells what an injected fault has done from further causes. */
import type { FaultPeriod } from '../../../contract/history.ts';
import type { Named } from './cause.ts';
import { contains, endingAt, widened } from './periods.ts';
import { NEAR_MS } from './sentence.ts';

/** A node needs up to this long after a fault to start, connect and catch up. */
const AFTERMATH_MS = 15_000;

const ofLinks = ['linkCut', 'linkLossy', 'linkSlow', 'largePacketsLost', 'unheard'];
const ofClients = ['clientPortBlocked', 'requestRefused'];
const ofProcess = ['killed', 'stopped', 'failed', 'unheard'];
const ofDisk = ['slowDisk', 'diskFull', 'diskFailed', 'alarmRaised', 'failed'];
const ofCpu = ['cpuStarved', 'paused', 'slowDisk', 'linkSlow', 'clientPortBlocked', 'unheard'];
const ofAny = ['catchUp', 'majorityGone'];

/** The causes that the rules find when a fault of each kind works. null: it can do anything. */
const signs: Readonly<Record<NonNullable<FaultPeriod['kind']>, readonly string[] | null>> = {
  partition: ofLinks,
  slowLinks: ofLinks,
  lossyLinks: ofLinks,
  dropPackets: ofLinks,
  rejectPackets: ofLinks,
  losePackets: ofLinks,
  limitBandwidth: ofLinks,
  dropLargePackets: ofLinks,
  cutClients: ofClients,
  resetClients: ofClients,
  slowClients: ofClients,
  loseClientPackets: ofClients,
  limitClientBandwidth: ofClients,
  dropLargeClientPackets: ofClients,
  pause: ofCpu,
  starvedCpu: ofCpu,
  stop: ofProcess,
  kill: ofProcess,
  crashLoop: ofProcess,
  powerCut: ofProcess,
  slowDisk: ofDisk,
  stalledDisk: ofDisk,
  fullDisk: ofDisk,
  failingDisk: ofDisk,
  command: null,
};

/** Whether `one` is what `source` does, at its nodes and in its time. */
export function isConsequence(one: Named, source: Named): boolean {
  const { fault, fromUnixMs, toUnixMs } = source;
  if (fault === undefined || one.fault !== undefined) return false;
  if (!contains({ fromUnixMs: fromUnixMs - NEAR_MS, toUnixMs: toUnixMs + AFTERMATH_MS }, one)) return false;
  if (ofAny.includes(one.name)) return true;
  const { kind = 'command', nodeIds = [] } = fault;
  const isThere =
    nodeIds.length === 0 || one.nodes.length === 0 || one.nodes.some(({ nodeId }) => nodeIds.includes(nodeId));
  const beginsWithIt = contains(widened(endingAt(fromUnixMs, 0), NEAR_MS), endingAt(one.fromUnixMs, 0));
  return isThere && one.fromUnixMs <= toUnixMs && (signs[kind]?.includes(one.name) ?? beginsWithIt);
}
