/** A day without mishaps, on which hosts, their links or the console's line are a hundred times slower. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Checks } from './checks.ts';
import { drawCommand, interruptsRecovery, type Theme } from './commands.ts';
import { backUp, recover } from './data-orders.ts';
import { Operator } from './operator.ts';
import type { Order } from './order.ts';
import { create } from './orders.ts';
import type { World } from './world.ts';

const SLOW_EVERY = 11;
const SLOWER = 100;
const COMMANDS = 4;
/** Until the aftermath of a command is over, such as the start of a killed node. */
const SETTLE_MS = 20_000;
/** For a store of 100 MB. */
const LOAD_MS = 800;

export const isSlowSeed = (seed: number) => seed % SLOW_EVERY === 8 && !interruptsRecovery(seed);

/** The commands of a day, by their titles. */
export type Results = { readonly title: string; readonly hasSucceeded: boolean }[];

export class SlowDay {
  readonly results: Results = [];
  readonly #world: World;
  readonly #checks: Checks;
  readonly #theme: Theme;
  readonly #usual: Results | null;
  readonly #operator: Operator;

  /** `usual`: the results of the same seed at the usual speed. null: this is that day. */
  constructor(world: World, checks: Checks, { theme, usual }: { theme: Theme; usual: Results | null }) {
    [this.#world, this.#checks, this.#theme, this.#usual] = [world, checks, theme, usual];
    this.#operator = new Operator('ann', { world, checks });
  }

  async play(): Promise<void> {
    const world = this.#world;
    const { story, names } = world;
    // A stream of its own, so that both days draw the same commands.
    const random = world.scheduler.stream(4);
    const slow = random.pick([{ hosts: SLOWER }, { links: SLOWER }, { hosts: SLOWER, links: SLOWER }, {}]);
    if (this.#usual !== null) Object.assign(world.nodes.world.network.slowness, { ...slow, line: SLOWER });
    for (const host of world.hosts.all) host.loadMs = LOAD_MS * world.nodes.world.network.slowness.hosts;
    story.tell(`slowness: ${JSON.stringify(world.nodes.world.network.slowness)}`);
    // The times that this check allows are made for the usual speed.
    this.#checks.checksOutages = false;
    world.clients.addWriter({ everyMs: 1500 });
    await this.#operator.addHosts();
    await this.#give(create(names.slice(0, -1)));
    const backup = { path: join(world.folder, 'backup'), orderedAtMs: world.scheduler.nowMs };
    await this.#give(backUp(backup));
    for (let count = 0; count < COMMANDS; count++) {
      const seat = await this.#operator.look();
      if (seat.found === null) return;
      await this.#give(drawCommand(this.#theme, seat, { world, backup, random }));
      await sleep(SETTLE_MS + 1.5 * LOAD_MS * world.nodes.world.network.slowness.hosts);
    }
    if (!random.chance(this.#theme.disaster) || (await this.#operator.look()).found === null) return;
    for (const name of names.slice(1)) world.takeAway(name, 3_600_000);
    await sleep(SETTLE_MS);
    await this.#give(recover());
  }

  close(): void {
    this.#operator.close();
  }

  async #give(order: Order): Promise<void> {
    const { story } = this.#world;
    const { title } = order;
    const isSameSoFar = this.results.every((one, at) => isDeepStrictEqual(one, this.#usual?.[at]));
    const usual = this.#usual?.[this.results.length];
    const { state, text } = await this.#operator.give(order);
    this.results.push({ title, hasSucceeded: state === 'succeeded' });
    if (!isSameSoFar || usual?.title !== title || !usual.hasSucceeded) return;
    story.count('checks of a slow command');
    if (state !== 'succeeded') story.fail('no command fails for slowness', `"${title}" ${state}: ${text}`);
  }
}
