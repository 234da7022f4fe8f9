/**
 * Protects other clusters that share a host. A command that stops nodes may take down the whole host, and the drill's
 * consent does not cover those clusters.
 */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { maintenanceTtlBounds } from '../../../../cluster-node/shared/contract/services/maintenance.ts';
import {
  type HostNodes,
  type HostNodesDeps,
  hiddenNodesError,
  nodesOnHost,
  describeHostNodes,
} from '../../changes/hosts/maintenance/host-nodes.ts';
import {
  type MaintenanceLockDeps,
  MaintenanceLocks,
  type MaintenanceLockWaitOptions,
} from '../../changes/hosts/maintenance/maintenance-locks.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { type DrillActionOf, DRILL_RECOVERY_TIMEOUT_MS } from '../file/actions.ts';

/** Do not wait for a lock, because the step is retried automatically. */
const atOnce = (signal: AbortSignal): MaintenanceLockWaitOptions => ({ waitMs: 0, signal, report: { progress() {} } });

export class SharedHostLocks {
  readonly #deps: HostNodesDeps & MaintenanceLockDeps;
  readonly #clusterId: string;
  readonly #taken: MaintenanceLocks[] = [];

  constructor(deps: HostNodesDeps & MaintenanceLockDeps, clusterId: string) {
    this.#deps = deps;
    this.#clusterId = clusterId;
  }

  /** For the preview of a drill whose commands may stop nodes on these hosts. */
  async warnings(hostIds: readonly string[]): Promise<string[]> {
    const { store } = this.#deps;
    return (await this.#othersOn(hostIds)).flatMap((found) => {
      const others = [
        ...found.members.map(({ name, clusterId }) => `${name} of ${store.cluster(clusterId).name}`),
        ...found.unlisted.map(({ title }) => title),
      ];
      const shared = `${found.host} also has ${formatList(others)}. A command stops a node there only while every other cluster can spare the host.`;
      return [...(others.length > 0 ? [shared] : []), ...describeHostNodes({ ...found, unlisted: [] })];
    });
  }

  /** Takes the maintenance locks of the other clusters. Throws FailureError. */
  async reserve(
    { stops, ttlMs }: Pick<DrillActionOf<'command'>, 'stops' | 'ttlMs'>,
    signal: AbortSignal,
  ): Promise<void> {
    const request = {
      forMs: Math.min(ttlMs + DRILL_RECOVERY_TIMEOUT_MS, maintenanceTtlBounds.max),
      allowsDegraded: true,
    };
    const hostIds = stops.map(({ hostId }) => hostId);
    for (const found of await this.#othersOn(hostIds, signal)) {
      const hidden = hiddenNodesError(found);
      if (hidden) throw hidden;
      const locks = new MaintenanceLocks(this.#deps, found);
      const isNew = await locks.take(request, atOnce(signal)).catch((error: unknown) => {
        signal.throwIfAborted();
        const failure = failureOf(error);
        const message = `it may take down ${found.host}, which another cluster cannot spare. ${failure.message}`;
        throw new FailureError({ ...failure, kind: 'refused', message }, { cause: error });
      });
      if (isNew) this.#taken.push(locks);
    }
  }

  /** Never throws: a lock that cannot be released expires. */
  async release(signal: AbortSignal): Promise<void> {
    await Promise.allSettled(this.#taken.splice(0).map((locks) => locks.release(true, atOnce(signal))));
  }

  #othersOn(hostIds: readonly string[], signal?: AbortSignal): Promise<HostNodes[]> {
    const othersOn = async (hostId: string) => {
      const found = await nodesOnHost(this.#deps, hostId, signal);
      return {
        ...found,
        members: found.members.filter(({ clusterId, isLeaving }) => clusterId !== this.#clusterId && !isLeaving),
        unlisted: found.unlisted.filter(({ cluster }) => cluster?.clusterId !== this.#clusterId),
      };
    };
    return Promise.all([...new Set(hostIds)].map(othersOn));
  }
}
