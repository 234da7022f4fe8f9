/** The rows of the comparison across a network. Each is a workload of ../load/network.go, and gives a median latency. */
import type { ShownRow } from '../etcd/results.ts';

function latency(name: string, what: string): ShownRow {
  return { name, description: `${what}, ms`, figure: 'medianMs', isHigherBetter: false };
}

export const rows: readonly ShownRow[] = [
  latency('leader-put', 'put at the leader'),
  latency('leader-txn', 'transaction at the leader'),
  latency('leader-read', 'linearizable read at the leader'),
  latency('follower-put', 'put at a follower'),
  latency('follower-txn', 'transaction at a follower'),
  latency('follower-read', 'linearizable read at a follower'),
  latency('follower-lock', 'lock and unlock at a follower'),
  latency('follower-renew', 'lease renewal at a follower'),
  latency('follower-watch', "a put at the leader, until a follower's watcher has it"),
];
