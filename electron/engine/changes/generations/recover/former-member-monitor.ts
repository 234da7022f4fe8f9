/**
 * Fences nodes of earlier generations as soon as their hosts answer, but only once the new generation has served. Until
 * then, the old nodes may be the only cluster. This also runs in a console that did not perform the recovery, once it
 * has the signed record of that generation.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Operation } from '../../../../contract/model/model.ts';
import { describeRivalGeneration } from '../../../monitoring/status/generations.ts';
import { committedGenerationOf } from '../../../state/store/pure/generation-order.ts';
import { isUnprovenGeneration } from '../../../state/store/pure/reseed-states.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import { generationOf, type StoredCluster } from '../../../state/store/records.ts';
import type { ClusterRecordSyncer } from '../../sharing/adoption/follower.ts';
import { isNodeGenerationOutdated, type OutdatedNode, fenceOutdatedNode } from '../steps/fence-outdated.ts';
import type { ProvisioningDeps } from '../../install/cluster/rollout.ts';
import { findConflictingOperation, conflictsWithOperation } from '../../runner/conflicts.ts';

const AGAIN_AFTER_MS = 10_000;
/** How long a closing engine waits for fencing, because a command may exit right after it has seen a former member. */
const STAND_DOWN_MS = 10_000;

export class FormerMemberMonitor {
  readonly #deps: ProvisioningDeps;
  readonly #follower: ClusterRecordSyncer;
  readonly #closed = new AbortController();
  /** Both are keyed by node id. */
  readonly #inFlight = new Map<string, Promise<void>>();
  readonly #notBeforeUnixMs = new Map<string, number>();

  constructor(deps: ProvisioningDeps, follower: ClusterRecordSyncer) {
    this.#follower = follower;
    this.#deps = deps;
  }

  start(): void {
    const { hosts, agents, background } = this.#deps;
    background.onStop(hosts.onChange((hostId) => this.#inspect(hostId)));
    background.onStop(agents.listen({ onSample: ({ hostId }) => this.#inspect(hostId) }));
    background.onStop(() => this.#finish());
  }

  async #finish(): Promise<void> {
    const late = setTimeout(() => this.#closed.abort(), STAND_DOWN_MS);
    await Promise.all(this.#inFlight.values());
    clearTimeout(late);
  }

  #inspect(hostId: string): void {
    const { store, hosts, clock } = this.#deps;
    if (!hosts.isReachable(hostId)) return;
    for (const member of store.listMembersOnHost(hostId)) {
      const { nodeId, clusterId } = member;
      const cluster = store.getCluster(clusterId);
      if (cluster === null || this.#inFlight.has(nodeId) || clock() < (this.#notBeforeUnixMs.get(nodeId) ?? 0))
        continue;
      const outdated = { cluster, member, generation: this.#servedOf(cluster) };
      if (!this.#mustStandDown(outdated)) continue;
      const work = this.#standDown(outdated).finally(() => {
        this.#inFlight.delete(nodeId);
        this.#notBeforeUnixMs.set(nodeId, clock() + AGAIN_AFTER_MS);
      });
      this.#inFlight.set(nodeId, work);
    }
  }

  /** Records that the generation has served. The console that began it may have been killed before it could do so. */
  async #noteServed({ clusterId, generation }: StoredCluster): Promise<void> {
    const { store, operations, seeds } = this.#deps;
    // Sync the record first, because another console may have replaced this generation.
    await this.#follower.follow(clusterId);
    const cluster = store.getCluster(clusterId);
    if (cluster === null || !isDeepStrictEqual(cluster.generation, generation)) return;
    if (this.#follower.otherConsoles(clusterId).behind || findConflictingOperation(operations, { cluster })) return;
    if (isUnprovenGeneration(cluster)) await seeds.planted(clusterId, { isEverywhere: false });
  }

  #servedOf(cluster: StoredCluster): number {
    const { store, nodes, background } = this.#deps;
    const samples = store
      .listMembers(cluster.clusterId)
      .flatMap(({ nodeId }) => nodes.observations.node(nodeId)?.sample ?? []);
    const generation = committedGenerationOf(cluster, samples);
    if (isUnprovenGeneration(cluster) && generation === generationOf(cluster))
      background.start('record that the generation has served clients', () => this.#noteServed(cluster));
    return generation;
  }

  #mustStandDown(outdated: OutdatedNode): boolean {
    const { nodes, operations } = this.#deps;
    const { cluster, member } = outdated;
    if (!isNodeGenerationOutdated(outdated, nodes.observations.node(member.nodeId)?.sample ?? null)) return false;
    // An operation may be giving this node its new data, or removing it.
    const conflictsWith = ({ nodeId }: Operation) => member.former === undefined || nodeId === member.nodeId;
    return !operations.running().some((other) => conflictsWithOperation({ cluster }, other) && conflictsWith(other));
  }

  async #standDown(outdated: OutdatedNode): Promise<void> {
    const { store, log } = this.#deps;
    const { clusterId, hostId, nodeId, name: subject, former } = outdated.member;
    const { name } = outdated.cluster;
    const about = { clusterId, hostId, nodeId, subject };
    try {
      const done = await fenceOutdatedNode(this.#deps, outdated, { signal: this.#closed.signal });
      const text = `was permanently stopped: ${name} is in generation ${outdated.generation} without it. Its data is kept`;
      if (done === 'stopped') store.appendEvent({ ...about, level: 'warn', text });
      if (done === 'rival' && !former?.isRival)
        store.appendEvent({ ...about, level: 'bad', text: describeRivalGeneration(name) });
    } catch (error) {
      // Logging is enough, because the status reports the problem for as long as it lasts.
      log.info({ node: subject, failure: failureOf(error).message }, 'a former member has not stopped yet');
    }
  }
}
