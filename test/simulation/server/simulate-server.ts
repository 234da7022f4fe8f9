/**
 * Three nodes with the product's server code between their clients and their cores: shared reads, reserved slots, batched
 * renewals and clients that leave, under partitions, crashes and transfers. That code is asynchronous, so it runs in the
 * fleet's virtual time.
 */
import { InvariantError } from '../../../cluster-node/shared/basics/invariant.ts';
import { Violation } from '../../../cluster-node/programs/simulator/violation.ts';
import { VirtualTime } from '../fleet/virtual/virtual-time.ts';
import type { StoryOutcome } from '../stories.ts';
import { ServerClients } from './clients.ts';
import type { ServerControl } from './controls.ts';
import { ServerHost } from './host.ts';
import { ServerWorld } from './world.ts';

const STORY_MS = 6000;

export async function simulateServer(seed: number, control?: ServerControl): Promise<StoryOutcome> {
  const world = new ServerWorld(seed);
  const time = new VirtualTime(world);
  const undos = control?.plant() ?? [];
  try {
    const hosts = world.configuration.members.map(({ memberSlot }) => new ServerHost(world, memberSlot));
    new ServerClients(world, hosts).start();
    world.network.lossRatio = world.random.pick([0, 0, 0.02]);
    world.network.duplicateRatio = world.random.pick([0, 0, 0.05]);
    world.repeat(world.random.pick([400, 1000]), () => inflict(world, hosts));
    await time.runUntil(STORY_MS);
    world.checker.atEnd();
    return { seed, seen: world.seen, violation: null };
  } catch (error) {
    if (!(error instanceof Violation || error instanceof InvariantError)) throw error;
    return { seed, seen: world.seen, violation: { invariant: error.invariant, detail: error.message } };
  } finally {
    for (const undo of undos) undo();
    time.restore();
  }
}

/** The leader is hit more often than the others. */
function inflict(world: ServerWorld, hosts: readonly ServerHost[]): void {
  const { random, network, nowMs } = world;
  const host = random.pick([...hosts, ...hosts.filter(({ leads }) => leads).flatMap((one) => [one, one])]);
  const others = hosts.filter((other) => other !== host).map(({ member }) => member);
  const forMs = random.between(50, 1200);
  const fault = random.pick(['cutOff', 'cutOff', 'stall', 'crash', 'transfer', 'slowDisk'] as const);
  world.count(fault);
  switch (fault) {
    case 'cutOff':
      for (const other of others) {
        network.cut(host.member, other, nowMs + forMs);
        network.cut(other, host.member, nowMs + forMs);
      }
      return;
    case 'stall':
      return network.stall(host.member, random.pick(others), nowMs + forMs);
    case 'crash':
      return host.crash(forMs);
    case 'transfer':
      return host.submit({ kind: 'transfer', target: random.pick(others) });
    case 'slowDisk':
      return host.strain.slowDisk(10, forMs);
  }
}
