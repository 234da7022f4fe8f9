/** Distinguishes the consequences of an injected fault from independent causes. */
import type { CauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { FaultPeriod } from '../../../contract/monitoring/history.ts';
import { periodContains } from '../../../shared/periods.ts';
import type { NamedCause } from './cause.ts';
import { SAMPLE_SKEW_MS } from './facts.ts';

/** A node needs up to this long after a fault to start, connect and catch up. */
const AFTERMATH_MS = 15_000;

const ofLinks: CauseName[] = ['linkCut', 'linkLossy', 'linkSlow', 'largePacketsLost', 'unheard'];
const ofClients: CauseName[] = [
  'clientPortBlocked',
  'requestRefused',
  'clientNetwork',
  'requestsAbandoned',
  'slowWatcher',
];
const ofProcess: CauseName[] = ['killed', 'stopped', 'failed', 'unheard'];
const ofDisk: CauseName[] = ['slowDisk', 'diskFull', 'diskFailed', 'alarmRaised', 'failed'];
const ofCpu: CauseName[] = ['cpuStarved', 'paused', 'slowDisk', 'linkSlow', 'clientPortBlocked', 'unheard'];
const ofAny = new Set<CauseName>(['catchUp', 'majorityGone']);

/** The causes that the rules find when a fault of each kind works. null: it can do anything. */
const signs: Readonly<Record<FaultPeriod['kind'], readonly CauseName[] | null>> = {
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
  slowDisk: ['slowDisk'],
  stalledDisk: ['slowDisk', 'unheard'],
  fullDisk: ofDisk,
  failingDisk: ofDisk,
  command: null,
};

/** Whether `one` is an expected effect of the fault `source`, on the same nodes and at the same time. */
export function isConsequence(one: NamedCause, source: NamedCause): boolean {
  const { fault, fromUnixMs, toUnixMs } = source;
  if (fault === undefined || one.fault !== undefined) return false;
  if (!periodContains({ fromUnixMs: fromUnixMs - SAMPLE_SKEW_MS, toUnixMs: toUnixMs + AFTERMATH_MS }, one))
    return false;
  const { kind, nodeIds } = fault;
  // An injected delay can silence a link or cost the majority only when it begins.
  if (kind === 'slowLinks' && one.name !== 'linkSlow' && !beginsAtOnce(one, source)) return false;
  if (ofAny.has(one.name)) return signs[kind] !== ofClients;
  const isThere =
    nodeIds.length === 0 || one.nodes.length === 0 || one.nodes.some(({ nodeId }) => nodeIds.includes(nodeId));
  return isThere && one.fromUnixMs <= toUnixMs && (signs[kind]?.includes(one.name) ?? beginsAtOnce(one, source));
}

/** Whether `one` shows that the fault `source` did something. Links that slow down later may do so for another reason. */
export const showsFaultEffect = (one: NamedCause, source: NamedCause) =>
  isConsequence(one, source) && (source.fault?.kind !== 'slowLinks' || beginsAtOnce(one, source));

const beginsAtOnce = (one: NamedCause, source: NamedCause) =>
  Math.abs(one.fromUnixMs - source.fromUnixMs) <= SAMPLE_SKEW_MS;
