/**
 * States that chance would take too many seeds to reach. An opening leads there on a new cluster, and kills the console at one
 * of the steps that only run there. Then the day goes on as any other.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeView } from '../../../electron/contract/model/model.ts';
import { type Backup, recover, restore, undoRestore } from './data-orders.ts';
import type { Mishaps, Operator } from './operator.ts';
import type { Order } from './order.ts';
import * as order from './orders.ts';
import { changeHost, useCompanyCa } from './setting-orders.ts';
import type { World } from './world.ts';

export interface Stage {
  readonly world: World;
  readonly operator: Operator;
  readonly backup: Backup;
  /** In a random order. */
  readonly nodes: readonly (NodeView & { readonly host: string })[];
  /** A second operator adopts the cluster, and takes part in the rest of the day. */
  readonly addOperator: () => Promise<Operator>;
  /** Gives the order, and after a kill mostly gives it again. */
  readonly play: (given: Order, mishaps: Mishaps) => Promise<void>;
}

export interface Opening {
  /** The release that creates the cluster. */
  readonly release?: number;
  /** Its nodes. */
  readonly size?: number;
  readonly play: (stage: Stage) => Promise<void>;
}

const AWAY_MS = 90_000;
const NOTICED_MS = 8000;
const LONGEST_LEASE_MS = 120_000;
const KILLS: Mishaps = { killsAtNewSteps: 0.4 };

/** A kill at one of `count` steps, of which `from` is the first. */
const killAmong = ({ random }: World, from: string, count: number): Mishaps => ({
  killAt: { from, step: random.integer(1, count) },
});

/** A restore is killed around its commit, and then abandoned. */
const abandonNearCommit: Opening = {
  async play({ world, operator, backup, play }) {
    await operator.give(restore(backup), killAmong(world, 'restore: Check the hosts again', 4));
    const happen = () => world.slowDown(world.random.between(500, 3000));
    const from = 'abandonReseed: Check for new writes';
    await play(order.abandon, { events: [{ at: { from, step: 2 }, happen }], ...killAmong(world, from, 8) });
  },
};

/** A restore or recovery is killed once its nodes run. They may take writes, and most of them lose their disks. The others may be away. */
const disksLostMidway: Opening = {
  async play({ world, operator, backup, play }) {
    const [change, given] = world.random.pick([
      ['restore', restore(backup)],
      ['recover', recover()],
    ] as const);
    if (change === 'recover') world.loseMajority(0.5);
    await sleep(NOTICED_MS);
    await operator.give(given, killAmong(world, `${change}: Check the hosts again`, 5));
    await sleep(NOTICED_MS);
    world.loseMajority(1);
    if (world.random.chance(0.3))
      for (const { machine } of world.nodes.running()) world.takeAway(machine.name, AWAY_MS);
    await sleep(NOTICED_MS);
    await play(world.random.pick([given, given, order.apply]), KILLS);
  },
};

/** The lost majority returns during a recovery, which is slow enough for that majority to acknowledge writes. */
const majorityReturnsMidway: Opening = {
  async play({ world, nodes, play }) {
    for (const { host } of nodes.slice(nodes.length >> 1)) world.takeAway(host, AWAY_MS);
    await sleep(NOTICED_MS);
    const happen = () => {
      const { hosts } = world;
      const usual = hosts.onCall;
      hosts.onCall = () => {
        hosts.onCall = usual;
        return { arrivesAfterMs: 2 * NOTICED_MS };
      };
      world.returnAll();
    };
    const at = { from: 'recover: Read the disks again', step: world.random.integer(1, 6) };
    await play(recover(), { events: [{ at, happen }] });
  },
};

const applyWithoutQuorum: Opening = {
  async play({ world, operator, nodes, play }) {
    for (const node of nodes.slice(0, nodes.length >> 1)) await operator.give(order.onNode('nodeStop', node));
    for (const { host } of nodes.slice(-1)) world.takeAway(host, AWAY_MS);
    await sleep(NOTICED_MS);
    await play(order.apply, killAmong(world, 'apply: Wait for a quorum', 5));
  },
};

/** A restore as a new cluster is interrupted after its nodes have served, and they lose their quorum. */
const newClusterLosesHost: Opening = {
  size: 3,
  async play({ world, operator, backup, play }) {
    await operator.give(order.destroy);
    // The leases of the backup go on in a new cluster, and a holder in the old one must have given up.
    await sleep(LONGEST_LEASE_MS);
    const given = order.restoreAsNew(world.names.slice(0, 3), backup.path);
    await operator.give(given, killAmong(world, 'restoreAsNew: Wait for a quorum', 1));
    const stopped = (await operator.look()).found?.nodes[0];
    if (stopped) await operator.give(order.onNode('nodeStop', stopped));
    world.takeAway('host-3', AWAY_MS);
    await sleep(NOTICED_MS);
    await play(given, killAmong(world, 'restoreAsNew: Note that the generation serves', 2));
  },
};

const restartBesideLostHost: Opening = {
  size: 5,
  async play({ world, nodes, play }) {
    for (const { host } of nodes.slice(-1)) world.takeAway(host, AWAY_MS);
    await sleep(NOTICED_MS);
    await play(order.restart, killAmong(world, 'restart: Check the hosts', 4));
  },
};

const moveBesideLostHost: Opening = {
  size: 5,
  async play({ world, nodes: [moved, lost], play }) {
    if (moved === undefined || lost === undefined) return;
    world.takeAway(lost.host, AWAY_MS);
    await sleep(NOTICED_MS);
    const given = changeHost(moved.host, { address: world.otherAddressOf(world.loginOf(moved.host).address) });
    await play(given, killAmong(world, 'followHost: Wait for a quorum', 5));
  },
};

const rotateBeforeUpgrade: Opening = {
  release: 0,
  async play({ play }) {
    await play({ ...order.rotate({ authority: true, finish: true }), release: 1 }, KILLS);
    await play(order.apply, {});
  },
};

const newCaDuringRenewal: Opening = {
  async play({ world, operator, play }) {
    await operator.give(order.rotate({}), killAmong(world, 'rotationRound: Enter the phase renew', 3));
    await play(
      order.rotate({ authority: true, finish: true }),
      killAmong(world, 'rotation: Replace the CA after a renewal', 2),
    );
  },
};

const lostConsole: Opening = {
  async play({ operator, play }) {
    await operator.loseComputer();
    await operator.give(order.adopt());
    await play(order.rotate({ authority: true }), KILLS);
    await play(order.rotate({ finish: true }), KILLS);
  },
};

/** The only node that is left has lost its log, and still runs. */
const onlyMemoryIsLeft: Opening = {
  async play({ world, nodes, play }) {
    for (const { host } of nodes.slice(1)) world.takeAway(host, AWAY_MS);
    await sleep(NOTICED_MS);
    const left = world.nodes.running().find(({ node }) => node.self.nodeId === nodes[0]?.nodeId);
    if (left !== undefined) world.loseLog(left);
    await play(recover(), killAmong(world, 'recover: Save the data that exists only in memory', 4));
  },
};

/** The quota is set too low and meets other changes. Later the store outgrows it, perhaps while a host is away. */
const quotas: Opening = {
  async play({ world, operator, nodes: [node], play }) {
    if (node === undefined) return;
    await operator.give(order.setQuota(8));
    await operator.give(
      world.random.pick([order.configure(200), order.moveNode(node, '/srv'), order.replaceNode(node, node.host)]),
    );
    await operator.give(order.setQuota(32));
    world.growStore(48 << 20);
    if (world.random.chance(0.7)) world.takeAway(node.host, AWAY_MS);
    await sleep(NOTICED_MS);
    await play(order.setQuota(64), world.random.pick([{}, KILLS]));
  },
};

const destructionMeetsApply: Opening = {
  async play({ world, operator, play }) {
    await operator.give(order.destroy, killAmong(world, 'destroy: Take the nodes off their hosts', 1));
    await play(order.apply, {});
  },
};

const undoAfterRestore: Opening = {
  async play({ world, operator, backup, play }) {
    await operator.give(restore(backup));
    await sleep(NOTICED_MS);
    await play(undoRestore(null), killAmong(world, 'restore: Wait for a quorum', 4));
  },
};

const newCaWithoutMajority: Opening = {
  async play({ world, play }) {
    world.loseMajority(0);
    await play(order.rotate({ authority: true, finish: true }), {});
  },
};

export const OPENINGS: readonly Opening[] = [
  disksLostMidway,
  // It has the most steps of its own.
  abandonNearCommit,
  abandonNearCommit,
  majorityReturnsMidway,
  restartBesideLostHost,
  applyWithoutQuorum,
  moveBesideLostHost,
  rotateBeforeUpgrade,
  newCaDuringRenewal,
  lostConsole,
  onlyMemoryIsLeft,
  newClusterLosesHost,
  { play: ({ play }) => play(useCompanyCa, KILLS) },
  quotas,
  destructionMeetsApply,
  undoAfterRestore,
  newCaWithoutMajority,
];
