/** Other words by which the command palette finds screens. */
import type { ClusterTab } from '../../route/route.ts';

export const tabAliases: Record<ClusterTab, string> = {
  overview: 'status health dashboard charts metrics graphs monitoring',
  clients: 'who calls requests traffic load slow prefixes connections users',
  nodes: 'members peers status ballot scale',
  charts: 'events history',
  alerts: 'receivers',
  log: 'slots paxos replicated entries',
  journal: 'logs messages output errors syslog',
  data: 'keys values kv etcd database browse',
  faults: 'partition isolate cut network split chaos',
  drills: 'drill game day exercise simulate report',
  settings: 'changes maintenance upgrade configuration plan apply quota timeouts destroy',
  backups: 'snapshot undo rollback recover',
  access: 'endpoints certificates tls users roles permissions authentication',
};
