/** What operators choose from. Actions are drawn from the console's offers. Any other change is one row here. */
import type { Random } from '../../../cluster-node/shared/basics/random.ts';
import type { ChangeOffer } from '../../../electron/contract/change-kinds.ts';
import { type Backup, deleteSetAside, recover, restore, undoRestore } from './data-orders.ts';
import { FIRST_FRESH_SEED } from './fleet-seeds.ts';
import { interruptedRecovery, onlyDiskLostMidway } from './interrupted-recovery.ts';
import { restoreToMoments } from './moment-opening.ts';
import { OPENINGS, type Opening } from './openings.ts';
import type { Order, Seat } from './order.ts';
import * as order from './orders.ts';
import * as setting from './setting-orders.ts';
import { rivalRecoveries } from './two-clusters.ts';
import type { World } from './world.ts';

export interface Theme {
  readonly opening?: Opening | undefined;
  readonly endsWithIncident?: boolean;
  /** A command that stands twice is drawn twice as often. */
  readonly commands: readonly Draw[];
  /** The chances that the majority is lost before a command, and that another command is given beside it. */
  readonly disaster: number;
  readonly beside: number;
  /** The chance that the next command after such a loss is the recovery. */
  readonly recovery: number;
  /** The chance of a fault between a kill and the repetition. Missing: as at other times, and none in a series of kills. */
  readonly meanwhile?: number;
  /** Kills and faults come at a step within one of these ranges. One covers the longest command, and one favours its risky part. */
  readonly steps: readonly (readonly [from: number, to: number])[];
}

const OFF_THEME_CHANCE = 0.2;
const OPENING_EVERY = 5;
const INCIDENT_EVERY = 5;
const MOMENTS_EVERY = 13;
const INTERRUPTED_RECOVERY_EVERY = 3;
const RIVALS_EVERY = 17 * INTERRUPTED_RECOVERY_EVERY;

/** The arguments that a command may take, already drawn. */
export interface Choice {
  readonly random: Random;
  readonly node: order.NamedNode;
  /** The host of `node`. */
  readonly host: string;
  /** A host without a node, if there is one. */
  readonly freeHost: string;
  /** An address of `host` that the console does not use. */
  readonly otherAddress: string;
  readonly backup: Backup;
  readonly slowness: number;
  readonly offers: readonly ChangeOffer[];
}

type Draw = (choice: Choice) => Order;

const USUAL = { disaster: 0.1, beside: 0.2, recovery: 0.3 };
const ANY = [1, 24] as const;

/** A seed draws most of its commands from one theme, so that those which bear on each other meet. */
const THEMES: readonly Theme[] = [
  {
    ...USUAL,
    beside: 0.9,
    steps: [[1, 4], ANY],
    commands: [
      ({ node }) => order.onNode('nodeStop', node),
      ({ node }) => order.onNode('nodeStop', node),
      ({ node }) => order.onNode('nodeStart', node),
      () => order.startAll,
      ({ node }) => order.onNode('nodeRestart', node),
      ({ node }) => order.onNode('nodeKill', node),
      ({ node }) => order.failover(node),
      ({ random }) => order.configure(random.integer(200, 900)),
      () => order.restart,
      () => order.restart,
      () => order.upgrade,
      drawOffered,
      drawOffered,
    ],
  },
  {
    ...USUAL,
    steps: [[1, 12]],
    commands: [
      ({ freeHost }) => order.addNode(freeHost),
      ({ node }) => order.removeNode(node),
      ({ node, freeHost }) => order.replaceNode(node, freeHost),
      ({ node, host }) => order.replaceNode(node, host),
      ({ node }) => order.moveNode(node, `/srv/${node.name}`),
    ],
  },
  {
    ...USUAL,
    meanwhile: 0.4,
    steps: [
      [1, 17],
      [7, 13],
    ],
    commands: [
      ({ backup }) => restore(backup),
      ({ backup }) => restore(backup),
      ({ backup }) => restore(backup),
      () => undoRestore(null),
      () => deleteSetAside,
    ],
  },
  {
    ...USUAL,
    disaster: 0.7,
    recovery: 0.9,
    steps: [ANY, [7, 17]],
    commands: [() => recover(), () => order.abandon, () => order.look, () => order.apply, () => undoRestore(null)],
  },
  {
    ...USUAL,
    steps: [[1, 4], ANY],
    commands: [
      () => order.rotate({}),
      () => order.rotate({ authority: true, finish: true }),
      () => order.rotate({ authority: true }),
      () => order.apply,
      ({ random }) => setting.revoke(random.integer(0x1000, 0x7fff)),
      () => setting.trustCompanyClients,
      ({ random }) => setting.keepBackups(random.integer(1, 20)),
      ({ random }) => setting.alertAfter(random.integer(20, 60)),
    ],
  },
  {
    ...USUAL,
    steps: [[1, 8], ANY],
    commands: [
      () => order.upgrade,
      ({ host, slowness }) => setting.reboot(host, slowness),
      ({ host }) => setting.enterMaintenance(host),
      ({ host }) => setting.endMaintenance(host),
      ({ host, otherAddress }) => setting.changeHost(host, { address: otherAddress }),
      ({ host, random }) => setting.changeHost(host, { port: random.integer(2200, 2299) }),
      ({ host, freeHost, random }) =>
        setting.applyFile({ from: host, to: freeHost, maxTxnOps: random.integer(200, 900) }),
    ],
  },
  { ...USUAL, steps: [[1, 3]], commands: [() => order.destroy, () => order.destroy, () => order.apply] },
];

/** Simulated nodes hold no faults, and a deletion needs its own order, which names the loss. */
function drawOffered({ offers, random }: Choice): Order {
  const plain = offers.filter(({ tone }) => tone === 'plain');
  return plain.length === 0 ? order.look : order.offered(random.pick(plain));
}

export const interruptsRecovery = (seed: number) => seed >= FIRST_FRESH_SEED && seed % INTERRUPTED_RECOVERY_EVERY === 0;

/** Seeds take the themes and the openings in turn. `action`: a kind of action to draw most of the time instead. */
export function themeOf(seed: number, action?: string): Theme {
  const draw: Draw = (choice) =>
    drawOffered({ ...choice, offers: choice.offers.filter((one) => one.request.kind === action) });
  if (action !== undefined) return { ...USUAL, steps: [[1, 4]], commands: [draw] };
  const other = seed % MOMENTS_EVERY === 4 ? restoreToMoments : undefined;
  const usual = seed % OPENING_EVERY === 0 ? OPENINGS.at((seed / OPENING_EVERY) % OPENINGS.length) : other;
  // No pinned seed has these remainders.
  const interrupted = [5, 7].includes(seed % 8) ? onlyDiskLostMidway : interruptedRecovery;
  const ofRecovery = seed % RIVALS_EVERY === 0 ? rivalRecoveries : interrupted;
  const opening = interruptsRecovery(seed) ? ofRecovery : usual;
  return { ...(THEMES.at(seed % THEMES.length) as Theme), opening, endsWithIncident: seed % INCIDENT_EVERY === 2 };
}

/** The theme with at most three of its commands. */
export function narrowed(theme: Theme, random: Random): Theme {
  return { ...theme, commands: random.shuffled(theme.commands).slice(0, random.integer(2, 3)) };
}

export function drawCommand(
  theme: Theme,
  { found, hosts, offers }: Seat,
  { world, backup, random = world.random }: { world: World; backup: Backup; random?: Random },
): Order {
  if (!found?.nodes.length) return order.look;
  const node = random.pick(found.nodes);
  const { name: host = '', address = '' } = hosts.find(({ hostId }) => hostId === node.hostId) ?? {};
  const freeHost = hosts.find(({ nodeIds }) => nodeIds.length === 0)?.name ?? host;
  const slowness = world.nodes.world.network.slowness.hosts;
  const choice = {
    slowness,
    random,
    node,
    host,
    freeHost,
    otherAddress: world.otherAddressOf(address),
    offers,
    backup,
  };
  return random.pick((random.chance(OFF_THEME_CHANCE) ? random.pick(THEMES) : theme).commands)(choice);
}
