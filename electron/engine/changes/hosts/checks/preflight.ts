/**
 * A preflight checks hosts before a node is installed, one by one and against each other. It installs nothing and
 * leaves nothing behind. A script reads the system's state, `dd` measures the disk, and temporary listeners show
 * which hosts can reach each other.
 */
import { clientAddressOf } from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import {
  DEFAULT_ELECTION_TIMEOUT_MS,
  DEFAULT_HEARTBEAT_MS,
} from '../../../../../cluster-node/shared/contract/cluster/node-config.ts';
import type { HostCheckResult, LinkCheckResult } from '../../../../contract/changes/checks.ts';
import { nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import type { PreflightRequest } from '../../../../contract/changes/preflight.ts';
import type { HostContext } from '../../../hosts/registry/context.ts';
import { type GatheredHostFacts, listenAddressChecksOf } from '../../../hosts/registry/facts.ts';
import { runRemoteScript } from '../../../hosts/ssh/run-script.ts';
import { SshError } from '../../../hosts/ssh/basics/ssh-error.ts';
import type { HostConnection } from '../../../hosts/ssh/connection.ts';
import { elevatedExecutor } from '../../../hosts/ssh/elevation.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import { plannedHost } from '../../install/host/planned-host.ts';
import type { PlannedHost } from '../../install/plan/cluster-plan.ts';
import { checkLinks, type LinkCheckHost } from './links.ts';
import { type DiskSyncLatency, diskSyncScript, parseDiskSyncLatency } from './probes/disk-sync.ts';
import { type HostProbeResult, parseHostProbe, hostProbeScript } from './probes/probe.ts';
import { type ClockReading, medianClockOffset } from './pure/clock-items.ts';
import { hostChecks, unresponsiveHostChecks, unreachableHostChecks } from './pure/host-items.ts';

export interface PreflightReport {
  readonly hosts: { readonly hostId: string; readonly items: HostCheckResult[] }[];
  readonly links: LinkCheckResult[];
}

interface Seen {
  readonly hostId: string;
  readonly planned: PlannedHost;
  readonly connection: HostConnection;
  readonly gathered: GatheredHostFacts;
  readonly probe: HostProbeResult;
  readonly sync: DiskSyncLatency | null;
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
export async function runPreflight(
  deps: HostContext,
  request: PreflightRequest,
  signal: AbortSignal,
): Promise<PreflightReport> {
  const hostIds = [...new Set(request.hostIds)];
  for (const hostId of hostIds) deps.hosts.get(hostId);
  const machines: Machines = new Map();
  const inspections = await Promise.all(hostIds.map((hostId) => inspect(deps, { hostId, request, signal, machines })));
  const seen = inspections.flatMap((inspection) => (Array.isArray(inspection) ? [] : [inspection]));
  const links = await checkLinks(seen.map(asLinkHost), signal, request.heartbeatMs);
  const median = medianClockOffset(hostIds.map((hostId) => deps.hosts.view(hostId).clockOffsetMs));
  const hosts = await Promise.all(
    inspections.map(async (inspection, at) => {
      const hostId = hostIds[at] as string;
      const clock: ClockReading = { ...median, offsetMs: deps.hosts.view(hostId).clockOffsetMs };
      return {
        hostId,
        items: Array.isArray(inspection) ? inspection : await itemsOf(deps, { ...inspection, request, clock }),
      };
    }),
  );
  return { hosts, links };
}

/** What the first login on a machine has found. */
interface Machine {
  readonly probed: string;
  readonly sync: DiskSyncLatency | null;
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
async function inspect(deps: HostContext, at: InspectOptions): Promise<Seen | HostCheckResult[]> {
  try {
    return await inspection(deps, at);
  } catch (error) {
    if (!(error instanceof SshError) || at.signal.aborted) throw error;
    const view = deps.hosts.view(at.hostId);
    return view.reachability.state === 'reachable' ? unresponsiveHostChecks(view, error) : unreachableHostChecks(view);
  }
}

async function inspection(deps: HostContext, { hostId, request, signal, machines }: InspectOptions): Promise<Seen> {
  const { hosts } = deps;
  const gathered = await hosts.gather(hostId, signal);
  const connection = await hosts.connection(hostId, signal);
  const { name } = hosts.get(hostId);
  const ask = async (isKnownMachine: boolean) => {
    const shell = hostProbeScript(request.dataDir, { isKnownMachine });
    return runRemoteScript(connection, { name: 'preflight', effect: 'reads', shell }, { signal });
  };
  const whole = async (): Promise<Machine> => {
    const probed = await ask(false);
    return { probed, sync: await measureSync(connection, parseHostProbe(probed, name), signal) };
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
  const planned = await plannedHost(deps, hostId, request);
  return { hostId, planned, connection, gathered, probe: parseHostProbe(probed, name), sync: machine.sync };
}

function asLinkHost({ hostId, planned, connection, gathered }: Seen): LinkCheckHost {
  const node = nodeAddressesOf(planned.view);
  const { peer, client } = listenAddressChecksOf(gathered);
  const isOnlyForClients = clientAddressOf(node) !== node.address || node.listenClient !== undefined;
  const ports = [
    { port: planned.peerPort, address: node.address, own: peer },
    { port: planned.clientPort, address: clientAddressOf(node), own: client, isOnlyForClients },
  ];
  return { hostId, connection, ports, machineId: `${node.address} ${machineOf(gathered)}` };
}

/** Copies of one image have the same machine id, but different boot ids. */
function machineOf({ place, facts }: GatheredHostFacts): string {
  return [place.machineId, place.bootId, facts.hostname].join(' ');
}

/** If the folder is not writable, or `dd` is not GNU's, the result is unknown. The check does not fail. */
async function measureSync(
  connection: HostConnection,
  { rights, data }: HostProbeResult,
  signal: AbortSignal,
): Promise<DiskSyncLatency | null> {
  const script = { name: 'disk sync', effect: 'reads', shell: diskSyncScript(data.at) } as const;
  const elevation = { kind: 'sudo', password: null, needsTerminal: false } as const;
  const executor = rights === 'sudo' ? elevatedExecutor(connection, elevation) : connection;
  try {
    return parseDiskSyncLatency(
      await runRemoteScript(executor, script, { patienceMs: progressTimeoutsMs.doubtfulDisk, signal }),
    );
  } catch (error) {
    if (error instanceof SshError && error.kind === 'commandFailed') return null;
    throw error;
  }
}

async function itemsOf(
  deps: HostContext,
  of: Seen & { request: PreflightRequest; clock: ClockReading },
): Promise<HostCheckResult[]> {
  const { request } = of;
  const others = deps.store.listHosts().filter((other) => other.hostId !== of.hostId);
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
      .flatMap((nodeId) => deps.store.getMember(nodeId) ?? [])
      .map((member) => ({ ...member, cluster: deps.store.cluster(member.clusterId).name })),
    others: await Promise.all(others.map((other) => plannedHost(deps, other.hostId, request))),
  });
}
