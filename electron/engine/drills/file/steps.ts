/** The verbs of drill steps. Each kind of fault is a verb, and most other verbs are actions that operators can run. */
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import { isMajority } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { faultName, type Link } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import { type FaultSetting, faultLayers } from '../../../../cluster-node/shared/contract/faults/fault-description.ts';
import {
  faultHelpText,
  faultDescriptionOf,
  type FaultKindName,
  faultKinds,
  faultSettings,
  faultTtlSetting,
  faultLayersOf,
} from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { type Action, actionSchema } from '../../../contract/changes/actions.ts';
import type { DrillGrammarEntry } from '../../../contract/drills/drills.ts';
import { parseBandwidthInput, parseSizeInput } from '../../../contract/basics/quantities.ts';
import { labelOf } from '../../../contract/model/labels.ts';
import type { Role } from '../../../contract/model/person.ts';
import {
  FAULT_CLIENTS_HELP,
  FAULT_LAYER_HELP,
  inDefaultUnit,
  defaultUnitOf,
  parseClientAddresses,
} from '../../../shared/fault-forms.ts';
import { namedPartition, type PartitionName, partitionNames } from '../../../shared/partitions.ts';
import { nodeTargetRoles } from '../../../shared/targets.ts';
import { matchKeyword } from '../../state/yaml/lenient-yaml.ts';
import { randomDurationMs } from './duration.ts';
import type { DrillFileSection } from './entries.ts';
import {
  type DrilledNode,
  drillEvents,
  type DrillStepContext,
  type DrillAction,
  type DrillStepPlanner,
} from './actions.ts';
import { readCustomFault } from './custom-fault.ts';

/** What may be written after a verb. */
type Takes = Pick<DrillGrammarEntry, 'values' | 'names'>;

interface StepKind {
  readonly about: string;
  /** Who may run a drill with this step. Commands and changes of members need an admin. */
  readonly role: Exclude<Role, 'viewer'>;
  readonly takes: Takes;
  /** The entries that the step accepts besides its verb. */
  readonly settings: readonly DrillGrammarEntry[];
  read(given: DrillFileSection, verb: string): DrillStepPlanner;
}

interface Aim<T> {
  readonly takes: Takes;
  /** Parses a step's target. The returned function resolves it when the step begins, or says why it cannot. */
  readonly read: (given: DrillFileSection, verb: string) => (context: DrillStepContext) => T | string;
}

const someNodes: Aim<DrilledNode[]> = {
  takes: { values: [...nodeTargetRoles, 'same'], names: 'nodes' },
  read: (given, verb) => {
    const text =
      given.text(verb) ||
      given.refuse(verb, `specify the nodes: ${nodeTargetRoles.join(', ')}, same, names, or a label such as rack=r1.`);
    return ({ find }) => find(text);
  },
};
const aHost: Takes = { values: [], names: 'hosts' };
const oneNode = refined(
  { ...someNodes, takes: { values: ['follower', 'leader', 'any', 'same'], names: 'nodes' } },
  ([first, ...more]) =>
    first && more.length === 0 ? first : 'this step takes one node; write a separate step for each node',
);
const nodeIds = refined(someNodes, (nodes) => ({ nodeIds: nodes.map((node) => node.nodeId) }));
const nodeId = refined(oneNode, (node) => ({ nodeId: node.nodeId }));
const around = (name: PartitionName) => refined(someNodes, (nodes, context) => linksOf(name, context, nodes));
const linksOfNodes = refined(someNodes, (nodes, context) =>
  linksOf(context.nodes.some((node) => node.alive && !nodes.includes(node)) ? 'isolate' : 'all', context, nodes),
);
const theirLinks: Aim<{ links: Link[] }> = {
  takes: linksOfNodes.takes,
  read: (given, verb) => readNamedLinks(given, verb) ?? linksOfNodes.read(given, verb),
};
const shape = refined(word(['halves', 'leader-in-minority', 'leader-site', 'ring', 'all']), ({ is }, context) =>
  is === 'leader-site' ? linksOfLeaderSite(context) : linksOf(is, context),
);
const shapeOrNodes: Aim<{ links: Link[] }> = {
  takes: { values: [...new Set([...theirLinks.takes.values, ...partitionNames])], names: 'nodes' },
  read: (given, verb) => {
    const name = matchKeyword(given.text(verb), partitionNames);
    return name === undefined ? theirLinks.read(given, verb) : (context) => linksOf(name, context);
  },
};
const theirClients: Aim<object> = {
  takes: nodeIds.takes,
  read: (given, verb) => {
    const clients = given.has('from') ? parseClientAddresses(given.text('from')) : [];
    if (!Array.isArray(clients)) return given.refuse('from', `"from": ${clients.message}.`);
    const actsIn = given.has('in') ? given.oneOf('in', faultLayers) : undefined;
    return refined(nodeIds, (nodes) => ({ ...nodes, clients, actsIn })).read(given, verb);
  },
};
const faultAims = { links: theirLinks, clients: theirClients, node: nodeId, nodes: nodeIds, cluster: word(['all']) };

export const drillStepKinds: Readonly<Record<string, StepKind>> = {
  wait: {
    about: 'waits; the seed picks a time from a range',
    role: 'operator',
    takes: { values: ['3 s', '2 to 5 s'] },
    settings: [],
    read: readWait,
  },
  until: {
    ...plain('waits for an event', word(drillEvents), ({ is }) => ({ kind: 'until', event: is })),
    role: 'operator',
  },
  isolate: injecting('partition', around('isolate'), 'cuts the nodes off from the others'),
  mute: injecting('partition', around('mute'), 'the nodes can receive messages but cannot send them'),
  deafen: injecting('partition', around('deafen'), 'the nodes can send messages but cannot receive them'),
  bridge: injecting(
    'partition',
    around('bridge'),
    'splits the cluster into two sides, connected only through these nodes',
  ),
  chain: injecting('partition', around('chain'), 'each node reaches only its neighbours; these nodes come first'),
  cut: injecting('partition', shape, 'cuts links in a predefined pattern'),
  ...Object.fromEntries(faultKinds.map((kind) => [faultName(kind).toLowerCase(), injecting(kind)])),
  partition: injecting('partition', shapeOrNodes),
  'pause client': {
    about: 'pauses the client that holds a lock',
    role: 'operator',
    takes: { values: ['lock holder'] },
    settings: [
      entryOf('for', faultTtlSetting),
      {
        name: 'fencing',
        about: "the client's writes check that it still holds the lock",
        values: ['true', 'false'],
        isOptional: true,
      },
    ],
    read: readClientPause,
  },
  run: {
    about: 'runs your own command; a host holds the undo command',
    role: 'admin',
    takes: { values: ['COMMAND'] },
    settings: [
      { name: 'undo', about: 'the command that ends the fault', values: ['COMMAND'] },
      { name: 'on', about: 'the host that runs both commands, or a node on that host', ...aHost },
      entryOf('for', faultTtlSetting),
      { name: 'stops', about: 'the nodes that go down', ...someNodes.takes, isOptional: true },
    ],
    read: readCustomFault,
  },
  heal: { ...plain('ends all faults', word(['all']), () => ({ kind: 'heal' })), role: 'operator' },
  restart: { ...acting('nodeRestart', nodeId), about: 'restarts a node' },
  failover: {
    ...acting(
      'failover',
      refined(oneNode, (node) => ({ target: node.nodeId })),
    ),
    about: 'transfers leadership to a node',
  },
  add: { about: 'permanently adds a node on a host', role: 'admin', takes: aHost, settings: [], read: readAddition },
  remove: {
    ...plain('deletes a node and its data', oneNode, (leaves) => ({ kind: 'members', leaves, comesOn: null })),
    role: 'admin',
  },
  replace: {
    about: 'deletes a node and adds a new one',
    role: 'admin',
    takes: oneNode.takes,
    settings: [{ name: 'on', about: 'the host of the new node', ...aHost, isOptional: true }],
    read: readReplacement,
  },
};

function readWait(given: DrillFileSection, verb: string): DrillStepPlanner {
  const lasts = given.time(verb);
  return ({ random }) => ({ kind: 'wait', ms: randomDurationMs(lasts, random) });
}

function readClientPause(given: DrillFileSection, verb: string): DrillStepPlanner {
  given.oneOf(verb, ['lock holder']);
  const lasts = given.time('for', faultTtlSetting.min, faultTtlSetting.max);
  const isFenced = !given.has('fencing') || given.oneOf('fencing', ['true', 'false']) === 'true';
  return ({ random }) => ({ kind: 'pauseClient', ms: randomDurationMs(lasts, random), isFenced });
}

function readAddition(given: DrillFileSection, verb: string): DrillStepPlanner {
  const comesOn = given.text(verb) || given.refuse(verb, 'specify the host for the new node.');
  return () => ({ kind: 'members', leaves: null, comesOn });
}

function readReplacement(given: DrillFileSection, verb: string): DrillStepPlanner {
  const host = given.text('on');
  if (given.has('on') && host === '') given.refuse('on', 'specify the host for the new node, or omit "on".');
  return refined(oneNode, (leaves): DrillAction => ({ kind: 'members', leaves, comesOn: host || leaves.hostId })).read(
    given,
    verb,
  );
}

function plain<T extends object>(
  about: string,
  aim: Aim<T>,
  moveOf: (found: T) => DrillAction,
): Omit<StepKind, 'role'> {
  return { about, settings: [], ...refined(aim, moveOf) };
}

/** Packet-level faults can target a partition shape as well as nodes. */
function aimOf(kind: FaultKindName): Aim<object> {
  const { on } = faultDescriptionOf(kind);
  return on === 'links' && faultLayersOf(kind).includes('kernel') ? shapeOrNodes : faultAims[on];
}

function injecting(kind: FaultKindName, aim = aimOf(kind), about = faultHelpText(kind)): StepKind {
  const settings = faultDescriptionOf(kind).settings.map((name) => [name, faultSettings[name]] as const);
  const step = { ...acting(kind, aim, { for: faultTtlSetting, ...Object.fromEntries(settings) }), about };
  if (aim !== theirClients) return step;
  const from = { name: 'from', about: FAULT_CLIENTS_HELP, ...aHost, isOptional: true };
  const layer = { name: 'in', about: FAULT_LAYER_HELP, values: faultLayersOf(kind), isOptional: true };
  return { ...step, settings: [...step.settings, from, layer] };
}

function acting(
  kind: Action['kind'],
  aim: Aim<object>,
  settings: Record<string, FaultSetting> = {},
): Omit<StepKind, 'about'> {
  return {
    role: 'operator',
    takes: aim.takes,
    settings: Object.entries(settings).map(([key, setting]) => entryOf(key, setting)),
    read: (given, verb) => {
      const draws = Object.entries(settings).map(([key, setting]) => readSetting(given, key, setting));
      const moveOf = (aimed: object, { clusterId, random }: DrillStepContext): DrillAction => {
        const fields: unknown = Object.assign({ kind, clusterId }, aimed, ...draws.map((draw) => draw(random)));
        return { kind: 'act', action: actionSchema.parse(fields) };
      };
      return refined(aim, moveOf).read(given, verb);
    },
  };
}

function refined<T extends object, U extends object>(
  aim: Aim<T>,
  refine: (found: T, context: DrillStepContext) => U | string,
): Aim<U> {
  return {
    takes: aim.takes,
    read: (given, verb) => {
      const find = aim.read(given, verb);
      return (context) => {
        const found = find(context);
        return typeof found === 'string' ? found : refine(found, context);
      };
    },
  };
}

function word<const T extends string>(known: readonly T[]): Aim<{ is: T }> {
  return {
    takes: { values: known },
    read: (given, verb) => {
      const is = given.oneOf(verb, known);
      return () => ({ is });
    },
  };
}

function linksOf(
  name: PartitionName,
  { nodes, leader }: DrillStepContext,
  about?: DrilledNode[],
): { links: Link[] } | string {
  const slotsOf = (some: readonly DrilledNode[]) => some.map(({ memberSlot }) => memberSlot);
  const links = namedPartition(name, { members: slotsOf(nodes), leader, ...(about && { targets: slotsOf(about) }) });
  return typeof links === 'string' ? links : { links };
}

/** Without two labelled sites, the largest minority stands in for the leader's site. */
function linksOfLeaderSite(context: DrillStepContext): { links: Link[] } | string {
  const { nodes, leader } = context;
  const sites = Map.groupBy(nodes, (node) => labelOf(node, 'site'));
  const [site, own] = [...sites].find(([, same]) => same.some(({ memberSlot }) => memberSlot === leader)) ?? [];
  if (!site || own === undefined || sites.size < 2) return linksOf('leader-in-minority', context);
  const votersOf = (some: readonly DrilledNode[]) => some.filter(({ standing }) => standing === 'voter').length;
  const [inside, all] = [votersOf(own), votersOf(nodes)];
  return isMajority(all - inside, all)
    ? linksOf('isolate', context, own)
    : `site ${site} has ${inside} of ${all} voters, so its loss would stop writes; spread the voters over three sites`;
}

function entryOf(name: string, setting: FaultSetting): DrillGrammarEntry {
  const { label, unit, usual, min, max } = setting;
  const say =
    unit === 'ms' ? formatDuration : (value: number) => `${inDefaultUnit(setting, value)} ${defaultUnitOf(setting)}`;
  return { name, about: `${label}: ${say(min)} to ${say(max)}`, values: [say(usual)], isOptional: usual === 0 };
}

/** Parses one entry of a step. The returned function picks the value for the action's field. */
function readSetting(given: DrillFileSection, key: string, setting: FaultSetting) {
  const { field, unit, usual } = setting;
  const [min, max] = [inDefaultUnit(setting, setting.min), inDefaultUnit(setting, setting.max)];
  if (usual === 0 && !given.has(key)) return () => ({ [field]: 0 });
  if (unit === 'bytes' || unit === 'bytesPerSecond') {
    const bytes = (unit === 'bytes' ? parseSizeInput : parseBandwidthInput)(given.text(key), setting);
    return typeof bytes === 'number' ? () => ({ [field]: bytes }) : given.refuse(key, `"${key}": ${bytes.message}.`);
  }
  const value = unit === 'ms' ? given.time(key, min, max) : given.share(key, min, max);
  return (random: Random) => ({ [field]: typeof value === 'number' ? value : randomDurationMs(value, random) });
}

/**
 * Single directions of links as a step's target: "node-1->node-2, node-2->node-1".
 * null: the target has no arrow. The returned function finds the links when the step begins, or says why it cannot.
 */
function readNamedLinks(
  given: DrillFileSection,
  verb: string,
): ((context: DrillStepContext) => { links: Link[] } | string) | null {
  const pairs = given
    .text(verb)
    .split(',')
    .map((pair) => pair.split('->').map((end) => end.trim()));
  if (pairs.every((ends) => ends.length === 1)) return null;
  if (pairs.some((ends) => ends.length !== 2 || ends.includes('')))
    given.refuse(verb, 'separate links with commas, such as "node-1->node-2, node-2->node-1".');
  return ({ find }) => {
    // Each word is looked up once, so that "follower" is the same node in every link.
    const found = new Map([...new Set(pairs.flat())].map((end) => [end, find(end)]));
    const links = new Map<string, Link>();
    for (const ends of pairs) {
      const [senders = [], receivers = []] = ends.map((end) => found.get(end));
      if (typeof senders === 'string') return senders;
      if (typeof receivers === 'string') return receivers;
      for (const { memberSlot: from } of senders)
        for (const { memberSlot: to } of receivers) if (from !== to) links.set(`${from} ${to}`, { from, to });
    }
    return links.size > 0 ? { links: [...links.values()] } : 'a link needs two different nodes';
  };
}
