/** The contexts of code that plans and installs a cluster. */

import type { HostAccess } from '../../../hosts/port/host-port.ts';
import type { LiveFleetContext } from '../../../monitoring/live/context.ts';
import type { NodeAccess } from '../../../monitoring/live/node-port.ts';
import type { ReadOnlyChangeContext } from '../../runner/change.ts';
import type { SeedSnapshots } from './seeds.ts';
import type { ProgramUploader } from './program-uploader.ts';
import type { RecentClients } from '../../../monitoring/clients/recent-clients.ts';

/** For previews, and for everything else that only inspects a cluster's hosts. */
export interface ClusterContext extends ReadOnlyChangeContext<LiveFleetContext> {
  readonly uploader: ProgramUploader;
  readonly seeds: SeedSnapshots;
  /** Reads an hour of flight records, so call it only for a change that could refuse clients. */
  readonly recentClientsOf: (clusterId: string) => Promise<RecentClients>;
  /** Replaces the default timeouts of a new cluster. */
  readonly timeouts?: { readonly heartbeatMs: number; readonly electionTimeoutMs: number } | undefined;
}

/** For code that changes hosts. */
export interface ApplyContext extends ClusterContext, LiveFleetContext {
  readonly port: HostAccess;
  readonly nodes: NodeAccess;
  /** Seconds until an operation lock on a host expires, unless it is renewed. */
  readonly lockSeconds: number;
}
