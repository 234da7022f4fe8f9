/** One seed's bad day: a cluster is created, some commands meet mishaps, and then the remedies must mend it. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Remedy } from '../../../electron/contract/model/remedies.ts';
import { AbsentOperator } from './absent-operator.ts';
import type { Checks } from './checks.ts';
import { drawCommand, type Theme } from './commands.ts';
import { type Backup, backUp, recover } from './data-orders.ts';
import { drawHabits, type Habits } from './habits.ts';
import { Incident } from './incident.ts';
import type { Opening } from './openings.ts';
import { type Mishaps, Operator, type Point, shareKey } from './operator.ts';
import { differsBy, type Order, type Seat } from './order.ts';
import * as order from './orders.ts';
import { orderFor, remediesIn } from './remedies.ts';
import { keepOneCluster } from './two-clusters.ts';
import { watchVerdicts } from './verdicts.ts';
import type { World } from './world.ts';
import { CALM_MS, withShortGap } from './write-gap.ts';

const SETTLE_MS = 4000;
const MOST_IN_VAIN = 16;
const MOST_REMEDIES = 32;

export class Day {
  readonly #world: World;
  readonly #checks: Checks;
  readonly #operators: Operator[];
  readonly #first: Operator;
  readonly #creation: Order;
  readonly #habits: Habits;
  readonly #absent: AbsentOperator | null;
  #backup: Backup;

  constructor(world: World, checks: Checks, theme: Theme) {
    this.#world = world;
    this.#checks = checks;
    this.#first = new Operator('ann', { world, checks, release: theme.opening?.release });
    this.#operators = [this.#first];
    this.#creation = order.create(world.names.slice(0, -1));
    this.#backup = { path: join(world.folder, 'backup'), orderedAtMs: 0 };
    this.#habits = drawHabits(theme, world.random);
    this.#absent = AbsentOperator.ofSomeSeeds(world, checks);
  }

  async play(): Promise<void> {
    const { random, clients } = this.#world;
    clients.addWriter({ everyMs: 700 });
    clients.addWriter({ everyMs: 1500, location: this.#world.farSide });
    for (let count = 0; count < 2; count++)
      clients.addLocker({ everyMs: 1500, leaseSeconds: this.#habits.leaseSeconds });
    watchVerdicts(this.#world, this.#first);
    await this.#first.addHosts();
    await this.#playOrder(this.#first, this.#creation, {
      killAt: random.chance(0.2) ? { step: random.integer(1, 22) } : undefined,
    });
    await this.#mend();
    this.#backup = { ...this.#backup, orderedAtMs: this.#world.scheduler.nowMs };
    await this.#playOrder(this.#first, backUp(this.#backup), {});
    await this.#absent?.adopt(this.#first);
    const { opening } = this.#habits;
    if (opening !== undefined) await this.#open(opening);
    else if (random.chance(Math.min(0.5, this.#habits.beside))) await this.#addOperator();
    this.#world.flakiness = random.chance(0.2) ? 0.02 : 0;
    for (let rounds = opening ? random.integer(0, 2) : random.integer(3, 5); rounds > 0; rounds--) {
      if (!this.#checks.hasTwoClusters) await this.#round();
      await this.#absent?.mayReturn();
    }
    this.#world.calmDown();
    await this.#mend();
    await this.#absent?.compare();
    this.#absent?.close();
    this.#checks.checkWrites();
    if (this.#checks.hasTwoClusters) {
      this.#world.story.count('days that end with two clusters');
      // The other checks take the later generation for the one that counts, but the operator may keep the earlier.
      this.#checks.checksOutages = false;
      return keepOneCluster(this.#world, this.#operators);
    }
    this.#checks.checkLock();
    if (this.#operators.length === 1 && (await this.#first.look()).found === null) await this.#beginAgain();
    if (!this.#habits.endsWithIncident) return;
    await this.#first.look();
    this.#checks.checksOutages = false;
    if (this.#first.fleet !== null) await new Incident(this.#world, this.#first.fleet).play();
  }

  close(): void {
    for (const operator of this.#operators) operator.close();
    this.#absent?.close();
  }

  async #open(opening: Opening): Promise<void> {
    const [world, operator] = [this.#world, this.#first];
    const { found, hosts } = await operator.look();
    const nodes = world.random
      .shuffled(found?.nodes ?? [])
      .map((node) => ({ ...node, host: hosts.find(({ hostId }) => hostId === node.hostId)?.name ?? '' }));
    const play = (given: Order, mishaps: Mishaps) => this.#playOrder(operator, given, mishaps);
    await opening.play({ world, operator, nodes, backup: this.#backup, play, addOperator: () => this.#addOperator() });
  }

  /** After a destruction. It comes after the check of the lock, because leases go on in a new cluster. */
  async #beginAgain(): Promise<void> {
    const { names } = this.#world;
    const given = order.restoreAsNew(names.slice(0, 3), this.#backup.path);
    await this.#playOrder(this.#first, given, this.#kills());
    await this.#mend();
    this.#checks.checkRestored(this.#backup.orderedAtMs);
  }

  async #round(): Promise<void> {
    const world = this.#world;
    const { random } = world;
    const operator = random.pick(this.#operators);
    const isDisaster = random.chance(this.#habits.disaster) && world.isWhole;
    if (isDisaster) world.loseMajority();
    else if (random.chance(this.#habits.fault)) world.disturb();
    await sleep(isDisaster ? random.between(5000, 20_000) : random.gap(3000));
    const seat = await operator.look();
    if (seat.found === null) return;
    const advised = this.#ordersFor([...operator.advice, ...remediesIn(seat.found)], seat);
    const isAdvised = advised.length > 0 && random.chance(0.5);
    const recovers = isDisaster && random.chance(this.#habits.recovery);
    const next = recovers ? recover() : isAdvised ? random.pick(advised) : this.#draw(seat);
    const { promise: isDue, resolve: happen } = Promise.withResolvers<void>();
    const beside = random.chance(this.#habits.beside) ? isDue.then(() => this.#beside(seat, operator)) : null;
    const mishaps = this.#mishaps();
    if (random.chance(0.5)) world.scheduler.after(random.gap(500), happen);
    const events = [...(mishaps.events ?? []), { at: this.#point(), happen }];
    world.clients.areIdle = !next.keepsWriting && random.chance(this.#habits.idle);
    await Promise.all([this.#playOrder(operator, next, { ...mishaps, events }, beside === null).then(happen), beside]);
    world.clients.wake();
  }

  /** Another command, at any console, while the first is open or runs. */
  async #beside(seat: Seat, first: Operator): Promise<void> {
    const { random, scheduler, nodes, story } = this.#world;
    const node = seat.found?.nodes.length && random.chance(0.5) ? random.pick(seat.found.nodes) : null;
    const given = node === null ? this.#draw(seat) : order.onNode('nodeStop', node);
    const [operator, fromMs] = [random.pick(this.#operators), scheduler.nowMs];
    const earlier = first.running;
    const { state } = await operator.give(given);
    if (given.stops === undefined || state !== 'succeeded' || operator !== first) return;
    // A replacement of the data starts all nodes, so it may undo a stop that has ended before its admission.
    if (earlier.every((one) => one.order.replacesDataOnce && !one.isAdmitted)) return;
    await Promise.allSettled(earlier.map(({ ended }) => ended));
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
    const wasHealthy =
      before === null || (differsBy({})(before, before) && before.health.level === 'ok' && !before.maintenance);
    // The last samples may be from before another console's destruction.
    const hasQuorum = this.#world.generationsWithQuorum().size > 0;
    const isTimed = given.keepsWriting && isAlone && wasHealthy && hasQuorum && (before?.quorum.voters ?? 0) >= 3;
    const give = () => operator.give(given, mishaps);
    let result = await (isTimed && !mishaps.beforeAnswer ? withShortGap(this.#world, give) : give());
    if (result.state === 'succeeded' && isAlone && given !== order.destroy && before && !(await operator.look()).found)
      story.fail('acknowledged writes are kept', `"${given.title}" has deleted the cluster`);
    if (result.state !== 'killed') return;
    const changesMind = random.chance(this.#habits.changesMind);
    let patience = mishaps.killsAtNewSteps === 1 ? random.integer(...random.pick(this.#habits.steps)) : 1;
    while (result.state === 'killed') {
      if (changesMind && --patience === 0) return this.#giveAnother(operator, isAlone);
      const { meanwhile, fault } = this.#habits;
      const mayDisturb = meanwhile !== undefined || !mishaps.killsAtNewSteps;
      if (mayDisturb && random.chance(this.#world.isWhole ? (meanwhile ?? fault) : 0.7)) await this.#meanwhile();
      await sleep(random.gap(2000));
      const { operations } = await operator.use((calls) => calls.fleet.get());
      // The kill may have come after the end.
      const [last] = operations;
      if (last?.state === 'succeeded' && last.startedAtUnixMs >= fromUnixMs) return;
      const { killsAtNewSteps } = mishaps;
      result = await operator.give(given, {
        killsAtNewSteps,
        killAt: !killsAtNewSteps && random.chance(0.4) ? this.#point() : undefined,
      });
    }
    if (isAlone && given.replacesDataOnce && this.#checks.generationsServed > servedBefore + 1)
      story.fail('run again ends like one run', `"${given.title}" has replaced the data twice`);
    if (!isAlone || !wasHealthy || this.#operators.length > 1) return;
    if (result.failureKind === 'lockedByOther' && operator.mayMeetLostLock(fromMs)) return;
    await sleep(SETTLE_MS);
    const { found: now } = await operator.look();
    if (!this.#world.wasCalm({ fromMs: fromMs - CALM_MS, toMs: scheduler.nowMs })) return;
    story.count('checks of a repeated command');
    if (!(given.hasEnded ?? differsBy({}))(now, before))
      story.fail('run again ends like one run', `"${given.title}" ${result.state}, and left: ${describe(now)}`);
  }

  /** What operators try first on whatever is unfinished. */
  async #giveAnother(operator: Operator, isAlone: boolean): Promise<void> {
    const { random } = this.#world;
    await sleep(random.gap(random.pick([500, 15_000])));
    const events = [{ at: { step: random.integer(1, 5) }, happen: () => this.#world.clients.wake() }];
    const mishaps = { events, ...(random.chance(0.7) && this.#kills()) };
    if (random.chance(0.7))
      await this.#playOrder(operator, random.pick([order.apply, order.abandon]), mishaps, isAlone);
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
    let inVain = 0;
    let tried: string[] = [];
    const helped = new Set<string>();
    for (let rounds = 0; inVain < MOST_IN_VAIN && rounds < MOST_REMEDIES; rounds++) {
      // `keepOneCluster` takes over.
      if (this.#checks.hasTwoClusters) return;
      await sleep(rounds === 0 && this.#world.scheduler.nowMs < 60_000 ? 0 : SETTLE_MS * (1 + rounds));
      const seat = await operator.look();
      const { found } = seat;
      if (found === null && this.#world.nodes.running().length === 0) return;
      if (found?.unfinished.length === 0 && (await this.#world.isServing())) return;
      const remedies = [...operator.advice, ...(found === null ? [] : remediesIn(found))];
      const advised = found === null ? [order.adopt()] : this.#ordersFor(remedies, seat);
      const keyOf = ({ title }: Order) => `${operator.name}: ${title}`;
      const timesOf = (given: Order) => tried.filter((one) => one === keyOf(given)).length;
      const [next] = advised.toSorted((one, other) => timesOf(one) - timesOf(other));
      if (next !== undefined) tried.push(keyOf(next));
      const isProgress =
        next !== undefined && (await operator.give(next)).state === 'succeeded' && !helped.has(keyOf(next));
      // It may have removed what made the others fail.
      if (isProgress) tried = [...helped.add(keyOf(next))];
      // What one console has begun, another may be unable to finish.
      if (!isProgress && ++inVain % 4 === 0) operator = this.#operators.find((one) => one !== operator) ?? operator;
    }
    story.fail('the remedies lead to a serving cluster', describe((await operator.look()).found));
  }

  #ordersFor(remedies: readonly Remedy[], { found: cluster, hosts }: Seat): Order[] {
    if (cluster === null) return [];
    return remedies.flatMap((remedy) => orderFor(remedy, { cluster, hosts, backup: this.#backup }) ?? []);
  }

  #draw(seat: Seat): Order {
    return drawCommand(this.#habits, seat, { world: this.#world, backup: this.#backup });
  }

  #mishaps(): Mishaps {
    const world = this.#world;
    const { random } = world;
    const { kill, fault, late } = this.#habits;
    const beforeAnswer = async () => {
      if (random.chance(fault * 2)) world.disturb();
      await sleep(random.between(1000, 30_000));
    };
    return {
      ...(random.chance(late) && { beforeAnswer }),
      declinesOutage: random.chance(0.1),
      ...(random.chance(kill) && this.#kills()),
      events: random.chance(fault) ? [{ at: this.#point(), happen: () => world.disturb() }] : [],
    };
  }

  #kills(): Mishaps {
    const { killsAtNewSteps } = this.#habits;
    return killsAtNewSteps > 0 ? { killsAtNewSteps } : { killAt: this.#point() };
  }

  #point(): Point {
    const { random } = this.#world;
    const [from, to] = random.pick(this.#habits.steps);
    return random.chance(0.75) ? { step: random.integer(from, to) } : { script: random.integer(from, 3 * to) };
  }

  async #addOperator(): Promise<Operator> {
    const second = new Operator('bob', { world: this.#world, checks: this.#checks });
    this.#operators.push(second);
    await second.addHosts();
    await shareKey(this.#first, second);
    await second.give(order.adopt());
    return second;
  }
}

function describe(cluster: Seat['found']): string {
  if (cluster === null) return 'no cluster';
  const { health, unfinished, quorum, generationNumber } = cluster;
  const figures = `Generation ${generationNumber}, ${quorum.working} of ${quorum.voters} voters work.`;
  return [figures, health.headline, health.detail, ...unfinished].join(' ');
}
