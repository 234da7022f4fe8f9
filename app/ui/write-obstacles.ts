/** Why the cluster on the screen takes no writes. The buttons that would write are then disabled, and say why. */
import { createContext } from 'react';
import type { ClusterView } from '../../electron/contract/model/model.ts';

/**
 * `data`: keys, leases and users. `service`: what a standby takes over from its source. `duties`: the part of the
 * service that a frozen cluster still carries out, such as backups and alerts, so that an operator may end it there.
 */
export type WriteKind = 'data' | 'service' | 'duties';
type Obstacles = Partial<Record<WriteKind, string | undefined>>;

export const WriteObstacles = createContext<Obstacles>({});

export function writeObstaclesOf({ name, pair }: ClusterView): Obstacles {
  if (pair?.role !== 'standby' && pair?.role !== 'frozen') return {};
  const owner = pair.successor ?? pair.source;
  const what = pair.role === 'standby' ? 'a standby' : 'frozen';
  const data = `${name} is ${what}, and accepts no writes.${owner ? ` Write to ${owner.name} instead.` : ''}`;
  // etcd has no service that a standby could take over.
  if (owner?.clusterId === undefined) return { data };
  const service = `${name} is ${what}. Make this change to ${owner.name}.`;
  return { data, service, ...(pair.role === 'standby' && { duties: service }) };
}
