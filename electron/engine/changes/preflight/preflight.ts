/**
 * A preflight checks hosts before a node is installed, one by one and against each other. It installs nothing and
 * leaves nothing behind. A script reads the system's state, `dd` measures the disk, and temporary listeners show
 * which hosts can reach each other.
 */
import { clientAddressOf } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import {
  DEFAULT_ELECTION_TIMEOUT_MS,
  DEFAULT_HEARTBEAT_MS,
} from '../../../../cluster-node/shared/contract/cluster/node-config.ts';
import type { CheckItem, LinkCheckResult } from '../../../contract/checks.ts';
import { nodeAddressesOf } from '../../../contract/host-network.ts';
import type { PreflightRequest } from '../../../contract/preflight.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import { type GatheredFacts, listenersOf } from '../../hosts/registry/facts.ts';
import { runScript } from '../../hosts/ssh/run-script.ts';
import { SshError } from '../../hosts/ssh/basics/ssh-error.ts';
import type { HostConnection } from '../../hosts/ssh/connection.ts';
import { elevatedExecutor } from '../../hosts/ssh/elevation.ts';
import { timeoutsMs } from '../../state/failures/limits.ts';
import { plannedHost } from '../install/host/planned-host.ts';
import type { PlannedHost } from '../install/plan/cluster-plan.ts';
import { checkLinks, type LinkHost } from './links.ts';
import { type DiskSync, diskSyncScript, parseDiskSync } from './probes/disk-sync.ts';
import { type HostProbe, parseProbe, probeScript } from './probes/probe.ts';
import { type ClockReading, medianOffset } from './pure/clock-items.ts';
import { hostChecks, unresponsiveHostChecks, unreachableHostChecks } from './pure/host-items.ts';

export interface PreflightReport {
  readonly hosts: { readonly hostId: string; readonly items: CheckItem[] }[];
  readonly links: LinkCheckResult[];
}

interface Seen {
  readonly hostId: string;
  readonly planned: PlannedHost;
  readonly connection: HostConnection;
  readonly gathered: GatheredFacts;
  readonly probe: HostProbe;
  readonly sync: DiskSync | null;
}

export const singleHostPreflight = (hostId: string): PreflightRequest => ({
  hostIds: [hostId],
  dataDir: null,
  peerPort: null,
  clientPort: null,
  heartbeatMs: null,
  electionTimeoutMs: null,
});

/** A host that cannot be reached or does not answer is a result, not an error. Throws FailureError `notFound`. */
export async function preflight(
  parts: HostContext,
  request: PreflightRequest,
  signal: AbortSignal,
): Promise<PreflightReport> {
  const hostIds = [...new Set(request.hostIds)];
  for (const hostId of hostIds) parts.hosts.get(hostId);
  const machines: Machines = new Map();
  const inspections = await Promise.all(hostIds.map((hostId) => inspect(parts, { hostId, request, signal, machines })));
  const seen = inspections.flatMap((inspection) => (Array.isArray(inspection) ? [] : [inspection]));
  const links = await checkLinks(seen.map(asLinkHost), signal, request.heartbeatMs);
  const median = medianOffset(hostIds.map((hostId) => parts.hosts.view(hostId).clockOffsetMs));
  const hosts = await Promise.all(
    inspections.map(async (inspection, at) => {
      const hostId = hostIds[at] as string;
      const clock: ClockReading = { ...median, offsetMs: parts.hosts.view(hostId).clockOffsetMs };
      return {
        hostId,
        items: Array.isArray(inspection) ? inspection : await itemsOf(parts, { ...inspection, request, clock }),
      };
    }),
  );
  return { hosts, links };
}

/** What the first login on a machine has found. */
interface Machine {
  readonly probed: string;
  readonly sync: DiskSync | null;
}

/**
 * Keyed by machine, disk and rights. Logins on the same disk would disturb each other's measurement, so only the first
 * one measures. null: it found nothing.
 */
type Machines = Map<string, Promise<Machine | null>>;

interface InspectOptions {
  readonly machines: Machines;
  readonly hostId: string;
  readonly request: PreflightRequest;
  readonly signal: AbortSignal;
}

/** The findings, or the final results if the host could not be examined. */
async function inspect(parts: HostContext, at: InspectOptions): Promise<Seen | CheckItem[]> {
  try {
    return await inspection(parts, at);
  } catch (error) {
    if (!(error instanceof SshError) || at.signal.aborted) throw error;
    const view = parts.hosts.view(at.hostId);
    return view.reachability.state === 'reachable' ? unresponsiveHostChecks(view, error) : unreachableHostChecks(view);
  }
}

async function inspection(parts: HostContext, { hostId, request, signal, machines }: InspectOptions): Promise<Seen> {
  const { hosts } = parts;
  const gathered = await hosts.gather(hostId, signal);
  const connection = await hosts.connection(hostId, signal);
  const { name } = hosts.get(hostId);
  const ask = async (isKnownMachine: boolean) => {
    const shell = probeScript(request.dataDir, { isKnownMachine });
    return runScript(connection, { name: 'preflight', effect: 'reads', shell }, { signal });
  };
  const whole = async (): Promise<Machine> => {
    const probed = await ask(false);
    return { probed, sync: await measureSync(connection, parseProbe(probed, name), signal) };
  };
  const key = [machineOf(gathered), gathered.place.homeDevice, gathered.facts.privilege].join(' ');
  const known = machines.get(key);
  const inspecting = known ?? whole();
  if (known === undefined)
    machines.set(
      key,
      inspecting.catch(() => null),
    );
  const first = await inspecting;
  const machine = first ?? (await whole());
  const probed = known === undefined || first === null ? machine.probed : `${machine.probed}\n${await ask(true)}`;
  const planned = await plannedHost(parts, hostId, request);
  return { hostId, planned, connection, gathered, probe: parseProbe(probed, name), sync: machine.sync };
}

function asLinkHost({ hostId, planned, connection, gathered }: Seen): LinkHost {
  const node = nodeAddressesOf(planned.view);
  const { peer, client } = listenersOf(gathered);
  const isOnlyForClients = clientAddressOf(node) !== node.address || node.listenClient !== undefined;
  const ports = [
    { port: planned.peerPort, address: node.address, own: peer },
    { port: planned.clientPort, address: clientAddressOf(node), own: client, isOnlyForClients },
  ];
  return { hostId, connection, ports, machineId: `${node.address} ${machineOf(gathered)}` };
}

/** Copies of one image have the same machine id, but different boot ids. */
function machineOf({ place, facts }: GatheredFacts): string {
  return [place.machineId, place.bootId, facts.hostname].join(' ');
}

/** If the folder is not writable, or `dd` is not GNU's, the result is unknown. The check does not fail. */
async function measureSync(
  connection: HostConnection,
  { rights, data }: HostProbe,
  signal: AbortSignal,
): Promise<DiskSync | null> {
  const script = { name: 'disk sync', effect: 'reads', shell: diskSyncScript(data.at) } as const;
  const elevation = { kind: 'sudo', password: null, needsTerminal: false } as const;
  const executor = rights === 'sudo' ? elevatedExecutor(connection, elevation) : connection;
  try {
    return parseDiskSync(await runScript(executor, script, { patienceMs: timeoutsMs.doubtfulDisk, signal }));
  } catch (error) {
    if (error instanceof SshError && error.kind === 'commandFailed') return null;
    throw error;
  }
}

async function itemsOf(
  parts: HostContext,
  of: Seen & { request: PreflightRequest; clock: ClockReading },
): Promise<CheckItem[]> {
  const { request } = of;
  const others = parts.store.listHosts().filter((other) => other.hostId !== of.hostId);
  return hostChecks({
    host: of.planned,
    gathered: of.gathered,
    dataDir: request.dataDir,
    probe: of.probe,
    sync: of.sync,
    clock: of.clock,
    limits: {
      heartbeatMs: request.heartbeatMs ?? DEFAULT_HEARTBEAT_MS,
      electionTimeoutMs: request.electionTimeoutMs ?? DEFAULT_ELECTION_TIMEOUT_MS,
    },
    members: of.probe.nodeIds
      .flatMap((nodeId) => parts.store.getMember(nodeId) ?? [])
      .map((member) => ({ ...member, cluster: parts.store.cluster(member.clusterId).name })),
    others: await Promise.all(others.map((other) => plannedHost(parts, other.hostId, request))),
  });
}
