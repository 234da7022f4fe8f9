/** A day on which a cluster has a standby. Operators make random moves, and then follow the advice until a side serves. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ORPCError } from '@orpc/server';
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import type { Remedy } from '../../../../electron/contract/model/remedies.ts';
import { issueCertificate, userLeafRequest } from '../../../../electron/engine/state/certificates/certificates.ts';
import { copyClientFiles } from '../../../fixtures/engine/client-files.ts';
import type { Checks } from '../checks.ts';
import type { Calls } from '../console.ts';
import { type Backup, backUp } from '../data-orders.ts';
import type { NodeProcess } from '../node/process.ts';
import { type Mishaps, Operator, type Point, seatAt, shareKey } from '../operator.ts';
import type { Order } from '../order.ts';
import * as order from '../orders.ts';
import { orderFor, remediesIn } from '../remedies.ts';
import { companyCa } from '../setting-orders.ts';
import { currentProcess } from '../virtual/virtual-time.ts';
import { CLUSTER, type World } from '../world.ts';
import { type Move, MOVES, PLOTS, type Scene } from './moves.ts';
import { PairChecks, SERVED_WITHIN_MS, SETTLED_MS } from './pair-checks.ts';
import * as pair from './pair-orders.ts';
import { LOADED_MS } from './service-checks.ts';
import { drawSites, isInstalledAt, type Site } from './sides.ts';

const MOST_REMEDIES = 10;
/** For two writes on a side that has just opened, and for the checks to see them. */
const AFTERMATH_MS = 3000;
/** A console has tried again to reach a host that has returned. */
const RECONNECTED_MS = 35_000;

/** All but `moves` are chances. */
const drawHabits = (random: Random) => ({
  kill: random.pick([0, 0.5]),
  fault: random.pick([0, 0, 0.4]),
  secondConsole: random.pick([0, 0.8]),
  /** Once the engine has demanded that. */
  acceptsLoss: random.pick([0.7, 1, 1]),
  /** After a move. */
  reconnects: random.pick([0.1, 0.7]),
  /** After the plot. */
  moves: random.integer(0, 3),
});

export class PairDay {
  readonly #world: World;
  /** Apart from the world's, so that one more step in a change does not change the moves. */
  readonly #random: Random;
  readonly #usual: Checks;
  readonly #checks: PairChecks;
  readonly #sites: readonly Site[];
  readonly #operators: Operator[] = [];
  readonly #first: Operator;
  readonly #habits: ReturnType<typeof drawHabits>;
  readonly #plot: readonly Move[];
  readonly #advised: string[] = [];
  #backup: Backup;

  /** `usual` checks what needs no clients, such as that looking changes nothing. */
  constructor(world: World, usual: Checks, seed: number) {
    const random = (this.#random = world.scheduler.stream(7));
    this.#world = world;
    this.#usual = usual;
    usual.checksOutages = false;
    this.#sites = drawSites(world, random);
    this.#checks = new PairChecks(world, this.#sites);
    this.#first = this.#newOperator('ann');
    this.#habits = drawHabits(random);
    this.#plot = PLOTS[seed % PLOTS.length] ?? [];
    this.#backup = { path: join(world.folder, 'backup'), orderedAtMs: 0 };
  }

  get clients() {
    return this.#checks.clients;
  }

  async play(): Promise<void> {
    const world = this.#world;
    const [random, { story }] = [this.#random, world];
    story.count('days with a pair');
    await this.#open();
    for (const move of this.#plot) await this.#make([move]);
    for (let moves = this.#habits.moves; moves > 0; moves--) await this.#make(random.shuffled(MOVES));
    if (this.#usual.hasTwoClusters) return story.count('days that end with two clusters');
    world.reconnectAll();
    world.calmDown();
    await sleep(SETTLED_MS + 2 * AFTERMATH_MS);
    await this.#mend();
    this.#checks.checkWrites();
    this.#checks.checkLock();
  }

  close(): void {
    for (const operator of this.#operators) operator.close();
  }

  /** Makes the first of these moves that is possible, and then lets some time pass. */
  async #make(moves: readonly Move[]): Promise<void> {
    const random = this.#random;
    if (this.#usual.hasTwoClusters) return;
    const scene = await this.#sceneOf(random.pick([this.#first, ...this.#operators]));
    for (const move of moves) {
      const made = move(scene);
      if (made === false) continue;
      await made;
      await sleep(AFTERMATH_MS);
      if (random.chance(this.#habits.reconnects)) this.#world.reconnectAll();
      await sleep(random.chance(0.3) ? SETTLED_MS + AFTERMATH_MS : 0);
      return;
    }
  }

  /** The source with its clients and a backup, its standby, and perhaps a second console. */
  async #open(): Promise<void> {
    const [world, first] = [this.#world, this.#first];
    const [random, { scheduler }] = [this.#random, world];
    const { clients, consents, service } = this.#checks;
    const [home, second] = this.#sites as [Site, Site];
    for (const { hosts } of this.#sites) {
      // Each site has a writer, which stays with it when it is apart.
      const location = world.hosts.all.find(({ name }) => name === hosts[0]) ?? world.farSide;
      clients.addWriter({ everyMs: 900, location, uses: ({ machine }: NodeProcess) => hosts.includes(machine.name) });
    }
    for (let count = 0; count < 2; count++) clients.addLocker({ everyMs: 2000, leaseSeconds: 8, uses: () => true });
    await first.addHosts();
    await this.#giveOnce(first, CLUSTER, order.create(home.hosts), {});
    this.#backup = { ...this.#backup, orderedAtMs: scheduler.nowMs };
    await this.#giveOnce(first, CLUSTER, backUp(this.#backup), {});
    consents.backup = { ...this.#backup, clusterId: (await first.look()).found?.clusterId ?? '' };
    const { certificate: cert, key } = await issueCertificate(await companyCa(), userLeafRequest('app'), Date.now());
    service.addClient({ ca: service.clients[0]?.ca ?? '', cert, key });
    await this.#give(first, second.cluster, pair.createStandby(second.cluster, CLUSTER, second.hosts));
    if (!random.chance(this.#habits.secondConsole)) return;
    const bob = await this.#addOperator('bob');
    for (const name of random.pick([[CLUSTER, second.cluster], [CLUSTER, second.cluster], [CLUSTER], [second.cluster]]))
      await this.#giveOnce(bob, name, order.adopt(null, name), {});
  }

  async #sceneOf(operator: Operator): Promise<Scene> {
    const world = this.#world;
    const { clusters, hosts } = await operator.use(({ fleet }) => fleet.get());
    const isFree = (site: Site) => !isInstalledAt(world, site) && !clusters.some(({ name }) => name === site.cluster);
    return {
      world,
      random: this.#random,
      backup: this.#backup,
      clients: this.#checks.service.clients,
      clusters,
      freeSite: this.#sites.find(isFree),
      hostsOf: ({ nodes }) => nodes.flatMap((node) => hosts.find(({ hostId }) => hostId === node.hostId)?.name ?? []),
      give: (cluster, given) => this.#give(operator, cluster, given),
      change: (cluster, given) => this.#change(operator, cluster, given),
      giveAtNewConsole: async (cluster, given) =>
        this.#give(await this.#addOperator(`cleo${this.#operators.length}`), cluster, given),
      followAdvice: () => this.#followAdvice(operator),
    };
  }

  async #change(operator: Operator, cluster: string, given: Order): Promise<boolean> {
    const { service } = this.#checks;
    const [fromMs, wasWhole] = [this.#world.scheduler.nowMs, this.#checks.isWhole];
    const hasSucceeded = await this.#give(operator, cluster, given, service.unfinished);
    await sleep(LOADED_MS);
    const { clusters } = await operator.use(({ fleet }) => fleet.get());
    // Another console may lack a side, or the key of a new CA.
    const isOfOwner =
      this.#operators.length === 1 && clusters.find(({ name }) => name === cluster)?.pair?.role === 'source';
    const span = { fromMs: fromMs - RECONNECTED_MS, toMs: this.#world.scheduler.nowMs };
    const wasCalm = wasWhole && this.#checks.isWhole && this.#world.wasCalm(span);
    if (hasSucceeded && isOfOwner && wasCalm) service.checkUpToDate();
    return hasSucceeded;
  }

  /** Mostly repeats a command that was killed. `unfinished` has the command from its first step until it succeeds. */
  async #give(operator: Operator, cluster: string, given: Order, unfinished = new Set<string>()): Promise<boolean> {
    const random = this.#random;
    const name = `${cluster}: ${given.title}`;
    const chosen = random.chance(this.#habits.acceptsLoss) ? given : withoutLoss(given);
    for (let mishaps = this.#mishaps(); ; mishaps = random.chance(0.3) ? this.#mishaps() : {}) {
      const state = await this.#giveOnce(operator, cluster, chosen, mishaps);
      if (state === 'succeeded') unfinished.delete(name);
      if (state === 'killed' || state === 'failed') unfinished.add(name);
      if (state !== 'killed' || random.chance(0.15)) return state === 'succeeded';
      await sleep(random.gap(3000));
    }
  }

  async #giveOnce(operator: Operator, cluster: string, given: Order, mishaps: Mishaps) {
    const { state } = await this.#checks.during(() => operator.give(this.#at(operator, cluster, given), mishaps));
    this.#world.story.count(`${given.title.split(/[ ,]/)[0]} in a pair ${state}`);
    if (state === 'succeeded') await this.#handOutFiles(operator, cluster);
    return state;
  }

  /** The same order for the cluster of this name. The checks see each request that it sends. */
  #at(operator: Operator, cluster: string, given: Order): Order {
    return {
      title: `${cluster}: ${given.title}`,
      ...(given.acceptingLoss && { acceptingLoss: this.#at(operator, cluster, given.acceptingLoss) }),
      preview: async ({ calls }) => {
        const seat = await seatAt(calls, cluster);
        const run: Calls['changes']['run'] = async (asked) => {
          const withdraw = this.#checks.onSent({ ...asked, operator: operator.name, clusterId: seat.found?.clusterId });
          return calls.changes.run(asked).catch((error: unknown) => {
            // A call also fails if the console is killed during it, and the change may have begun by then.
            if (error instanceof ORPCError && currentProcess()?.isAlive !== false) withdraw();
            throw error;
          });
        };
        const changes = { preview: calls.changes.preview, offers: calls.changes.offers, run };
        const watched = new Proxy(calls, {
          get: (_, name) => (name === 'changes' ? changes : Reflect.get(calls, name)),
        });
        const { recovery: _, loss: __, ...preview } = await given.preview({ ...seat, calls: watched });
        return preview;
      },
    };
  }

  /** Each new set of files is one more client, and those before it keep theirs. */
  async #handOutFiles(operator: Operator, cluster: string): Promise<void> {
    await operator.use(async (calls) => {
      const found = (await calls.fleet.get()).clusters.find(({ name }) => name === cluster);
      const files = found && (await copyClientFiles(calls, found.clusterId).catch(() => null));
      if (files) this.#checks.service.addClient(files);
    });
  }

  #mishaps(): Mishaps {
    const world = this.#world;
    const random = this.#random;
    const point = (): Point =>
      random.chance(0.7) ? { step: random.integer(1, random.pick([3, 16])) } : { script: random.integer(1, 40) };
    // A planned promotion keeps its source frozen for only some milliseconds.
    const happen = () =>
      world.scheduler.after(world.random.gap(50), () =>
        world.random.chance(0.3) ? world.cutSites() : this.#strikeHost(),
      );
    return {
      declinesOutage: random.chance(0.05),
      killAt: random.chance(this.#habits.kill) ? point() : undefined,
      events: random.chance(this.#habits.fault) ? [{ at: point(), happen }] : [],
    };
  }

  #strikeHost(): void {
    const { random, nodes } = this.#world;
    const running = nodes.running();
    const leaders = running.filter(({ deps }) => deps.loop.status().role === 'leader');
    if (leaders.length > 0)
      this.#world.takeAway(random.pick(random.chance(0.7) ? leaders : running).machine.name, random.gap(20_000));
  }

  /** Gives the order that was advised least often so far. Resolves with false if there is none. */
  async #followAdvice(operator: Operator): Promise<boolean> {
    const { clusters, hosts } = await operator.use(({ fleet }) => fleet.get());
    const orderOf = (remedy: Remedy, about: ClusterView | undefined) => {
      const name = remedy.cluster ?? about?.name;
      const cluster = clusters.find((one) => one.name === name);
      const own: Partial<Record<Remedy['kind'], Order>> = {
        createStandby: pair.createStandby(name ?? '', remedy.source),
        promoteStandby: pair.promote,
        promoteOutdatedStandby: pair.promoteOutdated,
        detachSource: pair.detach,
        thawCluster: pair.thaw,
        destroyCluster: pair.destroySide,
        adoptCluster: order.adopt(remedy.authority, name),
      };
      const given = cluster && (own[remedy.kind] ?? orderFor(remedy, { cluster, hosts, backup: this.#backup }));
      return given ? [{ cluster: cluster.name, given, key: `${operator.name} ${name} ${given.title}` }] : [];
    };
    const timesOf = ({ key }: { key: string }) => this.#advised.filter((one) => one === key).length;
    const [next] = [
      ...operator.advice.flatMap((remedy) => orderOf(remedy, undefined)),
      ...clusters.flatMap((cluster) => remediesIn(cluster).flatMap((remedy) => orderOf(remedy, cluster))),
    ].toSorted((one, other) => timesOf(one) - timesOf(other));
    if (next === undefined) return false;
    this.#advised.push(next.key);
    await this.#giveOnce(operator, next.cluster, next.given, {});
    return true;
  }

  async #mend(): Promise<void> {
    const { scheduler, story } = this.#world;
    const isServed = () => scheduler.nowMs - (this.#checks.clients.acknowledged.at(-1)?.atMs ?? 0) < AFTERMATH_MS;
    const isLeft = () => this.#sites.some((site) => isInstalledAt(this.#world, site));
    if (!isServed() && isLeft()) await sleep(SERVED_WITHIN_MS);
    for (let rounds = 0; !isServed() && isLeft(); rounds++) {
      if (rounds === MOST_REMEDIES) {
        const { clusters } = await this.#first.use(({ fleet }) => fleet.get());
        const told = clusters.map(({ name, health }) => `${name}: ${health.headline} ${health.detail}`);
        return story.fail('the remedies lead to a serving cluster', told.join(' '));
      }
      await this.#followAdvice(this.#random.pick(this.#operators));
      await sleep(2 * AFTERMATH_MS);
    }
  }

  #newOperator(name: string): Operator {
    const operator = new Operator(name, { world: this.#world, checks: this.#usual });
    this.#operators.push(operator);
    return operator;
  }

  /** It gets the key of the source's CA, unless the first console no longer has that cluster. */
  async #addOperator(name: string): Promise<Operator> {
    const operator = this.#newOperator(name);
    await operator.addHosts();
    await shareKey(this.#first, operator).catch(
      (error: unknown) => error instanceof ORPCError || Promise.reject(error),
    );
    return operator;
  }
}

function withoutLoss({ title, preview }: Order): Order {
  return { title, preview };
}
