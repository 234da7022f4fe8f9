/**
 * A standby follows a busy source and is promoted, while leaders and the source crash and the sites are cut apart. In
 * some stories, the former source is then thawed.
 */
import { Violation } from '../../../cluster-node/programs/simulator/violation.ts';
import type { Random } from '../../../cluster-node/shared/basics/random.ts';
import type { StoryOutcome } from '../stories.ts';
import { demand, StandbyChecker } from './checker.ts';
import type { StandbyControl } from './controls.ts';
import { StandbyWorld } from './world.ts';

const STORY_MS = 25_000;
/** Longer than the latest message, and a promotion after it. */
const SETTLING_MS = 25_000;
const LOCK_SECONDS = 3;
/** The standby cannot notice a source that is up for less than this. */
const SOURCE_STAYS_UP_MS = 5000;
const KEYS = ['a', 'b', 'c', 'd', 'e'];

export async function simulateStandby(seed: number, control: StandbyControl = {}): Promise<StoryOutcome> {
  const story = new Story(new StandbyWorld(seed, control), control);
  const { seen } = story.world;
  try {
    await story.play();
    return { seed, seen, violation: null };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { seed, seen, violation: { invariant: error.invariant, detail: error.message } };
  }
}

class Story {
  readonly world: StandbyWorld;
  readonly #control: StandbyControl;
  readonly #checker: StandbyChecker;
  readonly #random: Random;
  /** A client that stays with the source. It believes in its lock until `untilMs`. */
  #holder = { lease: 0n, untilMs: 0 };
  #sourceMayFailAtMs = 0;
  #cutEndsAtMs = 0;

  constructor(world: StandbyWorld, control: StandbyControl) {
    this.world = world;
    this.#control = control;
    this.#checker = new StandbyChecker(world);
    this.#random = world.time.stream(1);
  }

  async play(): Promise<void> {
    const { world } = this;
    world.elect();
    this.#every(200, () => this.#write());
    this.#every(700, () => this.#holdLock());
    this.#every(this.#random.pick([2000, 8000, 60_000]), () => this.#fail());
    this.#every(this.#random.pick([5000, 15_000]), () => this.#promote());
    this.#planThaws(world.time.stream(2));
    this.#every(300, () => this.#expireLeases(), STORY_MS + SETTLING_MS / 2);
    await world.runUntil(STORY_MS + SETTLING_MS, () => this.#checker.check());
    this.#checker.checkSettled();
  }

  #every(meanMs: number, act: () => void, untilMs = STORY_MS): void {
    const { time } = this.world;
    time.after(this.#random.gap(meanMs), () => {
      if (time.nowMs > untilMs) return;
      act();
      this.#every(meanMs, act, untilMs);
    });
  }

  #write(): void {
    const { etcd, time } = this.world;
    const random = this.#random;
    if (!etcd.acceptsWrites) return;
    const lease = random.chance(0.2) ? etcd.grant(random.integer(2, 9)) : 0n;
    const keys = random.shuffled(KEYS).slice(0, random.integer(0, 3));
    etcd.write(keys.map((key) => [key, random.chance(0.3) ? null : `${time.nowMs}`, lease]));
    if (random.chance(0.1)) etcd.addUser(`user${etcd.auth.revision}`);
    if (random.chance(0.01)) etcd.compactedUpTo = Math.max(etcd.compactedUpTo, etcd.revision - random.integer(5, 20));
  }

  #holdLock(): void {
    const { etcd, time } = this.world;
    const untilMs = time.nowMs + LOCK_SECONDS * 1000;
    if (this.#holder.untilMs > time.nowMs && etcd.renew(this.#holder.lease)) this.#holder.untilMs = untilMs;
    if (!etcd.acceptsWrites || etcd.has('lock')) return;
    this.#holder = { lease: etcd.grant(LOCK_SECONDS), untilMs };
    etcd.write([['lock', 'held', this.#holder.lease]]);
  }

  /** No client has moved, so every lease is due on the standby once its time has passed under one leader. */
  #expireLeases(): void {
    const { etcd, machine, term, time } = this.world;
    const { opened } = this.#checker;
    etcd.expireLeases();
    if (opened === null || term === null) return;
    for (const { id, ttl } of machine.leases.all()) {
      if (time.nowMs < Math.max(opened.atMs, term.beganAtMs) + ttl * 1000) continue;
      if (!this.#control.ignoresGuard && term.leader.guard.holdsLease(id)) continue;
      // Nothing can protect a client that still reaches a source which the standby cannot reach.
      const isProtected = !opened.isLossy && !this.#checker.wasThawed && this.#cutEndsAtMs < opened.atMs;
      const isHeld = id === this.#holder.lease && this.#holder.untilMs > time.nowMs;
      demand('one holder', !(isProtected && isHeld), `lease ${id} ends while its holder renews it`);
      this.world.decide({ kind: 'leaseRevoke', request: { ID: id } });
      this.world.count('expiry after the promotion');
    }
  }

  #promote(): void {
    const { world } = this;
    if (this.#checker.opened !== null) return;
    const acceptsLoss = this.#random.chance(0.3);
    this.#checker.mayLose ||= acceptsLoss;
    void world.term?.leader
      .promote({ requestId: `${world.time.nowMs}`, bumpIfLossy: acceptsLoss ? 1_000_000 : null })
      .then(({ state }) => world.count(`order ${state}`));
    if (this.#random.chance(0.7)) world.time.after(this.#random.gap(this.#random.pick([40, 400])), () => this.#fail());
  }

  #planThaws(random: Random): void {
    for (let left = random.pick([0, 0, 2, 5]); left > 0; left--) {
      const [how, isWithFault] = [random.pick(['disarm', 'fillUpAndFreeSpace'] as const), random.chance(0.3)];
      this.world.time.after(random.between(0, STORY_MS), () => {
        if (this.#checker.opened === null || !this.world.etcd.isUp) return;
        this.world.count(how);
        this.world.etcd[how]();
        this.#checker.wasThawed = true;
        if (isWithFault) this.#fail();
      });
    }
  }

  #fail(): void {
    const { world } = this;
    const { etcd, time, term } = world;
    const kind = this.#random.pick(['leader crash', 'deposed leader', 'source crash', 'cut'] as const);
    const forMs = this.#random.pick([200, 2000, 6000]);
    world.count(kind);
    if (kind === 'cut' && !world.isCut) {
      [world.isCut, this.#cutEndsAtMs] = [true, time.nowMs + forMs];
      time.after(forMs, () => (world.isCut = false));
    } else if (kind === 'source crash' && time.nowMs >= this.#sourceMayFailAtMs) {
      [etcd.isUp, this.#sourceMayFailAtMs] = [false, time.nowMs + forMs + SOURCE_STAYS_UP_MS];
      time.after(forMs, () => etcd.restart());
    } else if (term !== null && (kind === 'leader crash' || kind === 'deposed leader')) {
      world.term = null;
      time.after(kind === 'leader crash' ? 0 : forMs, () => term.end.abort());
      time.after(kind === 'leader crash' ? forMs : 0, () => world.elect());
    }
  }
}
