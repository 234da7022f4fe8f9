/** One seed's bad day: a cluster is created, some commands meet mishaps, and then the remedies must mend it. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Remedy } from '../../../electron/contract/remedies.ts';
import type { Checks } from './checks.ts';
import { drawCommand, type Theme } from './commands.ts';
import { type Backup, backUp, recover } from './data-orders.ts';
import { type Mishaps, Operator, type Point } from './operator.ts';
import { differsBy, type Order, type Seat } from './order.ts';
import * as order from './orders.ts';
import { orderFor, remediesIn } from './remedies.ts';
import { CLUSTER, type World } from './world.ts';

const SETTLE_MS = 4000;
const MOST_REMEDIES = 16;
const PASSPHRASE = 'a simulated passphrase';

export class Day {
  readonly #world: World;
  readonly #checks: Checks;
  readonly #operators: Operator[];
  readonly #first: Operator;
  readonly #creation: Order;
  /** Each seed has its own mixture, so that rare sequences come up. */
  readonly #chances: Readonly<Record<'kill' | 'fault' | 'late' | 'beside' | 'disaster', number>>;
  readonly #theme: Theme;
  #backup: Backup;

  constructor(world: World, checks: Checks, theme: Theme) {
    const { random } = world;
    this.#world = world;
    this.#checks = checks;
    this.#first = new Operator('ann', { world, checks });
    this.#operators = [this.#first];
    this.#creation = order.create(world.names.slice(0, -1));
    this.#backup = { path: join(world.folder, 'backup'), orderedAtMs: 0 };
    const some = (chance: number) => (random.chance(0.8) ? chance : 0);
    this.#theme = theme;
    const { disaster, beside } = theme;
    this.#chances = { kill: some(0.9), fault: some(0.4), late: some(0.2), beside: some(beside), disaster };
  }

  async play(): Promise<void> {
    const { random, clients } = this.#world;
    clients.addWriter({ everyMs: 700 });
    clients.addWriter({ everyMs: 1500, location: this.#world.farSide });
    for (let count = 0; count < 2; count++) clients.addLocker({ everyMs: 1500, leaseSeconds: 6 });
    await this.#addHosts(this.#first);
    await this.#playOrder(this.#first, this.#creation, {
      killAt: random.chance(0.2) ? { step: random.integer(1, 20) } : undefined,
    });
    await this.#mend();
    this.#backup = { ...this.#backup, orderedAtMs: this.#world.scheduler.nowMs };
    await this.#playOrder(this.#first, backUp(this.#backup), {});
    if (random.chance(Math.min(0.5, this.#theme.beside))) await this.#addOperator();
    this.#world.flakiness = random.chance(0.2) ? 0.02 : 0;
    for (let rounds = random.integer(3, 5); rounds > 0; rounds--) await this.#round();
    this.#world.calmDown();
    await this.#mend();
    this.#checks.checkWrites();
    this.#checks.checkLock();
    if (this.#operators.length === 1 && (await this.#first.look()).found === null) await this.#beginAgain();
  }

  close(): void {
    for (const operator of this.#operators) operator.close();
  }

  /** After a destruction. It comes after the check of the lock, because leases go on in a new cluster. */
  async #beginAgain(): Promise<void> {
    const { random, names } = this.#world;
    const given = order.restoreAsNew(names.slice(0, 3), this.#backup.path);
    await this.#playOrder(this.#first, given, { killAt: { step: random.integer(1, 20) } });
    await this.#mend();
    this.#checks.checkRestored(this.#backup.orderedAtMs);
  }

  async #round(): Promise<void> {
    const world = this.#world;
    const { random } = world;
    const operator = random.pick(this.#operators);
    const isDisaster = random.chance(this.#chances.disaster) && world.isWhole;
    if (isDisaster) world.loseMajority();
    else if (random.chance(this.#chances.fault)) world.disturb();
    await sleep(isDisaster ? random.between(5000, 20_000) : random.gap(3000));
    const seat = await operator.look();
    if (seat.found === null) return;
    const advised = this.#ordersFor([...operator.advice, ...remediesIn(seat.found)], seat);
    const isAdvised = advised.length > 0 && random.chance(0.5);
    const recovers = isDisaster && random.chance(this.#theme.recovery);
    const next = recovers ? recover() : isAdvised ? random.pick(advised) : this.#draw(seat);
    const beside = random.chance(this.#chances.beside) ? this.#beside(seat, operator) : null;
    await Promise.all([this.#playOrder(operator, next, this.#mishaps(), beside === null), beside]);
  }

  /** Another command, at any console, while the first is open or runs. */
  async #beside(seat: Seat, first: Operator): Promise<void> {
    const { random, scheduler, nodes, story } = this.#world;
    await sleep(random.gap(500));
    const node = seat.found?.nodes.length && random.chance(0.5) ? random.pick(seat.found.nodes) : null;
    const given = node === null ? this.#draw(seat) : order.onNode('nodeStop', node);
    const [operator, fromMs] = [random.pick(this.#operators), scheduler.nowMs];
    const earlier = first.running;
    const { state } = await operator.give(given);
    if (given.stops === undefined || state !== 'succeeded' || operator !== first || earlier.length === 0) return;
    // What was accepted before the stop must not undo it.
    await Promise.allSettled(earlier);
    const started = nodes.running().find(({ node }) => node.self.nodeId === given.stops);
    if (started !== undefined && this.#world.wasCalm({ fromMs, toMs: scheduler.nowMs }))
      story.fail('a stopped node stays stopped', `${started.node.self.name} runs`);
  }

  /** On a healthy cluster that nothing else disturbs, a killed command and its repetitions must end like one run. */
  async #playOrder(operator: Operator, given: Order, mishaps: Mishaps, isAlone = true): Promise<void> {
    const { random, scheduler, story } = this.#world;
    const [fromMs, fromUnixMs] = [scheduler.nowMs, Date.now()];
    const { found: before } = await operator.look();
    const servedBefore = this.#checks.generationsServed;
    let result = await operator.give(given, mishaps);
    if (result.state !== 'killed' || random.chance(0.25)) return;
    while (result.state === 'killed') {
      if (!mishaps.killsAtNewSteps && random.chance(this.#world.isWhole ? this.#chances.fault : 0.7))
        await this.#meanwhile();
      await sleep(random.gap(2000));
      const { operations } = await operator.use((calls) => calls.fleet.get());
      // The kill may have come after the end.
      const [last] = operations;
      if (last?.state === 'succeeded' && last.startedAtUnixMs >= fromUnixMs) return;
      const { killsAtNewSteps } = mishaps;
      result = await operator.give(given, { killsAtNewSteps, killAt: random.chance(0.4) ? this.#point() : undefined });
    }
    if (isAlone && given.replacesDataOnce && this.#checks.generationsServed > servedBefore + 1)
      story.fail('run again ends like one run', `"${given.title}" has replaced the data twice`);
    const wasHealthy =
      before === null || (differsBy({})(before, before) && before.health.level === 'ok' && !before.maintenance);
    if (!isAlone || !wasHealthy || this.#operators.length > 1) return;
    await sleep(SETTLE_MS);
    const { found: now } = await operator.look();
    if (!this.#world.wasCalm({ fromMs: fromMs - 15_000, toMs: scheduler.nowMs })) return;
    story.count('checks of a repeated command');
    if (!(given.hasEnded ?? differsBy({}))(now, before))
      story.fail('run again ends like one run', `"${given.title}" ${result.state}, and left: ${describe(now)}`);
  }

  /** While no console runs. It lasts long enough for clients to be served by whoever starts. */
  async #meanwhile(): Promise<void> {
    const world = this.#world;
    if (world.random.chance(0.2)) world.disturb();
    else if (world.isWhole) world.cutPower();
    else world.returnAll();
    await sleep(12_000);
  }

  /** Follows the engine's own advice, and nothing else, until clients are served and nothing is unfinished. */
  async #mend(): Promise<void> {
    const { story, random } = this.#world;
    let operator = random.pick(this.#operators);
    const tried: string[] = [];
    for (let rounds = 0; rounds < MOST_REMEDIES; rounds++) {
      await sleep(rounds === 0 && this.#world.scheduler.nowMs < 60_000 ? 0 : SETTLE_MS * (1 + rounds));
      const seat = await operator.look();
      const { found } = seat;
      if (found === null && this.#world.nodes.running().length === 0) return;
      if (found?.unfinished.length === 0 && (await this.#world.isServing())) return;
      const remedies = [...operator.advice, ...(found === null ? [] : remediesIn(found))];
      const advised = found === null ? [order.adopt] : this.#ordersFor(remedies, seat);
      const timesOf = ({ title }: Order) => tried.filter((one) => one === title).length;
      const [next] = advised.toSorted((one, other) => timesOf(one) - timesOf(other));
      if (next !== undefined) tried.push(next.title);
      if (next !== undefined) await operator.give(next);
      // What one console has begun, another may be unable to finish.
      if (rounds % 4 === 3) operator = this.#operators.find((one) => one !== operator) ?? operator;
    }
    story.fail('the remedies lead to a serving cluster', describe((await operator.look()).found));
  }

  #ordersFor(remedies: readonly Remedy[], { found: cluster, hosts }: Seat): Order[] {
    if (cluster === null) return [];
    return remedies.flatMap((remedy) => orderFor(remedy, { cluster, hosts, backup: this.#backup }) ?? []);
  }

  #draw({ found, hosts, offers }: Seat): Order {
    const { random } = this.#world;
    if (!found?.nodes.length) return order.look;
    const node = random.pick(found.nodes);
    const { name: host = '', address = '' } = hosts.find(({ hostId }) => hostId === node.hostId) ?? {};
    const otherAddress = this.#world.hosts.at(address)?.addresses.find((one) => one !== address) ?? address;
    const freeHost = hosts.find(({ nodeIds }) => nodeIds.length === 0)?.name ?? host;
    return drawCommand(this.#theme, { random, node, host, freeHost, otherAddress, offers, backup: this.#backup });
  }

  #mishaps(): Mishaps {
    const world = this.#world;
    const { random } = world;
    const { kill, fault, late } = this.#chances;
    const beforeAnswer = async () => {
      if (random.chance(fault * 2)) world.disturb();
      await sleep(random.between(1000, 30_000));
    };
    return {
      ...(random.chance(late) && { beforeAnswer }),
      declinesOutage: random.chance(0.1),
      ...(random.chance(kill) && (random.chance(0.7) ? { killAt: this.#point() } : { killsAtNewSteps: 0.3 })),
      event: random.chance(fault) ? { at: this.#point(), happen: () => world.disturb() } : undefined,
    };
  }

  #point(): Point {
    const { random } = this.#world;
    const [from, to] = random.pick(this.#theme.steps);
    return random.chance(0.75) ? { step: random.integer(from, to) } : { script: random.integer(from, 3 * to) };
  }

  async #addHosts(operator: Operator): Promise<void> {
    for (const name of this.#world.names) await operator.use((calls) => calls.hosts.add(this.#world.loginOf(name)));
  }

  async #addOperator(): Promise<void> {
    const second = new Operator('bob', { world: this.#world, checks: this.#checks });
    this.#operators.push(second);
    await this.#addHosts(second);
    const clusterId = (await this.#first.look()).found?.clusterId ?? CLUSTER;
    const { sealed } = await this.#first.use((calls) =>
      calls.clusters.exportKeys({ clusterId, passphrase: PASSPHRASE }),
    );
    await second.use((calls) => calls.clusters.importKeys({ sealed, passphrase: PASSPHRASE }));
    await second.give(order.adopt);
  }
}

function describe(cluster: Seat['found']): string {
  if (cluster === null) return 'no cluster';
  const { health, unfinished, quorum, generationNumber } = cluster;
  const figures = `Generation ${generationNumber}, ${quorum.working} of ${quorum.voters} voters work.`;
  return [figures, health.headline, health.detail, ...unfinished].join(' ');
}
