/** Holds what really happens on the hosts to what operators have accepted. It believes nothing that a console says. */
import { readFileSync } from 'node:fs';
import { parseGenerationId } from '../../../cluster-node/shared/contract/cluster/generation.ts';
import { type Tls, tlsErrorOf } from './node/certificates.ts';
import type { AcknowledgedWrite, LockHold } from './node/clients.ts';
import type { NodeProcess } from './node/process.ts';
import type { Loss, Preview } from './order.ts';
import { type RecoveryAttempt, RecoveryChecks } from './recovery-checks.ts';
import { ServedGenerations } from './served-generations.ts';
import { inSeconds } from './story.ts';
import { BEGIN_UNIX_MS } from './virtual/timers.ts';
import type { World } from './world.ts';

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
  /** When its command ended. */
  untilMs: number;
}

export class Checks {
  /** Whether outages are put down to commands. The other checks always apply. */
  checksOutages = true;
  readonly recoveries: RecoveryChecks;
  readonly #world: World;
  /** Those of restores. */
  readonly #losses: AcceptedLoss[] = [];
  readonly #served: ServedGenerations;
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
    this.#served = new ServedGenerations(world);
    const isGivenUp = this.#isGivenUp.bind(this);
    this.recoveries = new RecoveryChecks({ world, served: this.#served, isGivenUp });
  }

  /** The operator says yes. Returns a function to call when the command has ended. */
  accept({ outage, loss }: Preview, clusterId: string | undefined) {
    const { scheduler } = this.#world;
    const accepted = typeof loss === 'object' ? { ...loss, untilMs: Number.POSITIVE_INFINITY } : null;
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

  /** A recovery was refused because no loss was accepted. A restore or a destruction may have left nothing to recover. */
  async checkLossRefusal(attempt: RecoveryAttempt): Promise<void> {
    this.#world.story.count('recoveries that need consent to a loss');
    if (this.#losses.length === 0 && this.#destroyed.size === 0) await this.recoveries.checkRefusal(attempt);
  }

  get generationsServed(): number {
    this.#served.poll();
    return this.#served.ids.length;
  }

  /** Two consoles have recovered the cluster on different hosts, and both results have served. */
  get hasTwoClusters(): boolean {
    this.#served.poll();
    return this.#served.haveRivals || this.recoveries.haveRivals;
  }

  /** Whoever sees former members may fence them, but only for a generation that has served. */
  get mayFence(): boolean {
    this.#served.poll();
    return this.#served.ids.some((id) => parseGenerationId(id).number > 1);
  }

  /** Call it after each event. The checks of writes and generations rely on what it has seen. */
  watch(): void {
    const { scheduler, nodes } = this.#world;
    const { nowMs } = scheduler;
    if (nodes.world.network.processes.size === this.#seen.running.length && nowMs < this.#seen.atMs + LOOK_EVERY_MS)
      return;
    this.#served.poll();
    const hasCrashed = this.#seen.running.some((one) => !one.isAlive && this.#world.doomed.has(one));
    this.#seen = { running: nodes.running(), atMs: nowMs };
    if (this.checksOutages) this.#checkOutages(hasCrashed);
  }

  #checkOutages(hasCrashed: boolean): void {
    const { scheduler, story, hostFailedAtMs } = this.#world;
    const { nowMs } = scheduler;
    const before = this.#withQuorum;
    this.#withQuorum = this.#world.generationsWithQuorum();
    const { newest } = this.#served;
    const isExcused = hasCrashed || this.#outagesAccepted > 0 || nowMs < hostFailedAtMs + STOP_WITHIN_MS;
    const hasClients = this.#world.clients.acknowledged.at(-1)?.generationId === newest;
    if (!before.has(newest)) this.#quorumSinceMs = nowMs;
    // A node returned, and no client saw the earlier outage end before the stop of another node was on its way.
    const isSameOutage =
      nowMs < this.#quorumSinceMs + STOP_WITHIN_MS &&
      !this.#world.clients.acknowledged.some(({ atMs }) => atMs >= this.#quorumSinceMs && atMs < nowMs - ON_ITS_WAY_MS);
    if (before.has(newest) && !this.#withQuorum.has(newest) && hasClients && !isExcused && !isSameOutage)
      story.fail('no outage without consent', 'too few voters run for a quorum, and no preview said so');
    const { isWhole, hasOutgrownQuota, clients } = this.#world;
    if (!hasOutgrownQuota && this.#seen.running.some(({ deps }) => deps.memory.isShort))
      story.fail('no outage without consent', 'a node has got a quota below its data');
    if (
      isExcused ||
      hasOutgrownQuota ||
      clients.areIdle ||
      !hasClients ||
      !isWhole ||
      !this.#withQuorum.has(newest) ||
      this.#hasMemberWithoutDisk(newest)
    )
      this.#ableSinceMs = nowMs;
    if (nowMs > Math.max(this.#ableSinceMs, clients.acknowledged.at(-1)?.atMs ?? 0) + SERVED_WITHIN_MS)
      story.fail('no outage without consent', 'a quorum runs and all hosts are there, but no client can write');
  }

  /** Such a node runs and counts towards the quorum, but its peers refuse it until it is replaced. */
  #hasMemberWithoutDisk(generationId: string): boolean {
    const beganAtMs = parseGenerationId(generationId).startedAtUnixMs - BEGIN_UNIX_MS;
    const lost = this.#world.nodesThatLostDisks.filter(({ atMs }) => atMs >= beganAtMs);
    return this.#seen.running.some(
      ({ node, deps }) =>
        node.generationId === generationId &&
        deps.membership.members.some((member) => lost.some(({ nodeId }) => nodeId === member.nodeId)),
    );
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
    if (this.#world.generationsWithQuorum(refusing).has(this.#served.newest))
      story.fail('no outage without consent', "a quorum refuses the clients' new files");
  }

  checkWrites(): void {
    this.#served.poll();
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
    const { generationId } = witness.node;
    const lost = missing.filter(
      (write) =>
        !this.#isGivenUp(write, parseGenerationId(generationId)) && !this.recoveries.excuses(write, generationId),
    );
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
    const isExcused = (one: LockHold, other: LockHold) => this.#isCutOff(one, other) || this.#isCutOff(other, one);
    const [earlier, later] = this.#world.clients.doubleHold(isExcused) ?? [];
    if (earlier === undefined || later === undefined) return;
    const detail = `${earlier.client} and ${later.client} both hold it at ${inSeconds(later.fromMs)}`;
    this.#world.story.fail('one holder of the lock', detail);
  }

  /**
   * After a rollback, a holder learns of its loss only when it next asks a node of the new generation. Its hold ends one
   * TTL after its own generation last confirmed it.
   */
  #isCutOff(older: LockHold, newer: LockHold): boolean {
    const [from, to] = [parseGenerationId(older.generationId).number, parseGenerationId(newer.generationId).number];
    const isRestored = ({ upToGeneration, untilMs }: AcceptedLoss) =>
      from <= upToGeneration && upToGeneration < to && older.confirmedAtMs < untilMs;
    return this.#losses.some(isRestored) || this.recoveries.hasRolledBack(older, newer);
  }

  /** Whether an accepted restore or destruction lets this generation lack the write. */
  #isGivenUp(write: AcknowledgedWrite, by: { clusterId: string; number: number }): boolean {
    const { clusterId } = parseGenerationId(write.generationId);
    // What is left of a cluster that was to be destroyed must still have everything.
    if (clusterId !== by.clusterId) return this.#destroyed.has(clusterId);
    return this.#losses.some(
      ({ upToGeneration, afterGeneration = 0, sinceMs = 0, untilMs }) =>
        afterGeneration < write.generation &&
        write.generation <= upToGeneration &&
        upToGeneration < by.number &&
        sinceMs <= write.atMs &&
        write.atMs < untilMs,
    );
  }
}
