/** Holds what the clients of a pair have seen, and what its nodes hold, to the operators' consent. It asks no console. */
import { type AcknowledgedWrite, Clients } from '../node/clients.ts';
import type { NodeProcess } from '../node/process.ts';
import { inSeconds } from '../story.ts';
import { CLUSTER, type World } from '../world.ts';
import { Consents, type Sent } from './consents.ts';
import { ServiceChecks } from './service-checks.ts';
import { adminStateOf, clusterOf, isInstalledAt, quorumsIn, type Site, sourceDutyOf } from './sides.ts';

const LOOK_EVERY_MS = 500;
/** A successor has connected to its former source and frozen it, and a standby has compared its service. */
export const SETTLED_MS = 10_000;
/** A standby has given up a promotion, and thawed its source. */
export const SERVED_WITHIN_MS = 20_000;

export class PairChecks {
  readonly clients: Clients;
  readonly consents: Consents;
  readonly service: ServiceChecks;
  readonly #world: World;
  readonly #sites: readonly Site[];
  #commands = 0;
  #steadySinceMs = 0;
  #checkedWrites = 0;

  constructor(world: World, sites: readonly Site[]) {
    this.#world = world;
    this.#sites = sites;
    this.clients = new Clients(world.nodes, CLUSTER);
    this.consents = new Consents(world, this.clients.acknowledged);
    this.service = new ServiceChecks(world);
    this.#look();
  }

  /** Returns a function to call if the engine refuses the request. */
  onSent(sent: Sent): () => void {
    this.service.onSent(sent);
    return this.consents.note(sent);
  }

  async during<T>(command: () => Promise<T>): Promise<T> {
    this.#commands += 1;
    const result = await command();
    this.#commands -= 1;
    this.#steadySinceMs = this.#world.scheduler.nowMs;
    this.checkWrites();
    return result;
  }

  /** All hosts are there and connected, and each cluster has a quorum. */
  get isWhole(): boolean {
    const world = this.#world;
    const working = new Set([...quorumsIn(world).values()].flat().map(({ machine }) => machine.name));
    const works = (site: Site) => !isInstalledAt(world, site) || site.hosts.some((host) => working.has(host));
    return world.isWhole && !world.nodes.world.network.areSitesCut && this.#sites.every(works);
  }

  checkWrites(): void {
    for (const process of this.#world.nodes.running()) this.#checkReplica(process);
  }

  checkLock(): void {
    if (this.consents.allowLostLocks) return;
    this.#world.story.count("checks of a pair's lock");
    const [earlier, later] = this.clients.doubleHold() ?? [];
    if (earlier === undefined || later === undefined) return;
    const detail = `${earlier.client} and ${later.client} both hold it at ${inSeconds(later.fromMs)}`;
    this.#world.story.fail('one holder of the lock', detail);
  }

  readonly #look = (): void => {
    const { scheduler, story, nodes } = this.#world;
    const { nowMs } = scheduler;
    const { acknowledged } = this.clients;
    scheduler.after(LOOK_EVERY_MS, this.#look);
    for (const write of acknowledged.slice(this.#checkedWrites)) this.#checkOneSide(write);
    this.#checkedWrites = acknowledged.length;
    this.service.look();
    if (this.#commands > 0 || !this.isWhole) this.#steadySinceMs = nowMs;
    if (nowMs < this.#steadySinceMs + SETTLED_MS) return;
    if (!this.#hasLockedOutSuccessor()) this.consents.endSplits();
    this.service.checkOutdatedIsKnown();
    const isUnserved = nowMs > Math.max(this.#steadySinceMs, acknowledged.at(-1)?.atMs ?? 0) + SERVED_WITHIN_MS;
    if (isUnserved && nodes.running().length > 0 && !this.consents.allowOutage)
      story.fail('no outage without consent', 'all sides have a quorum and reach each other, but none takes writes');
  };

  /** A generation's turn is over once another cluster has taken a write after its own. */
  #checkOneSide(write: AcknowledgedWrite): void {
    const { acknowledged } = this.clients;
    const { generationId, calledAtMs, host } = write;
    const isOfOther = (one: AcknowledgedWrite) => clusterOf(one.generationId) !== clusterOf(generationId);
    const first = acknowledged.find((one) => one.generationId === generationId) ?? write;
    const last = acknowledged.findLast((one) => one.atMs < calledAtMs && isOfOther(one));
    if (last === undefined || last.calledAtMs <= first.atMs) return;
    // Only the first write after the other side's shows that both were open.
    if (
      acknowledged.some(
        (one) => one.generationId === generationId && one.calledAtMs > last.atMs && one.atMs < write.atMs,
      )
    )
      return;
    const { story } = this.#world;
    if (this.consents.allowBoth(generationId, last.generationId, last.atMs))
      return story.count('writes on both sides with consent');
    story.fail(
      'one side takes writes',
      `${last.host} has acknowledged a write at ${inSeconds(last.atMs)}, and ${host} one before and one after it`,
    );
  }

  /** A node must have all writes that any side had acknowledged before the last one that it has. */
  #checkReplica(witness: NodeProcess): void {
    const { story } = this.#world;
    const held = this.clients.acknowledged.filter(({ key }) => witness.valueOf(key) !== null);
    const last = held.at(-1);
    if (last === undefined) return;
    const { generationId, config, self } = witness.node;
    const missing = this.clients.missingAt(witness).filter(({ atMs }) => atMs < last.calledAtMs);
    const writers = new Set(held.map((write) => write.generationId));
    const lost = missing.filter((write) => !this.consents.allowLack(write, { generationId, writers }));
    story.count("checks of a pair's writes");
    const [first] = lost;
    if (first === undefined) return;
    const detail = `${self.name} of ${config.clusterName} lacks ${lost.length} writes; ${first.host} acknowledged the first at ${inSeconds(first.atMs)}`;
    story.fail('acknowledged writes are kept', detail);
  }

  /** A source whose CA was replaced refuses a successor that has the earlier one, so nobody can freeze it. */
  #hasLockedOutSuccessor(): boolean {
    const running = this.#world.nodes.running();
    const successors = running.filter((one) => adminStateOf(one).standby?.stage === 'promoted');
    return successors.some((one) => {
      const { clusterId, ca = '', cert = '' } = sourceDutyOf(one) ?? {};
      const source = running.filter(
        (other) => other.node.config.clusterId === clusterId && !adminStateOf(other).isClosed,
      );
      return source.length > 0 && source.every((other) => other.tlsErrorFor({ ca, cert, key: '' }) !== null);
    });
  }
}
