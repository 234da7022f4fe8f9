/** The verbs of drill steps, one entry each. Most of them map to an action that operators can run too. */
import type { Random } from '../../../../cluster-node/basics/random.ts';
import type { Link } from '../../../../cluster-node/contract/fault.ts';
import { type Action, actionSchema } from '../../../contract/actions.ts';
import { namedPartition, type PartitionName } from '../../../contract/partitions.ts';
import { targetRoles } from '../../../contract/targets.ts';
import { drawMs } from './duration.ts';
import { type Entries, HOUR_MS } from './entries.ts';
import { type DrilledNode, drillEvents, type Moment, type Move, type Plan } from './moves.ts';

interface StepKind {
  /** The entries that the step accepts besides its verb. */
  readonly settings: readonly string[];
  read(given: Entries, verb: string): Plan;
}

/** Parses a step's target. The returned function resolves it when the step begins, or says why it cannot. */
type Aim<T> = (given: Entries, verb: string) => (moment: Moment) => T | string;
/** Parses one entry of a step. The returned function picks the value for the action's field. */
type Setting = (given: Entries, key: string) => (random: Random) => Record<string, number>;

const someNodes: Aim<DrilledNode[]> = (given, verb) => {
  const text = given.text(verb) || given.refuse(verb, `say which nodes: ${targetRoles.join(', ')}, same, or names.`);
  return ({ find }) => find(text);
};
const oneNode = refined(someNodes, ([first, ...more]) =>
  first && more.length === 0 ? first : 'this step takes one node; write one step for each',
);
const nodeIds = refined(someNodes, (nodes) => ({ nodeIds: nodes.map((node) => node.nodeId) }));
const nodeId = refined(oneNode, (node) => ({ nodeId: node.nodeId }));
const around = (name: PartitionName) => refined(someNodes, (nodes, moment) => linksOf(name, moment, nodes));
const theirLinks = refined(someNodes, (nodes, moment) =>
  linksOf(nodes.length < moment.nodes.filter(({ alive }) => alive).length ? 'isolate' : 'all', moment, nodes),
);
const shape = refined(word(['halves', 'leader-in-minority', 'ring', 'all']), ({ is }, moment) => linksOf(is, moment));

const lease = { for: time('ttlMs', 1000, HOUR_MS) };
const delay = time('delayMs', 1, 10_000);
const jitter: Setting = (given, key) =>
  given.has(key) ? time('jitterMs', 0, 10_000)(given, key) : () => ({ jitterMs: 0 });

export const stepKinds: Readonly<Record<string, StepKind>> = {
  wait: { settings: [], read: readWait },
  until: plain(word(drillEvents), ({ is }) => ({ kind: 'until', event: is })),
  isolate: acting('partition', around('isolate'), lease),
  mute: acting('partition', around('mute'), lease),
  deafen: acting('partition', around('deafen'), lease),
  bridge: acting('partition', around('bridge'), lease),
  chain: acting('partition', around('chain'), lease),
  cut: acting('partition', shape, lease),
  'slow links': acting('slowLinks', theirLinks, { ...lease, delay, jitter }),
  'lossy links': acting('lossyLinks', theirLinks, { ...lease, loss: share('lossRatio', 1, 99) }),
  'slow disk': acting('slowDisk', nodeIds, { ...lease, delay }),
  'stalled disk': acting('stalledDisk', nodeIds, lease),
  'full disk': acting('fullDisk', nodeIds, lease),
  'failing disk': acting('failingDisk', nodeIds, lease),
  'starved cpu': acting('starvedCpu', nodeIds, { ...lease, cpu: share('cpuRatio', 2, 90) }),
  pause: acting('pause', nodeId, lease),
  stop: acting('stop', nodeIds, lease),
  kill: acting('kill', nodeIds, lease),
  'crash loop': acting('crashLoop', nodeIds, { ...lease, up: time('upMs', 100, 60_000) }),
  'power cut': acting('powerCut', word(['all']), lease),
  'pause client': { settings: ['for', 'fencing'], read: readClientPause },
  heal: plain(word(['all']), () => ({ kind: 'heal' })),
  restart: acting('nodeRestart', nodeId),
  failover: acting(
    'failover',
    refined(oneNode, (node) => ({ target: node.nodeId })),
  ),
  add: { settings: [], read: readAddition },
  remove: plain(oneNode, (leaves) => ({ kind: 'members', leaves, comesOn: null })),
  replace: { settings: ['on'], read: readReplacement },
};

function readWait(given: Entries, verb: string): Plan {
  const lasts = given.time(verb);
  return ({ random }) => ({ kind: 'wait', ms: drawMs(lasts, random) });
}

function readClientPause(given: Entries, verb: string): Plan {
  given.oneOf(verb, ['lock holder']);
  const lasts = given.time('for', 1000);
  const isFenced = !given.has('fencing') || given.oneOf('fencing', ['true', 'false']) === 'true';
  return ({ random }) => ({ kind: 'pauseClient', ms: drawMs(lasts, random), isFenced });
}

function readAddition(given: Entries, verb: string): Plan {
  const comesOn = given.text(verb) || given.refuse(verb, 'say which host gets the new node.');
  return () => ({ kind: 'members', leaves: null, comesOn });
}

function readReplacement(given: Entries, verb: string): Plan {
  const host = given.text('on');
  if (given.has('on') && host === '') given.refuse('on', 'say which host gets the new node, or leave "on" out.');
  return refined(oneNode, (leaves): Move => ({ kind: 'members', leaves, comesOn: host || leaves.hostId }))(given, verb);
}

function plain<T extends object>(aim: Aim<T>, moveOf: (found: T) => Move): StepKind {
  return { settings: [], read: refined(aim, moveOf) };
}

function acting(kind: Action['kind'], aim: Aim<object>, settings: Record<string, Setting> = {}): StepKind {
  return {
    settings: Object.keys(settings),
    read: (given, verb) => {
      const draws = Object.entries(settings).map(([key, read]) => read(given, key));
      const moveOf = (aimed: object, { clusterId, random }: Moment): Move => {
        const fields: unknown = Object.assign({ kind, clusterId }, aimed, ...draws.map((draw) => draw(random)));
        return { kind: 'act', action: actionSchema.parse(fields) };
      };
      return refined(aim, moveOf)(given, verb);
    },
  };
}

function refined<T extends object, U extends object>(
  aim: Aim<T>,
  refine: (found: T, moment: Moment) => U | string,
): Aim<U> {
  return (given, verb) => {
    const find = aim(given, verb);
    return (moment) => {
      const found = find(moment);
      return typeof found === 'string' ? found : refine(found, moment);
    };
  };
}

function word<const T extends string>(known: readonly T[]): Aim<{ is: T }> {
  return (given, verb) => {
    const is = given.oneOf(verb, known);
    return () => ({ is });
  };
}

function linksOf(name: PartitionName, { nodes, leader }: Moment, about?: DrilledNode[]): { links: Link[] } | string {
  const slotsOf = (some: readonly DrilledNode[]) => some.map(({ memberSlot }) => memberSlot);
  const links = namedPartition(name, { members: slotsOf(nodes), leader, ...(about && { targets: slotsOf(about) }) });
  return typeof links === 'string' ? links : { links };
}

function time(field: string, fromMs: number, upToMs: number): Setting {
  return (given, key) => {
    const range = given.time(key, fromMs, upToMs);
    return (random) => ({ [field]: drawMs(range, random) });
  };
}

function share(field: string, fromPercent: number, upToPercent: number): Setting {
  return (given, key) => {
    const ratio = given.share(key, fromPercent, upToPercent);
    return () => ({ [field]: ratio });
  };
}
