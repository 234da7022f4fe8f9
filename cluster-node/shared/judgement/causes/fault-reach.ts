/** What an injected fault can do. Whatever else happens while it is active is real. */
import type { FaultKindName } from '../../contract/faults/fault-kinds.ts';
import type { CauseName } from './catalog.ts';

export interface InjectedFault {
  /** `command`: a custom fault, or one whose kind is unknown. */
  readonly kind: FaultKindName | 'command';
  /** Empty: unknown. */
  readonly nodeIds: readonly string[];
}

/** A node that is out of service also falls silent, falls behind and may cost the majority. */
const ofAbsence: CauseName[] = ['unheard', 'catchUp', 'majorityGone'];
const ofLinks: CauseName[] = ['linkCut', 'linkLossy', 'linkSlow', 'largePacketsLost', ...ofAbsence];
const ofClients: CauseName[] = [
  'clientPortBlocked',
  'requestRefused',
  'clientNetwork',
  'requestsAbandoned',
  'slowWatcher',
];
const ofProcess: CauseName[] = ['killed', 'stopped', 'failed', ...ofAbsence];
const ofDisk: CauseName[] = ['slowDisk', 'diskFull', 'diskFailed', 'alarmRaised', 'failed', ...ofAbsence];
const ofCpu: CauseName[] = ['cpuStarved', 'paused', 'slowDisk', 'linkSlow', 'clientPortBlocked', ...ofAbsence];

/** The causes that are found when a fault of each kind works. */
const reaches: Readonly<Record<FaultKindName, readonly CauseName[]>> = {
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
  slowDisk: ['slowDisk', 'catchUp'],
  stalledDisk: ['slowDisk', ...ofAbsence],
  fullDisk: ofDisk,
  failingDisk: ofDisk,
};

/** Whether the fault can lead to this cause at one of these nodes. No nodes: the cause has no place. */
export function isWithinReach({ kind, nodeIds }: InjectedFault, name: CauseName, at: readonly string[] = []): boolean {
  // Any node may have to catch up after a fault at another.
  const isThere =
    name === 'catchUp' || nodeIds.length === 0 || at.length === 0 || at.some((id) => nodeIds.includes(id));
  return isThere && (kind === 'command' || reaches[kind].includes(name));
}

/** Whether a fault of this kind leaves its nodes in service. */
export const isMildFault = (fault: InjectedFault) =>
  fault.kind === 'slowLinks' || !isWithinReach(fault, 'majorityGone');

/** Whether injected faults account for a cause at each of these nodes. No `name`: the cause is unknown. */
export function isDueToFaults(
  faults: readonly InjectedFault[] = [],
  { name, nodes }: { name: CauseName | undefined; nodes: readonly { nodeId: string; report: unknown }[] },
): boolean {
  const isReached = (node?: (typeof nodes)[number]) => {
    const isOutOfService = name === 'linkCut' || (name === undefined && node?.report === null);
    return faults.some(
      (fault) =>
        isWithinReach(fault, name ?? 'unheard', node && [node.nodeId]) && !(isOutOfService && isMildFault(fault)),
    );
  };
  return isReached() && nodes.every(isReached);
}
