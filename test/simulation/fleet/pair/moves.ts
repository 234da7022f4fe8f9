/** What happens on a day with a pair. Each move is a few commands, with the failure that makes them interesting. */
import { setTimeout as sleep } from 'node:timers/promises';
import { AlarmRequest_AlarmAction, AlarmType } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import type { PairRole } from '../../../../electron/contract/model/pair-view.ts';
import { EtcdClient } from '../../../../electron/engine/hosts/etcd/client.ts';
import { type Backup, recover, restore } from '../data-orders.ts';
import type { Tls } from '../node/certificates.ts';
import type { Order } from '../order.ts';
import * as order from '../orders.ts';
import * as setting from '../setting-orders.ts';
import { CLUSTER, type World } from '../world.ts';
import * as pair from './pair-orders.ts';
import { adminStateOf, type Site } from './sides.ts';

/** One operator's view, and what a move may do. */
export interface Scene {
  readonly world: World;
  readonly random: Random;
  readonly backup: Backup;
  readonly clients: readonly Tls[];
  readonly clusters: readonly ClusterView[];
  /** A site without nodes. */
  readonly freeSite: Site | undefined;
  readonly hostsOf: (cluster: ClusterView) => string[];
  /** Resolves with whether the command has succeeded. */
  readonly give: (cluster: string, order: Order) => Promise<boolean>;
  /** Like `give`, for a change that standbys must follow. */
  readonly change: (cluster: string, order: Order) => Promise<boolean>;
  /** Like `give`, at a console that has only the hosts and the CA key. */
  readonly giveAtNewConsole: (cluster: string, order: Order) => Promise<boolean>;
  readonly followAdvice: () => Promise<unknown>;
}

/** Returns false if the console shows nothing that it could be made on. */
export type Move = (scene: Scene) => Promise<unknown> | false;

const LOST_FOR_MS = 3_600_000;
/** A standby that has not heard of its source for 10 s knows that its promotion loses writes. */
const NOTICED_MS = [1000, 14_000] as const;
/** Not always long enough for a console and a source to notice. */
const RETURNED_MS = 2000;
/** The chance that a command goes to a side for which it is not meant. */
const ASTRAY = 0.1;

function sideIn({ clusters, random }: Scene, ...roles: (PairRole | undefined)[]): ClusterView | undefined {
  const fitting = clusters.filter((one) => roles.includes(one.pair?.role));
  return fitting.length === 0 ? undefined : random.pick(random.chance(ASTRAY) ? clusters : fitting);
}

type Roles = readonly (PairRole | undefined)[];
const SERVING = ['source', 'successor', undefined] as const;
const ANY = [...SERVING, 'standby', 'frozen'] as const;

const on =
  (roles: Roles, move: (side: ClusterView, scene: Scene) => ReturnType<Move>): Move =>
  (scene) => {
    const side = sideIn(scene, ...roles);
    return side !== undefined && move(side, scene);
  };

/** A site that is apart goes on serving its own clients. */
function loseSite(side: ClusterView, { world, random, hostsOf }: Scene): void {
  const how = random.pick(['is apart', 'is apart', 'loses power'] as const);
  for (const host of hostsOf(side)) world.takeAway(host, LOST_FOR_MS, how);
}

function drawChange({ random, clients }: Scene, side: ClusterView): Order {
  return random.pick([
    () => order.rotate({ authority: true, finish: true }),
    () => order.rotate({ authority: true, finish: true }),
    () => order.rotate(side.keys?.replacement === 'paused' ? { finish: true } : { authority: true }),
    () => pair.revokeClient(clients, random.integer(0, clients.length - 1)),
    () => pair.revokeClient(clients, clients.length - 1),
    () => setting.trustCompanyClients,
    () => pair.distrustCompanyClients,
    () => order.configure(random.integer(200, 900)),
    () => pair.addReceiver(`receiver-${random.integer(1, 99)}`),
    () => pair.backUpTo(`/srv/backups-${random.integer(1, 99)}`),
  ])();
}

const changeService = on(SERVING, (side, scene) => scene.change(side.name, drawChange(scene, side)));

const changeBehindStandby = on(['standby'], (standby, scene) => {
  loseSite(standby, scene);
  return changeService(scene) || Promise.resolve();
});

const createStandby = on(SERVING, ({ name }, { freeSite, give }) =>
  freeSite ? give(freeSite.cluster, pair.createStandby(freeSite.cluster, name, freeSite.hosts)) : false,
);

async function promoteSomehow(standby: ClusterView, { give, random, world, hostsOf }: Scene): Promise<void> {
  for (const host of hostsOf(standby)) world.bringBack(host);
  await sleep(RETURNED_MS);
  if (!(await give(standby.name, pair.promote)) && random.chance(0.5)) await give(standby.name, pair.promoteOutdated);
}

const promote = on(['standby'], promoteSomehow);

const promoteAfterLoss = on(['standby'], async (standby, scene) => {
  const source = scene.clusters.find(({ name }) => name === standby.pair?.source?.name);
  if (source === undefined || scene.random.chance(0.25)) scene.world.cutSites();
  else loseSite(source, scene);
  await sleep(scene.random.pick(NOTICED_MS));
  await promoteSomehow(standby, scene);
});

/** The way back, or the repair of a standby that has stopped. */
const goBack: Move = ({ clusters, give, random, world }) => {
  const side = clusters.find(({ pair, health }) => pair?.role === 'frozen' || (pair?.source && health.level !== 'ok'));
  if (side === undefined) return false;
  world.reconnectAll();
  const given = pair.createStandby(side.name, side.pair?.successor?.name);
  // The first attempt may find that the connection to a host has broken.
  return sleep(random.pick(NOTICED_MS)).then(async () => (await give(side.name, given)) || give(side.name, given));
};

const restoreOf = (roles: Roles) =>
  on(roles, async (side, scene) => {
    // A console then knows the role only from its record.
    const stopped = scene.random.chance(0.3) ? side.nodes : [];
    for (const node of stopped) await scene.give(side.name, order.onNode('nodeStop', node));
    await scene.give(side.name, restore(scene.backup));
    if (stopped.length > 0) await scene.give(side.name, order.startAll);
  });

const recoverSide = on(ANY, (side, { world, random, hostsOf, give }) => {
  const hosts = hostsOf(side);
  if (hosts.length < 3) return false;
  const how = random.pick(['is apart', 'loses power'] as const);
  for (const host of random.shuffled(hosts).slice(1)) world.takeAway(host, LOST_FOR_MS, how);
  return sleep(NOTICED_MS[1]).then(() => give(side.name, recover()));
});

const restoreElsewhere: Move = (scene) => {
  const { clusters, freeSite, random, backup } = scene;
  const original = clusters.find(({ name }) => name === CLUSTER);
  if (freeSite === undefined || original === undefined) return false;
  if (random.chance(0.7)) loseSite(original, scene);
  const give = random.chance(0.7) ? scene.giveAtNewConsole : scene.give;
  return sleep(NOTICED_MS[0]).then(() => give(CLUSTER, order.restoreAsNew(freeSite.hosts, backup.path)));
};

const replaceNode = on(ANY, (side, { random, hostsOf, change }) => {
  const at = random.integer(0, side.nodes.length - 1);
  const [node, host] = [side.nodes[at], hostsOf(side)[at]];
  return node && host && side.nodes.length > 1 ? change(side.name, order.replaceNode(node, host)) : false;
});

/** As `etcdctl alarm disarm`, with each client's files. */
const disarmAsClient: Move = ({ world, clients }) => {
  const frozen = world.nodes.running().find((one) => adminStateOf(one).freeze !== null);
  const tls = clients.find((one) => frozen?.tlsErrorFor(one) === null);
  if (frozen === undefined || tls === undefined) return false;
  world.story.tell(`a client disarms the alarms of ${frozen.node.config.clusterName}`);
  world.story.count('disarmings by a client');
  const client = new EtcdClient({ endpoint: frozen.endpoint, tls });
  const { GET, DEACTIVATE } = AlarmRequest_AlarmAction;
  const disarm = async () => {
    const { alarms } = await client.alarm({ action: GET, memberID: 0n, alarm: AlarmType.NONE });
    await Promise.all(alarms.map((alarm) => client.alarm({ action: DEACTIVATE, ...alarm })));
  };
  return Promise.allSettled([disarm()]).then(() => client.close());
};

const simply = (roles: Roles, given: Order) => on(roles, ({ name }, { give }) => give(name, given));

const applyPlan = on(ANY, ({ name }, { change }) => change(name, order.apply));
const destroy = simply(ANY, pair.destroySide);
const detach = simply(['successor'], pair.detach);
const thaw = simply(['frozen'], pair.thaw);
const followAdvice: Move = (scene) => scene.followAdvice();

/** Seeds take these in turn, because few random moves would seldom get so far. Random moves follow. */
export const PLOTS: readonly (readonly Move[])[] = [
  [changeService, changeService, promote, disarmAsClient],
  [promoteAfterLoss, goBack, promote],
  [restoreOf(['standby']), promote, restoreOf(['successor', 'frozen'])],
  [promoteAfterLoss, createStandby, promote],
  [changeBehindStandby, promoteAfterLoss, goBack],
  [createStandby, promoteAfterLoss, promote],
  [promoteAfterLoss, restoreOf(['successor']), goBack],
  [promote, changeService, goBack, promote],
  [recoverSide, promote, recoverSide],
  [restoreElsewhere, promote],
  [promoteAfterLoss, detach, destroy],
  [changeBehindStandby, replaceNode, promote],
  [restoreOf(['source']), promote, thaw],
];

/** A move that stands twice is drawn twice as often. */
export const MOVES: readonly Move[] = [
  ...[changeService, changeBehindStandby, promote, promoteAfterLoss, goBack, followAdvice].flatMap((one) => [one, one]),
  createStandby,
  restoreOf(ANY),
  restoreElsewhere,
  recoverSide,
  replaceNode,
  applyPlan,
  destroy,
  detach,
  thaw,
  disarmAsClient,
];
