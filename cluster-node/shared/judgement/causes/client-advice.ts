/**
 * Recommends the least harmful step that works when clients ask for more than the cluster allows. Raising a setting
 * comes first, unless the client is known to leak. Blocking the client comes last, and the advice says what that stops.
 * A Kubernetes API server is never limited.
 */
import { selectsKubeApiServer, KUBE_API_PRIORITY_ADVICE } from '../../contract/clients/kubernetes.ts';
import { type CapacitySettings, suggestedCapacity } from '../../contract/cluster/cluster-settings.ts';
import type { ClientDemand, AdviceStep } from './description.ts';

/** For each resource: how a client uses less of it, and the setting that provides more. */
const resources: Readonly<Record<ClientDemand['resource'], readonly [fix: string, setting?: keyof CapacitySettings]>> =
  {
    connections: ['make it reuse one connection', 'maxConnections'],
    leases: ['make it reuse or revoke the leases that it creates', 'quotaBytes'],
    keys: ['delete unneeded keys and compact the history', 'quotaBytes'],
    requestSize: ['make it send or request less data at a time', 'maxRequestBytes'],
    transactionSize: ['make it split its transactions', 'maxTxnOps'],
    watches: ['make it cancel the watches that it no longer needs, watch prefixes instead of keys, or use all nodes'],
    bufferedBytes: ['make it read its responses and send fewer concurrent requests'],
    history: ['make it keep several minutes of history, or leave compaction to the cluster'],
    requests: ['make it send fewer concurrent requests, paginate any large reads, and wait before it retries'],
  };

const raises: Readonly<Record<keyof CapacitySettings, string>> = {
  maxConnections: "If the connections are needed, raise the cluster's max-connections setting",
  quotaBytes: 'If the data is needed and the hosts have enough memory, raise the quota',
  maxRequestBytes: "If the large writes are needed, raise the cluster's max-request-bytes setting",
  maxTxnOps: "If the large transactions are needed, raise the cluster's max-txn-ops setting",
};

export const adviceOnClientLimit = (client: string | null): AdviceStep => [
  'Remove or raise the limit, unless you still intend its effect.',
  [client === null ? 'showStatus' : { kind: 'unlimitClient', client }],
];

export function adviceOnClientDemand(demand: ClientDemand = { resource: 'requests' }): AdviceStep {
  if (demand.isConsole) return ['A console sent this load. Stop its drill, import or trial load.', ['showClients']];
  const [, setting] = resources[demand.resource];
  const more = setting ? provideMore(setting, demand) : [];
  const isApiServer = selectsKubeApiServer(demand.client ?? '', demand.apiServers ?? []);
  const steps: AdviceStep[] = isApiServer
    ? [...more, ...useLessInKubernetes(demand)]
    : [...(demand.isLeak ? [useLess(demand), ...more] : [...more, useLess(demand)]), ...lastResort(demand)];
  const remedies = new Set([...steps.flatMap(([, some = []]) => some), 'showClients' as const]);
  const runbook = setting === 'quotaBytes' ? 'quota-reached' : 'clients-not-served';
  return [steps.map(([text]) => text).join(' '), [...remedies], runbook];
}

function provideMore(setting: keyof CapacitySettings, { settings, crowdedHosts }: ClientDemand): AdviceStep[] {
  if (setting === 'quotaBytes' && (crowdedHosts || (settings && settings.quotaBytes === undefined)))
    return [[`If the data is needed, free or add memory on ${crowdedHosts || 'the hosts'}.`, ['showClients']]];
  const value = settings && suggestedCapacity(setting, settings);
  if (value === null) return [];
  const kind = setting === 'quotaBytes' ? 'raiseQuota' : 'raiseSetting';
  return [[`${raises[setting]} and apply the plan.`, [{ kind, setting, ...(value && { value }) }, 'applyPlan']]];
}

function useLess({
  resource,
  client,
  isLeak,
  isEndedByLimit,
  rate = 0,
  fix = resources[resource][0],
}: ClientDemand): AdviceStep {
  if (isEndedByLimit) return [`A limit on ${client} ended the problem. Before the limit ends, ${fix}.`];
  if (client !== undefined && rate > 0)
    return [`Limit ${client}. Then ${fix}.`, [{ kind: 'limitClient', client, rate }]];
  const unknown = resources[resource][1]
    ? 'To use less, find the client and'
    : 'The responsible client is unknown. Find it and';
  const repair = `${resource === 'keys' ? 'Otherwise,' : client ? `To fix ${client},` : unknown} ${fix}.`;
  return [isLeak ? `Most connections of ${client} are unused. ${repair}` : repair, ['showClients']];
}

function lastResort({ resource, client, isEndedByLimit, rate = 0 }: ClientDemand): AdviceStep[] {
  if (client === undefined || rate > 0 || isEndedByLimit) return [];
  const limit = { kind: 'limitClient', client, rate } as const;
  const block = `As a last resort, block ${client}, which also stops its working instances`;
  if (resource !== 'leases') return [[`${block}.`, [limit]]];
  return [[`${block}, and revoke its leases.`, [limit, { kind: 'revokeLeases', client }]]];
}

function useLessInKubernetes({ client, resource }: ClientDemand): AdviceStep[] {
  const instead = resource === 'history' ? 'Raise its etcd-compaction-interval flag.' : KUBE_API_PRIORITY_ADVICE;
  const free: AdviceStep[] = resource === 'keys' ? [['Otherwise, delete unneeded Kubernetes objects.']] : [];
  return [
    ...free,
    [`${client} is a Kubernetes API server, so a limit on it can take the control plane down. ${instead}`],
  ];
}
