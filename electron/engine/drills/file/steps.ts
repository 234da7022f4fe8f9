/** The verbs of drill steps. Each kind of fault is one, and most of the others are actions that operators can run too. */
import type { Random } from '../../../../cluster-node/basics/random.ts';
import { faultName, type Link } from '../../../../cluster-node/contract/fault.ts';
import type { FaultSetting } from '../../../../cluster-node/contract/fault-description.ts';
import {
  describeFault,
  type FaultKindName,
  faultKinds,
  faultSettings,
  faultTtl,
} from '../../../../cluster-node/contract/fault-kinds.ts';
import { type Action, actionSchema } from '../../../contract/actions.ts';
import { bareNumber } from '../../../contract/fault-forms.ts';
import { namedPartition, type PartitionName, partitionNames } from '../../../contract/partitions.ts';
import { targetRoles } from '../../../contract/targets.ts';
import { drawMs } from './duration.ts';
import { type Entries, spelledAs } from './entries.ts';
import { type DrilledNode, drillEvents, type Moment, type Move, type Plan } from './moves.ts';

interface StepKind {
  /** The entries that the step accepts besides its verb. */
  readonly settings: readonly string[];
  read(given: Entries, verb: string): Plan;
}

/** Parses a step's target. The returned function resolves it when the step begins, or says why it cannot. */
type Aim<T> = (given: Entries, verb: string) => (moment: Moment) => T | string;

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
const shapeOrNodes: Aim<{ links: Link[] }> = (given, verb) => {
  const name = spelledAs(given.text(verb), partitionNames);
  return name === undefined ? theirLinks(given, verb) : (moment) => linksOf(name, moment);
};
const faultAims = { links: theirLinks, node: nodeId, nodes: nodeIds, cluster: word(['all']) };

export const stepKinds: Readonly<Record<string, StepKind>> = {
  wait: { settings: [], read: readWait },
  until: plain(word(drillEvents), ({ is }) => ({ kind: 'until', event: is })),
  isolate: injecting('partition', around('isolate')),
  mute: injecting('partition', around('mute')),
  deafen: injecting('partition', around('deafen')),
  bridge: injecting('partition', around('bridge')),
  chain: injecting('partition', around('chain')),
  cut: injecting('partition', shape),
  ...Object.fromEntries(faultKinds.map((kind) => [faultName(kind).toLowerCase(), injecting(kind)])),
  partition: injecting('partition', shapeOrNodes),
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
  const lasts = given.time('for', faultTtl.min, faultTtl.max);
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

function injecting(kind: FaultKindName, aim: Aim<object> = faultAims[describeFault(kind).on]): StepKind {
  const settings = describeFault(kind).settings.map((name) => [name, faultSettings[name]] as const);
  return acting(kind, aim, { for: faultTtl, ...Object.fromEntries(settings) });
}

function acting(kind: Action['kind'], aim: Aim<object>, settings: Record<string, FaultSetting> = {}): StepKind {
  return {
    settings: Object.keys(settings),
    read: (given, verb) => {
      const draws = Object.entries(settings).map(([key, setting]) => readSetting(given, key, setting));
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

/** Parses one entry of a step. The returned function picks the value for the action's field. */
function readSetting(given: Entries, key: string, setting: FaultSetting) {
  const { field, unit, usual } = setting;
  const [min, max] = [bareNumber(setting, setting.min), bareNumber(setting, setting.max)];
  if (usual === 0 && !given.has(key)) return () => ({ [field]: 0 });
  const value = unit === 'ms' ? given.time(key, min, max) : given.share(key, min, max);
  return (random: Random) => ({ [field]: typeof value === 'number' ? value : drawMs(value, random) });
}
