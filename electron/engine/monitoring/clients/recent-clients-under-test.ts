import type { Client } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { RecentClient, RecentClients } from './recent-clients.ts';

export function recentClient(who: Partial<Client>, changed: Partial<RecentClient> = {}): RecentClient {
  const client = { address: '10.0.0.7', certificate: null, user: null, ...who };
  const figures = { requestBytes: 0, txnOps: 0, calls: 5 };
  return { client, isConnected: false, uses: [], ...figures, hasLoggedIn: false, nodeIds: ['n-1'], ...changed };
}

export function recentClients(clients: readonly RecentClient[], changed: Partial<RecentClients> = {}): RecentClients {
  return {
    clients,
    certificates: [],
    metricsClients: [],
    runningNodeIds: ['n-1'],
    isComplete: true,
    doubts: [],
    ...changed,
  };
}
