/** The contexts of code that plans and installs a cluster. */

import type { HostPort } from '../../../hosts/port/host-port.ts';
import type { LiveContext } from '../../../monitoring/live/context.ts';
import type { NodePort } from '../../../monitoring/live/node-port.ts';
import type { ReadOnlyContext } from '../../runner/change.ts';
import type { SeedSnapshots } from './seeds.ts';
import type { ProgramUploader } from './program-uploader.ts';

/** For previews, and for everything else that only inspects a cluster's hosts. */
export interface ClusterContext extends ReadOnlyContext<LiveContext> {
  readonly uploader: ProgramUploader;
  readonly seeds: SeedSnapshots;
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
