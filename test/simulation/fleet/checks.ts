/** Holds what really happens on the hosts to what operators have accepted. It believes nothing that a console says. */
import { readFileSync } from 'node:fs';
import {
  generationHasServed,
  parseGenerationId,
  isLaterGeneration,
} from '../../../cluster-node/shared/contract/cluster/generation.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { type Holding, holdingsOf } from './holdings.ts';
import { type Tls, tlsErrorOf } from './node/certificates.ts';
import type { AcknowledgedWrite, LockHold } from './node/clients.ts';
import type { NodeProcess } from './node/process.ts';
import type { Loss, Preview } from './order.ts';
import { inSeconds } from './story.ts';
import { BEGIN_UNIX_MS } from './virtual/timers.ts';
import type { World } from './world.ts';

/** No console can know at once that a host is back. */
const UNNOTICED_MS = 6000;
/** A host may fail between the nodes' consent to a stop and the stop, which first hands over the lead. */
const STOP_WITHIN_MS = 2000;
/** What a killed console has sent may still be carried out. */
const AFTERMATH_MS = 5000;
const LOOK_EVERY_MS = 500;
/** From the console's last look until a stop takes effect. */
const ON_ITS_WAY_MS = 100;
/** Links are connected again, and a leader is elected, well within this time. */
const SERVED_WITHIN_MS = 20_000;

interface AcceptedLoss extends Loss {
  readonly shownAtMs: number;
  /** What reachable hosts held at the preview. None of it may be lost. */
  readonly held: readonly Holding[];
  /** When its command ended. */
  untilMs: number;
}

export class Checks {
  /** Whether outages are put down to commands. The other checks always apply. */
  checksOutages = true;
  readonly #world: World;
  readonly #losses: AcceptedLoss[] = [];
  /** When each generation was first seen to have served. */
  readonly #servedAtMs = new Map<string, { generation: number; atMs: number }>();
  /** When a node of each generation was first seen to run, by the generation's id. */
  readonly #startedAtMs = new Map<string, number>();
  #outagesAccepted = 0;
  /** Since then, nothing has kept clients from writing. */
  #ableSinceMs = 0;
  #withQuorum = new Set<string>();
  #quorumSinceMs = 0;
  #seen: { readonly running: readonly NodeProcess[]; readonly atMs: number } = { running: [], atMs: 0 };
  /** Ids of the clusters whose destruction was accepted. */
  readonly #destroyed = new Set<string>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Reads the hosts before a recovery's preview does. The returned function holds that preview to them, and gives what must be kept. */
  async beforeSalvage({
    generationNumber: generation = 1,
    nodes,
  }: ClusterView): Promise<(preview: Preview) => Holding[]> {
    const { scheduler, story, clients } = this.#world;
    const fromMs = scheduler.nowMs;
    const holdings = await holdingsOf(this.#world, { generation, nodeIds: nodes.map(({ nodeId }) => nodeId) });
    const isAlone = this.#outagesAccepted === 0;
    return ({ loss, refusals = [] }) => {
      const isSteady = isAlone && this.#outagesAccepted === 0 && this.#world.isUnchangedSince(fromMs - 1000);
      if (typeof loss !== 'object' || loss.kept === undefined || refusals.length > 0 || !isSteady) return [];
      story.count("checks of a recovery's preview");
      const held = holdings.filter((one) =>
        clients.acknowledged.some(({ generationId, key }) => generationId === one.generationId && one.keys.has(key)),
      );
      const keptUpTo = loss.kept.generation < generation ? 0 : loss.kept.keptUpTo;
      const more = held.find(({ chosenUpTo }) => chosenUpTo > keptUpTo);
      if (more)
        story.fail(
          'acknowledged writes are kept',
          `the preview keeps ${keptUpTo} slots, and ${more.host} has ${more.chosenUpTo}`,
        );
      return held;
    };
  }

  /** The operator says yes. Returns a function to call when the command has ended. */
  accept(
    { outage, loss }: Preview,
    { clusterId, ...shown }: Pick<AcceptedLoss, 'shownAtMs' | 'held'> & { clusterId: string | undefined },
  ) {
    const { scheduler } = this.#world;
    const accepted = typeof loss === 'object' ? { ...loss, ...shown, untilMs: Number.POSITIVE_INFINITY } : null;
    if (accepted !== null) this.#losses.push(accepted);
    if (loss === 'cluster' && clusterId !== undefined) this.#destroyed.add(clusterId);
    const count = Number(outage === true);
    this.#outagesAccepted += count;
    return () =>
      scheduler.after(AFTERMATH_MS, () => {
        this.#outagesAccepted -= count;
        if (accepted !== null) accepted.untilMs = scheduler.nowMs;
      });
  }

  wasDestructionAccepted(clusterId: string): boolean {
    return this.#destroyed.has(clusterId);
  }

  get generationsServed(): number {
    this.#noteServed();
    return this.#servedAtMs.size;
  }

  /** Two consoles have recovered the cluster on different hosts, and both results have served. */
  get hasTwoClusters(): boolean {
    this.#noteServed();
    const numbered = [...this.#servedAtMs.keys()].map(parseGenerationId).map((id) => `${id.clusterId} ${id.number}`);
    return new Set(numbered).size < numbered.length;
  }

  /** Whoever sees former members may fence them, but only for a generation that has served. */
  get mayFence(): boolean {
    this.#noteServed();
    return [...this.#servedAtMs.values()].some(({ generation }) => generation > 1);
  }

  /** Call it after each event. The checks of writes and generations rely on what it has seen. */
  watch(): void {
    const { scheduler, nodes } = this.#world;
    const { nowMs } = scheduler;
    if (nodes.world.network.processes.size === this.#seen.running.length && nowMs < this.#seen.atMs + LOOK_EVERY_MS)
      return;
    this.#noteServed();
    const hasCrashed = this.#seen.running.some((one) => !one.isAlive && this.#world.doomed.has(one));
    this.#seen = { running: nodes.running(), atMs: nowMs };
    if (this.checksOutages) this.#checkOutages(hasCrashed);
  }

  #checkOutages(hasCrashed: boolean): void {
    const { scheduler, story, hostFailedAtMs } = this.#world;
    const { nowMs } = scheduler;
    const before = this.#withQuorum;
    this.#withQuorum = this.#world.generationsWithQuorum();
    const newest = this.#newest;
    const isExcused = hasCrashed || this.#outagesAccepted > 0 || nowMs < hostFailedAtMs + STOP_WITHIN_MS;
    const hasClients = this.#world.clients.acknowledged.at(-1)?.generationId === newest;
    if (!before.has(newest)) this.#quorumSinceMs = nowMs;
    // A node returned, and no client saw the earlier outage end before the stop of another node was on its way.
    const isSameOutage =
      nowMs < this.#quorumSinceMs + STOP_WITHIN_MS &&
      !this.#world.clients.acknowledged.some(({ atMs }) => atMs >= this.#quorumSinceMs && atMs < nowMs - ON_ITS_WAY_MS);
    if (before.has(newest) && !this.#withQuorum.has(newest) && hasClients && !isExcused && !isSameOutage)
      story.fail('no outage without consent', 'too few voters run for a quorum, and no preview said so');
    const { isWhole, hasLostDisk, hasOutgrownQuota, clients } = this.#world;
    if (!hasOutgrownQuota && this.#seen.running.some(({ deps }) => deps.memory.isShort))
      story.fail('no outage without consent', 'a node has got a quota below its data');
    if (
      isExcused ||
      hasOutgrownQuota ||
      clients.areIdle ||
      !hasClients ||
      !isWhole ||
      hasLostDisk ||
      !this.#withQuorum.has(newest)
    )
      this.#ableSinceMs = nowMs;
    if (nowMs > Math.max(this.#ableSinceMs, clients.acknowledged.at(-1)?.atMs ?? 0) + SERVED_WITHIN_MS)
      story.fail('no outage without consent', 'a quorum runs and all hosts are there, but no client can write');
  }

  /** The files that a console hands to clients must not be refused by a quorum, wherever that is. */
  checkClientFiles(paths: Tls): void {
    const { nodes, story } = this.#world;
    const read = (path: string) => readFileSync(path, 'utf8');
    const tls = { ca: read(paths.ca), cert: read(paths.cert), key: read(paths.key) };
    const refusing = nodes
      .running()
      .filter(
        ({ certificates: { client } }) =>
          client && (tlsErrorOf(tls.cert, client.ca) ?? tlsErrorOf(client.cert, tls.ca)),
      );
    if (this.#world.generationsWithQuorum(refusing).has(this.#newest))
      story.fail('no outage without consent', "a quorum refuses the clients' new files");
  }

  checkWrites(): void {
    for (const process of this.#world.nodes.running()) this.#checkReplica(process);
  }

  /** A node must have all writes that were acknowledged before the last one that it has of its own generation. */
  #checkReplica(witness: NodeProcess): void {
    const { clients, story } = this.#world;
    const last = clients.acknowledged.findLast(
      ({ generationId, key }) => generationId === witness.node.generationId && witness.valueOf(key) !== null,
    );
    if (last === undefined) return;
    const missing = clients
      .missingAt(witness)
      .filter(({ atMs, generation }) => atMs < last.calledAtMs && generation <= witness.generation);
    const lost = missing.filter((write) => !this.#mayBeLost(write, witness));
    story.count('checks of the writes');
    if (missing.length > lost.length) story.count('checks with an accepted loss');
    const [first] = lost;
    if (first === undefined) return;
    const detail = `${witness.node.self.name} in generation ${witness.generation} lacks ${lost.length} writes; the first was acknowledged at ${inSeconds(first.atMs)} in generation ${first.generation}`;
    story.fail('acknowledged writes are kept', detail);
  }

  /** Each node of a new cluster must have the writes that were acknowledged before its backup was ordered. */
  checkRestored(orderedAtMs: number): void {
    const { clients, nodes, story } = this.#world;
    for (const process of nodes.running())
      if (clients.missingAt(process).some(({ atMs }) => atMs < orderedAtMs))
        story.fail('acknowledged writes are kept', `${process.node.self.name} lacks writes of the backup`);
  }

  checkLock(): void {
    // Where writes were given up, a holder learns of that only when it next asks a node of the new generation.
    const isExcused = (...both: LockHold[]) =>
      this.#losses.some(({ upToGeneration }) => both.filter((one) => one.generation > upToGeneration).length === 1);
    const [earlier, later] = this.#world.clients.doubleHold(isExcused) ?? [];
    if (earlier === undefined || later === undefined) return;
    const detail = `${earlier.client} and ${later.client} both hold it at ${inSeconds(later.fromMs)}`;
    this.#world.story.fail('one holder of the lock', detail);
  }

  /** The id of the generation that counts. A former member may begin to serve after the one that supersedes it. */
  get #newest(): string {
    const ids = [...this.#servedAtMs.keys()];
    return ids.findLast((id) => !ids.some((other) => isLaterGeneration(other, id))) ?? '';
  }

  /** A process that has just ended may have been the only one to know. */
  #noteServed(): void {
    const { nodes, scheduler } = this.#world;
    for (const { node } of nodes.running())
      if (!this.#startedAtMs.has(node.generationId)) this.#startedAtMs.set(node.generationId, scheduler.nowMs);
    for (const { node, deps, generation } of [...this.#seen.running, ...nodes.running()])
      if (
        !this.#servedAtMs.has(node.generationId) &&
        generationHasServed(deps.loop.status().decidedUpTo, node.config.seed)
      )
        this.#servedAtMs.set(node.generationId, { generation, atMs: scheduler.nowMs });
  }

  #mayBeLost(write: AcknowledgedWrite, { node, generation }: NodeProcess): boolean {
    const { clusterId } = parseGenerationId(write.generationId);
    // What is left of a cluster that was to be destroyed must still have everything.
    if (clusterId !== node.config.clusterId) return this.#destroyed.has(clusterId);
    return this.#losses.some((loss) => {
      const { upToGeneration, afterGeneration = 0, sinceMs = 0 } = loss;
      // Another console has recovered the cluster on the hosts that are given up.
      const isOfRival =
        loss.needsLostMajority && write.generation === generation && write.generationId !== node.generationId;
      const isNamed =
        write.generation > afterGeneration &&
        (write.generation <= upToGeneration || isOfRival) &&
        write.atMs >= sinceMs;
      if (!isNamed || generation <= upToGeneration) return false;
      if (!loss.needsLostMajority) return write.atMs < loss.untilMs;
      return (
        this.#hasBegunGeneration(loss) &&
        !loss.held.some(({ keys }) => keys.has(write.key)) &&
        !this.#wasBack(write, loss)
      );
    });
  }

  /**
   * A recovery that ended without a generation of its own excuses nothing. It takes over the generation's id from an
   * interrupted attempt.
   */
  #hasBegunGeneration({ shownAtMs, untilMs }: AcceptedLoss): boolean {
    return [...this.#startedAtMs].some(([id, startedAtMs]) => {
      const { number, startedAtUnixMs } = parseGenerationId(id);
      return number > 1 && startedAtUnixMs - BEGIN_UNIX_MS <= untilMs && startedAtMs >= shownAtMs;
    });
  }

  /** The lost majority served again, within the consoles' reach, well before the recovered data did. */
  #wasBack({ atMs, generation, node }: AcknowledgedWrite, { shownAtMs, knownNodes }: AcceptedLoss): boolean {
    if (knownNodes?.includes(node) === false) return false;
    const next = [...this.#servedAtMs.values()].find((served) => served.generation > generation)?.atMs ?? 0;
    return atMs > shownAtMs && atMs < next - UNNOTICED_MS && this.#world.wasCalm({ fromMs: atMs, toMs: next });
  }
}
