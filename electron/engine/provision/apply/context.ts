/** The contexts of `provision` below its changes. */
import type { Looking } from '../../changes/change.ts';
import type { LiveContext } from '../../changes/context.ts';
import type { NodePort } from '../../changes/node-port.ts';
import type { HostPort } from '../../port/host-port.ts';
import type { Seeds } from './seeds.ts';
import type { Shipping } from './shipped-files.ts';

/** For previews, and for everything else that only looks at a cluster's hosts. */
export interface ClusterContext extends Looking<LiveContext> {
  readonly shipping: Shipping;
  readonly seeds: Seeds;
  /** Replaces the default timeouts of a new cluster. */
  readonly timeouts?: { readonly heartbeatMs: number; readonly electionTimeoutMs: number } | undefined;
}

/** For code that changes hosts. */
export interface ApplyContext extends ClusterContext, LiveContext {
  readonly port: HostPort;
  readonly nodes: NodePort;
  /** Seconds until an operation lock on a host expires, unless it is renewed. */
  readonly lockSeconds: number;
}
