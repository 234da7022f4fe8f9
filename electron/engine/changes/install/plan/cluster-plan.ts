/**
 * Plans a new cluster and finds what prevents it, from known facts and without contacting the hosts. Used for the
 * preview and, with new facts, for the creation itself.
 */

import {
  type ClusterSettings,
  metricsListenerOf,
} from '../../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { hostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  clientAddressOf,
  listenAddressesOf,
} from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import {
  formatDuration,
  formatList,
  roundDuration,
} from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterPlan } from '../../../../contract/changes/clusters.ts';
import { nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import type { HostView } from '../../../../contract/model/model.ts';
import type { GatheredHostFacts } from '../../../hosts/registry/facts.ts';
import { emptyLeaderSiteWarning } from '../../../monitoring/status/leader-site.ts';
import { plannedDomainTolerance, domainLossWarnings } from '../../../monitoring/status/survival.ts';
import {
  type Advice,
  advice,
  joinAdvice,
  nextStepOf,
  refusalAndWarningFields,
} from '../../../state/failures/pure/advice.ts';
import type { StoredHost } from '../../../state/store/records.ts';
import { addressFindings } from './address-fitness.ts';
import { bootStartOf } from './boot-start.ts';
import {
  type HostFitnessInput,
  judgeHostFitness,
  MIN_INSTALL_FREE_BYTES,
  objectionsToHost,
  MAX_CLOCK_OFFSET_MS,
} from './fitness.ts';
import { rebootObjections, rebootSurvivalFinding } from './lifetime-fitness.ts';

/** The part of a plan that needs no inspection of the hosts' files. */
export type PreliminaryPlan = Omit<ClusterPlan, 'title' | 'runs' | 'hash' | 'hosts' | 'changes'>;

export const DEFAULT_PEER_PORT = 2380;
export const DEFAULT_CLIENT_PORT = 2379;

export interface PlannedHost extends Pick<HostFitnessInput, 'memberPorts'> {
  readonly view: HostView;
  readonly place: StoredHost['place'];
  /** null: the host has not described itself since the engine started. */
  readonly gathered: Pick<
    GatheredHostFacts,
    'facts' | 'homeWritable' | 'homeDisk' | 'listeners' | 'life' | 'isTrial' | 'ownAddress' | 'ownClientAddress'
  > | null;
  readonly peerPort: number;
  readonly clientPort: number;
}

export interface ClusterPlanInput {
  readonly name: string;
  readonly hosts: readonly PlannedHost[];
  /** Names of existing clusters. */
  readonly takenNames: readonly string[];
  /** The number of the first node. Default: 1. */
  readonly firstSlot?: number | undefined;
  readonly place: 'home' | 'system';
  /** The operator has accepted nodes that stay down after a reboot. */
  readonly mayStayDown: boolean;
  readonly settings?: ClusterSettings;
  readonly runtimeVersion: string;
  readonly releaseVersion: string;
}

export function planCluster(input: ClusterPlanInput): PreliminaryPlan {
  const members = input.hosts.map((host, at) => ({
    hostId: host.view.hostId,
    host: host.view.name,
    nodeName: nodeNameAt(input, at),
    ...nodeAddressesOf(host.view),
    peerPort: host.peerPort,
    clientPort: host.clientPort,
  }));
  // If a host is listed twice, report only that, because other refusals would merely follow from it.
  const twice = namedTwice(input);
  if (twice.length > 0) return { name: input.name, members, puts: [], refusals: twice, warnings: [] };
  const stayingDown = input.place === 'home' ? rebootObjections(input.hosts) : [];
  const refusals = [
    ...refusalsOfWhole(input),
    ...input.hosts.flatMap((host) => refusalsOfHost(host, input)),
    ...(input.mayStayDown ? [] : stayingDown.map((text) => advice(text, { kind: 'allowStayingDown' }))),
  ];
  const warnings = [...warningsOf(input), ...(input.mayStayDown ? stayingDown : [])];
  const survival = plannedDomainTolerance(input.hosts.map(({ view }) => view));
  return {
    name: input.name,
    members,
    puts: putsOf(input),
    ...refusalAndWarningFields(refusals, [...warnings, ...domainLossWarnings(survival)]),
    ...(survival.length > 0 && { survival }),
  };
}

const nodeNameAt = ({ firstSlot = 1 }: ClusterPlanInput, at: number) => `node-${firstSlot + at}`;

function namedTwice({ hosts }: ClusterPlanInput): string[] {
  const names = hosts.map(({ view }) => view.name);
  const repeated = new Set(names.filter((name, at) => names.indexOf(name) < at));
  return [...repeated].map((name) => `${name} is listed twice; a host can run only one node of a cluster.`);
}

function putsOf(input: ClusterPlanInput): string[] {
  const isHome = input.place === 'home';
  const place = isHome ? hostPaths('home', '~') : hostPaths('system');
  return input.hosts.flatMap((host, at) => [
    `${host.view.name}: the Node ${input.runtimeVersion} runtime in ${place.runtime(input.runtimeVersion)}`,
    `${host.view.name}: the node program ${input.releaseVersion} in ${place.release(input.releaseVersion)}`,
    `${host.view.name}: ${nodeNameAt(input, at)} with its configuration, certificates${isHome ? ', log and data' : ''} in ${place.nodesDir}/`,
    `${host.view.name}: ${isHome ? 'one supervisor and one node process' : 'one systemd unit'}, listening on ${describePorts(host)}${alsoListening(input, host)}`,
    ...(isHome ? alsoAtBoot(host) : []),
  ]);
}

function describePorts({ view, peerPort, clientPort }: PlannedHost): string {
  const node = nodeAddressesOf(view);
  const { peer, client } = listenAddressesOf(node);
  if (new Set([peer, client, node.address, clientAddressOf(node)]).size === 1)
    return `${peer} ports ${peerPort} (peers) and ${clientPort} (clients)`;
  const as = (advertised: string, listen: string) => (advertised === listen ? '' : `, who connect to ${advertised}`);
  return `${peer} port ${peerPort} (peers${as(node.address, peer)}) and ${client} port ${clientPort} (clients${as(clientAddressOf(node), client)})`;
}

function alsoAtBoot({ view, gathered }: PlannedHost): string[] {
  if (gathered === null) return [];
  const start = bootStartOf(gathered.life);
  const { user } = gathered.facts;
  if (start === 'cron') return [`${view.name}: a line in the crontab of ${user}, which starts the node after a reboot`];
  return start === 'linger' ? [`${view.name}: lingering for ${user}, so that the node survives logout and reboot`] : [];
}

function alsoListening({ settings }: ClusterPlanInput, { view }: PlannedHost): string {
  const metrics = metricsListenerOf(settings, listenAddressesOf(nodeAddressesOf(view)).client);
  return metrics === null ? '' : `, and on ${metrics.address} port ${metrics.port} (metrics, without certificates)`;
}

function refusalsOfWhole(input: ClusterPlanInput): string[] {
  const refusals = emptyLeaderSiteWarning(
    input.settings?.leaderSite,
    input.hosts.map(({ view }) => view),
  );
  if (input.takenNames.includes(input.name))
    refusals.push(`A cluster named ${input.name} already exists; choose another name.`);
  for (const [first, second] of pairs(input.hosts)) {
    if (isSameMachineAndHome(first, second))
      refusals.push(
        `${first.view.name} and ${second.view.name} are the same machine and the same login: one failure would take down both nodes. Remove one of them.`,
      );
  }
  return refusals;
}

function refusalsOfHost(host: PlannedHost, input: ClusterPlanInput): Advice[] {
  const { name, reachability } = host.view;
  if (reachability.state !== 'reachable') {
    const why = reachability.failure?.message ?? `it is ${reachability.state}`;
    const next = reachability.failure ? nextStepOf(reachability.failure) : 'Check the host, then try again.';
    return [joinAdvice([`${name} cannot be used now: ${why.replace(/\.$/, '')}.`, next])];
  }
  if (host.gathered === null) return [`${name} has not been checked yet; check it first.`];
  return objectionsToHost(name, [
    ...judgeHostFitness(newNodeRequirements(host, host.gathered, input.place)),
    ...addressFindings(nodeAddressesOf(host.view), host.gathered),
    ...(input.place === 'home' ? [rebootSurvivalFinding(host.gathered)] : []),
  ]).refusals;
}

/** What a new node needs of the host, as far as its facts tell. */
export function newNodeRequirements(
  { view, peerPort, clientPort, memberPorts }: PlannedHost,
  gathered: NonNullable<PlannedHost['gathered']>,
  place: HostFitnessInput['place'],
): HostFitnessInput {
  const home = { path: gathered.facts.home, disk: gathered.homeDisk, neededBytes: MIN_INSTALL_FREE_BYTES };
  const programs = place === 'home' ? home : null;
  const listen = listenAddressesOf(nodeAddressesOf(view));
  return { place, gathered, programs, data: null, listen, ports: [peerPort, clientPort], memberPorts };
}

function warningsOf(input: ClusterPlanInput): Advice[] {
  const warnings: Advice[] = [];
  const size = input.hosts.length;
  if (size < 3)
    warnings.push(`With ${size === 1 ? 'one node' : 'two nodes'} the cluster tolerates no failure; use three or more.`);
  else if (size % 2 === 0)
    warnings.push(`${size} nodes tolerate no more failures than ${size - 1}; use an odd number.`);
  for (const hosts of sharingMachineId(input.hosts).map((same) => same.map(({ view }) => view.name)))
    warnings.push(
      advice(
        `${formatList(hosts)} have the same machine id: they are the same machine, or copies of one image. Check the hosts to see how to generate a new id.`,
        { kind: 'checkHosts', hosts },
      ),
    );
  for (const { view } of input.hosts)
    if (view.clockOffsetMs !== null && Math.abs(view.clockOffsetMs) >= MAX_CLOCK_OFFSET_MS)
      warnings.push(
        `The clock of ${view.name} is ${formatDuration(roundDuration(Math.abs(view.clockOffsetMs)))} ${view.clockOffsetMs < 0 ? 'behind' : 'ahead of'} this computer's: the times in its log are wrong. Nodes still work. Set the clock and turn on time synchronisation.`,
      );
  return warnings;
}

/**
 * Groups of hosts with the same machine id. Ignores lab hosts, which all have this computer's id, and duplicate hosts,
 * which are refused anyway.
 */
function sharingMachineId(hosts: readonly PlannedHost[]): PlannedHost[][] {
  const known = hosts.filter(({ place, view }) => place?.machineId && view.origin !== 'lab');
  const groups = Map.groupBy(known, ({ place }) => place?.machineId);
  return [...groups.values()].filter(([first, ...others]) =>
    others.some((other) => first !== undefined && !isSameMachineAndHome(first, other)),
  );
}

/** True if machine id, boot id and home folder are equal. Copies of an image have different boot ids. */
export function isSameMachineAndHome(first: PlannedHost, second: PlannedHost): boolean {
  const [a, b] = [first.place, second.place];
  if (a === null || b === null) return false;
  const isSameHome = a.homeDevice === b.homeDevice && a.homeInode === b.homeInode;
  const hasBoot = a.bootId !== null && b.bootId !== null;
  const isSameKernel = hasBoot ? a.bootId === b.bootId : first.view.facts?.hostname === second.view.facts?.hostname;
  return isSameHome && isSameKernel && a.machineId === b.machineId;
}

function* pairs<T>(items: readonly T[]): Generator<[T, T]> {
  for (const [at, first] of items.entries()) for (const second of items.slice(at + 1)) yield [first, second];
}
