/** The results of a preflight on one host, in the order in which an operator reads them. Pure. */
import {
  clientAddressOf,
  isWildcardAddress,
} from '../../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import type { HostCheckResult } from '../../../../../contract/changes/checks.ts';
import { nodeAddressesOf } from '../../../../../contract/model/host-network.ts';
import type { HostView } from '../../../../../contract/model/model.ts';
import type { GatheredHostFacts } from '../../../../hosts/registry/facts.ts';
import type { OwnAddressCheck } from '../../../../hosts/registry/own-address.ts';
import { remediesOf } from '../../../../state/failures/pure/advice.ts';
import { addressFindings } from '../../../install/plan/address-fitness.ts';
import { failedCheck, passedCheck, unknownCheck, warningCheck } from '../../../install/plan/check-item.ts';
import { newNodeRequirements, isSameMachineAndHome, type PlannedHost } from '../../../install/plan/cluster-plan.ts';
import { judgeHostFitness, MIN_DATA_FREE_BYTES } from '../../../install/plan/fitness.ts';
import { rebootSurvivalFinding } from '../../../install/plan/lifetime-fitness.ts';
import type { DiskSyncLatency } from '../probes/disk-sync.ts';
import type { HostProbeResult } from '../probes/probe.ts';
import { type ClockReading, hostClockChecks } from './clock-items.ts';
import { confinementChecks } from './confinement-items.ts';
import { type DiskCheckTimeouts, hostDiskChecks } from './disk-items.ts';
import { enableLingeringFix, newMachineIdFix } from './fixes.ts';
import { systemChecks } from './system-items.ts';

export interface HostCheckInput {
  readonly host: PlannedHost;
  readonly gathered: GatheredHostFacts;
  /** Planned data folder. null: below the login's home. */
  readonly dataDir: string | null;
  readonly probe: HostProbeResult;
  readonly sync: DiskSyncLatency | null;
  readonly clock: ClockReading;
  readonly limits: DiskCheckTimeouts;
  /** The other hosts of the fleet, with their last known facts. */
  readonly others: readonly PlannedHost[];
  /** The fleet's members that have a folder on this host. `hostId` is where they belong. */
  readonly members: readonly Readonly<Record<'nodeId' | 'hostId' | 'name' | 'cluster', string>>[];
}

/** Results for a host that cannot be reached. */
export function unreachableHostChecks(host: HostView): HostCheckResult[] {
  const { state, failure } = host.reachability;
  const isReached = !['unknown', 'connecting', 'unreachable'].includes(state);
  const found = failure?.message ?? state;
  const nextStep = failure?.nextStep ?? 'Check the address and the port, then check again.';
  const failed = (check: string) => ({ ...failedCheck(check, found, nextStep), ...remediesOf([failure]) });
  if (failure?.kind === 'keyFileUnreadable') return [unknownCheck('reachable', 'not tried', null), failed('login')];
  if (!isReached) return [failed('reachable')];
  return [
    passedCheck('reachable', `${host.address} port ${host.port} responds`),
    failed(state === 'authFailed' ? 'login' : 'host key'),
  ];
}

/** Results for a host that accepts the login but cannot be examined. It must not pass for a suitable host. */
export function unresponsiveHostChecks(
  { address, port }: HostView,
  why: { problem: string; command: string | null; nextStep: string },
): HostCheckResult[] {
  const found = `not checked: ${why.problem}${why.command === null ? '' : ` (command: ${why.command})`}`;
  return [
    passedCheck('reachable', `${address} port ${port} responds`),
    failedCheck('everything else', found, why.nextStep),
  ];
}

export function hostChecks(input: HostCheckInput): HostCheckResult[] {
  const { host, gathered, dataDir, probe } = input;
  const { at, fileSystem: disk } = probe.data;
  const node = nodeAddressesOf(host.view);
  // A node that listens on all interfaces is reached through the interface of its advertised address.
  const arrival = ({ resolved }: OwnAddressCheck, advertised: string) =>
    resolved === null || isWildcardAddress(resolved) ? advertised : resolved;
  const address = arrival(gathered.ownAddress, node.address);
  const clientAddress = arrival(gathered.ownClientAddress ?? gathered.ownAddress, clientAddressOf(node));
  const data =
    dataDir === null ? null : { path: dataDir, exists: at === dataDir, disk, neededBytes: MIN_DATA_FREE_BYTES };
  return [
    passedCheck('reachable', `${host.view.address} port ${host.view.port} responds`),
    passedCheck('login', `as ${gathered.facts.user}`),
    ...judgeHostFitness({ ...newNodeRequirements(host, gathered, 'home'), data }),
    ...addressFindings(node, gathered),
    ...hostDiskChecks(probe, input.sync, input.limits),
    identityItem(input),
    ...copyItems(input),
    ...confinementChecks(probe.confinement),
    ...systemChecks(gathered, probe, { address, clientAddress, ports: [host.peerPort, host.clientPort] }),
    lifetimeItem(input),
    ...hostClockChecks(input.clock, probe),
  ];
}

function lifetimeItem({ gathered, probe }: HostCheckInput): HostCheckResult {
  const item = rebootSurvivalFinding(gathered);
  return item.verdict === 'pass' || probe.rights === 'none'
    ? item
    : { ...item, fix: enableLingeringFix(gathered.facts.user) };
}

/**
 * Reports nodes whose files are here but that belong to another host. Ignores hosts on the same machine, because all
 * its users see the nodes that are installed in `system` mode.
 */
function copyItems({ host, others, members }: HostCheckInput): HostCheckResult[] {
  const copies = members.flatMap(({ nodeId, hostId, name, cluster }) => {
    const owner = others.find(({ view }) => view.hostId === hostId);
    if (owner === undefined || (host.place?.bootId != null && owner.place?.bootId === host.place.bootId)) return [];
    const isSameServer = owner.view.address === host.view.address && owner.view.port === host.view.port;
    return isSameServer ? [] : `${name} of ${cluster} (${nodeId}), which belongs on ${owner.view.name}`;
  });
  if (copies.length === 0) return [];
  const found = `the host has the keys and data of ${copies.join(', and of ')}: it is a clone, or the hosts share a home directory`;
  const nextStep =
    'On a clone, never run that node: disable the units and delete the directories that have its id in their names (in /etc/synod/nodes and /var/lib/synod, or in ~/.synod/nodes), or reinstall the machine. In a shared home directory, delete nothing and use the system installation mode.';
  return [failedCheck('copied nodes', found, nextStep)];
}

function identityItem({ host, others }: HostCheckInput): HostCheckResult {
  const twin = others.find((other) => isSameMachineAndHome(host, other));
  if (twin)
    return failedCheck(
      'machine identity',
      `the same machine and login as ${twin.view.name}`,
      `Remove ${host.view.name} or ${twin.view.name}: two nodes of a cluster must not share a machine.`,
    );
  const machineId = host.place?.machineId ?? null;
  const sibling = others.find((other) => machineId !== null && other.place?.machineId === machineId);
  const isLab = host.view.origin === 'lab' && sibling?.view.origin === 'lab';
  if (sibling && !isLab) {
    const isOneMachine = host.place?.bootId != null && host.place.bootId === sibling.place?.bootId;
    return isOneMachine
      ? warningCheck(
          'machine identity',
          `the same machine as ${sibling.view.name}, with a different home directory`,
          'One failure would take down both hosts, so use only one of them in a cluster.',
        )
      : warningCheck(
          'machine identity',
          `the same machine id as ${sibling.view.name}: the hosts are copies of one image`,
          'Generate a separate machine id for each host, because journals and DHCP leases are identified by it.',
          newMachineIdFix,
        );
  }
  return passedCheck('machine identity', machineId ?? 'no machine id; identified by host name and home directory');
}
