/**
 * Locks under leaders that never last as long as a lease: they hand over, or are killed and restart. A lease must last its
 * time, and must end soon after it.
 */
import { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import { Violation } from '../../../cluster-node/programs/simulator/violation.ts';
import { CORRECT, type Control } from '../controls.ts';
import { LEASE_TIMES } from '../locks.ts';
import { SeededNode } from '../node.ts';
import type { StoryOutcome } from '../stories.ts';
import { drawMix } from '../swarm.ts';
import { SeededWorld } from '../world.ts';

const TTL_MS = 3000;
/** Time under a leader. Clocks lose a little at each change, and an end may be proposed twice. */
const ENDS_WITHIN_MS = TTL_MS + LEASE_TIMES.extensionMs.max + 1500;
const STORY_MS = 20_000;
const STEP_MS = 20;
const DOWN_MS = 150;
const QUIET = { memberCount: 3, delayMsMean: 1, syncMsMean: 1, pace: null, snapshotSlots: null, hasRealLog: false };

export const LEASE_CONTROLS: Record<string, Control> = {
  'gives leases their full time under each leader': { ...CORRECT, restartsLeases: true, toldAges: () => [] },
  'forgets the time of leases at a restart': { ...CORRECT, toldAges: () => [] },
  'takes the age of a slot for that of later ones': {
    ...CORRECT,
    toldAges: (ages) => ages.map(([slot, ageMs]) => [slot + 1, ageMs]),
  },
};

export function simulateLeases(seed: number, control = CORRECT): StoryOutcome {
  const mix = { ...drawMix(new VirtualTimeScheduler(seed).stream(0)), ...QUIET, lockTtlMs: TTL_MS };
  const world = new SeededWorld(seed, mix, control);
  try {
    play(world);
    return { seed, seen: world.faults, violation: null };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { seed, seen: world.faults, violation: { invariant: error.invariant, detail: error.message } };
  }
}

function play(world: SeededWorld): void {
  const random = world.stream(2);
  const killRatio = random.pick([0, 0.5, 1]);
  const nodes = world.firstConfiguration.members.map(({ memberSlot }) => new SeededNode(world, memberSlot));
  for (const node of nodes) node.start();
  /** Keyed by the slot of the renewal. */
  const usedMs = new Map<number, number>();
  let termLeftMs = 500;
  while (world.nowMs < STORY_MS) {
    world.runUntil(world.nowMs + STEP_MS, () => false);
    const leader = nodes.find((node) => node.status()?.role === 'leader');
    if (leader === undefined) continue;
    for (const { id, renewedAt } of leader.machine.locks.leases.all()) {
      const ms = (usedMs.get(renewedAt) ?? 0) + STEP_MS;
      usedMs.set(renewedAt, ms);
      if (ms > ENDS_WITHIN_MS) throw new Violation('a lease ends', `lease ${id}, last renewed in slot ${renewedAt}`);
    }
    termLeftMs -= STEP_MS;
    if (termLeftMs > 0) continue;
    termLeftMs = random.between(400, 800);
    const others = nodes.filter((node) => node !== leader);
    if (random.chance(killRatio)) {
      leader.crashAfter(0, DOWN_MS);
      leader.crash();
      for (const node of others) node.hintLink(leader.member, false);
    } else {
      world.count('transfer');
      leader.transfer(random.pick(others).member);
    }
  }
}
