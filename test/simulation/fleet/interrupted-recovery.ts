/**
 * An opening in which a recovery is interrupted, its nodes are lost, and former members return. The operator then
 * recovers again while the other hosts are still away.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { OPERATION_LOCK_TTL_SECONDS } from '../../../electron/engine/changes/sharing/record/lock-file.ts';
import { recover } from './data-orders.ts';
import type { Opening, Stage } from './openings.ts';
import type { Operator } from './operator.ts';
import { abandon } from './orders.ts';
import { orderFor } from './remedies.ts';
import { ABSENCES, type World } from './world.ts';

/** Longer than the opening. */
const AWAY_MS = 3_600_000;
const NOTICED_MS = 8000;
const LOCK_EXPIRED_MS = OPERATION_LOCK_TTL_SECONDS * 1000;
const MAX_COMMANDS = 4;
const FENCE = 'recover: Record the attempt, stop the nodes and fence their data';
/** The first step after the generation is stored. A run that only finishes has it too. */
const BEGUN = 'recover: Plan again';
const CHANCES = {
  secondConsole: 0.25,
  leaderSurvives: 0.4,
  idleClients: 0.7,
  damage: 0.4,
  twice: 0.35,
  survivorsLost: 0.75,
  diskLost: 0.4,
  abandoned: 0.3,
};

export const interruptedRecovery: Opening = {
  async play(stage) {
    const { world, operator } = stage;
    const { random, clients } = world;
    const last = random.chance(CHANCES.secondConsole) ? await stage.addOperator() : operator;
    await sleep(random.between(2000, NOTICED_MS));
    const { survivors, former } = await loseMajority(stage);
    // With one damaged log, some host still has each value when all are back.
    const damaged = random.chance(CHANCES.damage) ? random.pick([...survivors, ...former]) : null;
    if (damaged !== null) world.damageRecord(damaged);
    await sleep(NOTICED_MS);
    clients.areIdle = random.chance(CHANCES.idleClients);
    await interruptRecovery(world, operator);
    if (random.chance(CHANCES.twice)) {
      const visitor = random.pick(former);
      const visits = random.chance(0.4);
      if (visits) world.bringBack(visitor);
      if (!visits || random.chance(0.5)) lose(world, random.pick(survivors), { staysAway: visits });
      await sleep(NOTICED_MS);
      await interruptRecovery(world, operator);
      if (visits && random.chance(0.5)) world.takeAway(visitor, AWAY_MS);
    }
    if (random.chance(CHANCES.survivorsLost)) for (const host of survivors) lose(world, host, { staysAway: true });
    for (const host of random.chance(0.6) ? [random.pick(former)] : former) world.bringBack(host);
    if (random.chance(0.5)) clients.wake();
    await sleep(random.between(2000, 2 * NOTICED_MS));
    await recoverAgain(stage, last);
    clients.wake();
    await sleep(NOTICED_MS);
    world.returnAll();
  },
};

/** One of two survivors lacks writes. The other is lost after the interruption, and a second console takes over. */
export const onlyDiskLostMidway: Opening = {
  size: 5,
  async play(stage) {
    const { world, operator } = stage;
    const { random } = world;
    const second = await stage.addOperator();
    const [behind = '', ahead = '', ...former] = stage.nodes.map(({ host }) => host);
    world.takeAway(behind, AWAY_MS, 'loses power');
    await sleep(random.between(3000, NOTICED_MS));
    for (const host of former) world.takeAway(host, AWAY_MS, 'loses power');
    if (random.chance(CHANCES.diskLost)) world.loseDisk(behind);
    await sleep(NOTICED_MS);
    world.bringBack(behind);
    // A running node would catch up from the other survivor.
    world.hosts.all.find(({ name }) => name === behind)?.services.powerOff();
    await sleep(NOTICED_MS);
    await interruptRecovery(world, operator);
    if (random.chance(CHANCES.abandoned)) await operator.give(abandon);
    lose(world, ahead, { staysAway: true });
    await sleep(LOCK_EXPIRED_MS);
    await recoverAgain(stage, second);
    await sleep(NOTICED_MS);
    world.returnAll();
  },
};

/** One host may miss the last writes. If it leads and is apart, it accepts values that are never chosen. */
async function loseMajority({ world, nodes }: Stage) {
  const { random } = world;
  const leader = world.nodes.running().find(({ deps }) => deps.loop.status().role === 'leader')?.machine.name;
  const leaderSurvives = random.chance(CHANCES.leaderSurvives);
  const rank = (host: string) => Number(leaderSurvives && host !== leader);
  const hosts = nodes.map(({ host }) => host).toSorted((one, other) => rank(one) - rank(other));
  const [survivors, former] = [hosts.slice(0, hosts.length >> 1), hosts.slice(hosts.length >> 1)];
  const behind = random.pick([survivors, survivors, former.slice(0, 1), []]);
  for (const host of behind) world.takeAway(host, AWAY_MS, host === leader ? 'is apart' : random.pick(ABSENCES));
  await sleep(random.between(3000, NOTICED_MS));
  const how = random.pick(ABSENCES);
  for (const host of survivors) world.bringBack(host);
  for (const host of former) world.takeAway(host, AWAY_MS, how);
  return { survivors, former };
}

/** Mostly just after the generation has begun, where it has not served yet. */
async function interruptRecovery({ random }: World, operator: Operator): Promise<void> {
  const [from, steps] = random.pick([
    [FENCE, 4],
    [BEGUN, 3],
    [BEGUN, 3],
    [BEGUN, 8],
  ] as const);
  await operator.give(recover(), { killAt: { from, step: random.integer(1, steps) } });
}

/** A host that does not stay away is reinstalled. */
function lose(world: World, host: string, { staysAway }: { staysAway: boolean }): void {
  if (staysAway) world.takeAway(host, AWAY_MS);
  if (!staysAway || world.random.chance(CHANCES.diskLost)) world.loseDisk(host);
}

/** Follows the advice of each refusal. */
async function recoverAgain({ world, backup }: Stage, operator: Operator): Promise<void> {
  let next = recover();
  for (let count = 0; count < MAX_COMMANDS; count++) {
    const { state } = await operator.give(next);
    if (state === 'succeeded' && next.acceptingLoss !== undefined) return;
    const { found: cluster, hosts } = await operator.look();
    if (cluster === null || (await world.isServing())) return;
    const [advised] = operator.advice.flatMap((remedy) => orderFor(remedy, { cluster, hosts, backup }) ?? []);
    next = advised ?? recover();
  }
}
