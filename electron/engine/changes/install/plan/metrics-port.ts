/** Checks whether a node can listen on the cluster's metrics port, the only port that may be new to a running node. */
import {
  type ClusterSettings,
  clusterSettingsSchema,
  metricsListenerOf,
} from '../../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import {
  isWildcardAddress,
  listenAddressesOf,
  type NodeAddresses,
} from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import type { TcpListener } from '../../../hosts/registry/facts.ts';
import { type HostCheckFinding, failedCheck, blockingFinding } from './check-item.ts';
import { type HostFitnessInput, listenerOverlaps } from './fitness.ts';

export interface MetricsPortInput extends Pick<HostFitnessInput, 'memberPorts'> {
  readonly listeners: readonly TcpListener[];
  readonly cluster: { readonly name: string; readonly settings?: ClusterSettings | undefined };
  readonly member: NodeAddresses & { readonly peerPort: number; readonly clientPort: number };
  /** Other nodes of the cluster use the same network interfaces, as in a lab. */
  readonly sharesNetwork: boolean;
  /** Text of the configuration file on the host. null: the node does not run. */
  readonly runningConfig: string | null;
}

export function metricsPortProblem(input: MetricsPortInput): HostCheckFinding | null {
  const { cluster, member, runningConfig } = input;
  const { client } = listenAddressesOf(member);
  const wanted = metricsListenerOf(cluster.settings, client);
  if (wanted === null) return null;
  const { address, port } = wanted;
  const refusal = (why: string, nextStep = 'Choose another metrics port.') =>
    blockingFinding(
      'portInUse',
      failedCheck(`port ${port}`, `The metrics port ${port} of ${address} ${why}`, nextStep),
    );
  if (port === member.peerPort || port === member.clientPort) return refusal('is already the peer or client port');
  if (input.sharesNetwork && (address !== client || isWildcardAddress(address)))
    return refusal('would be shared by all nodes on this computer', 'Specify the metrics port without an address.');
  const owner = input.memberPorts.find((one) => one.port === port && one.cluster !== cluster.name);
  if (owner) return refusal(`belongs to the cluster ${owner.cluster}`);
  if (runningConfig !== null && mayListenOn(port, runningConfig)) return null;
  const isTaken = input.listeners.some((one) => one.port === port && listenerOverlaps(one.address, address));
  if (!isTaken) return null;
  return refusal(
    'is in use',
    `Stop the program that listens on it (\`ss -ltnp 'sport = :${port}'\` on the host), or choose another metrics port.`,
  );
}

/** A damaged file does not say where the node listens, and the plan that repairs it must not be refused. */
function mayListenOn(port: number, config: string): boolean {
  const settings = tryParseJson(clusterSettingsSchema, config);
  return settings === null || settings.listenMetrics?.port === port;
}
