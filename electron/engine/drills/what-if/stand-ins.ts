/** Which fault stands in for which cause. */
import { formatDuration, formatPercent } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type Link, MAX_NODE_PAUSE_MS } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import {
  faultSettings,
  faultTtlSetting,
  type FaultSettingName,
} from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { InstallMode } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { CauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { linksBetweenGroups, namedPartition } from '../../../shared/partitions.ts';
import { periodEndingAt, periodMs, toPeriod, overlapMs } from '../../../shared/periods.ts';
import type { DetectedCause, NamedCause, LinkSilence } from '../../incidents/causes/cause.ts';
import { leadersIn } from '../../incidents/causes/effect.ts';
import type { IndexedIncidentFacts } from '../../incidents/causes/facts.ts';

/** The links of one cut fall silent within one sample of each other, but TCP restores them at different times. */
const BEGIN_APART_MS = 1500;
const SHARED_RATIO = 0.5;

/** One step of the drill, at the time of the cause. */
export interface StandInFault extends Period {
  readonly found: NamedCause;
  readonly verb: string;
  readonly target: string;
  readonly settings?: Readonly<Partial<Record<FaultSettingName, string>>>;
  /** Where the fault is not like the cause, in sentences. */
  readonly differences: readonly string[];
}

interface Setting {
  readonly facts: IndexedIncidentFacts;
  readonly place: InstallMode;
}

/** A returned string explains why no fault matches the cause. */
type Rule = (found: NamedCause, setting: Setting) => StandInFault[] | string;

const ASSUMED_LOSS_RATIO = 0.2;
const NO_FAULT = 'No fault has this effect.';

function step(found: NamedCause, verb: string, more: Partial<StandInFault> = {}): StandInFault {
  const target = found.nodes.map(({ name }) => name).join(', ');
  return { ...toPeriod(found), found, verb, target, differences: [], ...more };
}

/** The nearest value that the fault's setting allows. */
function strength(name: FaultSettingName, measured: number): Pick<StandInFault, 'settings' | 'differences'> {
  const { label, unit, min, max } = faultSettings[name];
  const say = (value: number) => (unit === 'ms' ? `${Math.round(value)} ms` : formatPercent(value));
  const [was, is] = [say(Math.max(0, measured)), say(Math.min(max, Math.max(min, measured)))];
  return {
    settings: { [name]: is },
    differences: was === is ? [] : [`${label} was ${was}, but the fault is limited to ${is}.`],
  };
}

const lasting = ({ fromUnixMs }: Period, ms: number): Period => ({ fromUnixMs, toUnixMs: fromUnixMs + ms });
const by =
  (verb: string, ...differences: string[]): Rule =>
  (found) => [step(found, verb, { differences })];
const cutOff =
  (difference: string): Rule =>
  (found, { facts }) => [
    step(found, found.nodes.length === 1 ? 'isolate' : 'partition', {
      target: linksAround(found, facts),
      differences: [difference],
    }),
  ];

/** For the times in which a node had no process. */
const whileDown: Readonly<Partial<Record<CauseName, Rule>>> = {
  killed: by('kill'),
  stopped: by('stop'),
  diskFailed: by('failing disk'),
  // Peers notice a killed process at once, by its closed connections. A dead host costs them the election timeout.
  hostRestarted: (found) => [
    step(found, 'isolate', { differences: ['The host stays up: its node stops responding and is killed at the end.'] }),
    step(found, 'kill', periodEndingAt(found.toUnixMs, faultTtlSetting.min)),
  ],
};
const otherExit = by('kill', 'The node is down for the same length of time, but for a different reason.');

/** A cause that is missing here has no fault with the same effect. */
const whileUp: Readonly<Partial<Record<CauseName, Rule>>> = {
  paused: (found, { place }) => {
    const longestPauseMs = MAX_NODE_PAUSE_MS[place];
    if (periodMs(found) <= longestPauseMs) return [step(found, 'pause')];
    const limit = `A pause can last at most ${formatDuration(longestPauseMs)} on this cluster`;
    return periodMs(found) <= 1.5 * longestPauseMs
      ? [step(found, 'pause', { ...lasting(found, longestPauseMs), differences: [`${limit}.`] })]
      : [step(found, 'isolate', { differences: [`${limit}, so the node is cut off instead.`] })];
  },
  diskFull: by('full disk'),
  slowDisk: (found) => {
    const { delayMs, stalledMs = periodMs(found) } = found.strength ?? {};
    if (delayMs !== undefined) return [step(found, 'slow disk', strength('delay', delayMs))];
    const differences =
      periodMs(found) > 2 * (stalledMs + faultTtlSetting.min) ? ['Only the longest stall is imitated.'] : [];
    return [step(found, 'stalled disk', { ...lasting(found, stalledMs), differences })];
  },
  cpuStarved: (found, { facts }) => {
    const { cpuRatio = 0, stalledMs = 0 } = found.strength ?? {};
    const starved = step(found, 'starved cpu', strength('cpu', cpuRatio));
    if (stalledMs < facts.electionTimeoutMs) return [starved];
    const milder = `The node was stalled for up to ${formatDuration(stalledMs)}. The fault is milder: it lets the node run every 100 ms.`;
    return [{ ...starved, differences: [...starved.differences, milder] }];
  },
  linkCut: (found, { facts }) =>
    linkCutsOf(found.strength?.silences ?? [], facts).map((cut) => step(found, cut.verb, cut)),
  linkSlow: (found, { facts }) => [
    step(found, 'slow links', {
      target: linksAround(found, facts),
      ...strength('delay', found.strength?.delayMs ?? 0),
    }),
  ],
  linkLossy: lossy,
  packetsCorrupted: lossy,
  largePacketsLost: (found, setting) => {
    if (setting.place !== 'system') return cutOff('Without root, small messages are lost too.')(found, setting);
    const size = `${faultSettings.size.usual} B`;
    const differences = [`The largest packet size that got through is unknown. The drill uses ${size}.`];
    return [
      step(found, 'drop large packets', { target: linksAround(found, setting.facts), settings: { size }, differences }),
    ];
  },
  clientPortBlocked: (found) => [
    step(found, found.strength?.isRejected ? 'reset clients' : 'cut clients', {
      differences: ['The fault affects all clients, including clients that are already connected.'],
    }),
  ],
  addressChanged: cutOff('The node is cut off from its peers, but keeps its address.'),
  nameUnresolved: cutOff('The links are cut, but host names still resolve.'),
  peerRefused: cutOff('The links are cut instead of refused.'),
  unheard: cutOff('It is not known why the node did not respond. The drill cuts it off.'),
  failover: (found, { facts }) => {
    const [, ...heirs] = leadersIn(facts, found);
    const target = heirs.at(-1)?.name;
    return target === undefined ? 'The records show no new leader.' : [step(found, 'failover', { target })];
  },
  clientsLoad: () => 'The client requests are not recorded. Add a "load", or run your clients during the drill.',
  connectionStorm: () => 'Drills do not open many connections. Run your clients during the drill.',
  memoryPressure: () => 'Drills cannot create memory pressure. A "pause" or "starved cpu" has a similar effect.',
  clockStepped: () => "Drills cannot change a host's clock.",
};

function lossy(found: NamedCause, { facts }: Setting): StandInFault[] {
  const measured = found.strength?.lossRatio;
  const guess = `The percentage of bad packets is unknown. The drill drops ${formatPercent(ASSUMED_LOSS_RATIO)} of the messages.`;
  return [
    step(found, 'lossy links', {
      target: linksAround(found, facts),
      ...strength('loss', measured ?? ASSUMED_LOSS_RATIO),
      ...(measured === undefined && { differences: [guess] }),
    }),
  ];
}

/** A returned string explains why no fault matches the cause. */
export function standInFaultsFor(found: NamedCause, setting: Setting): StandInFault[] | string {
  const rule = found.strength?.isDown ? (whileDown[found.name] ?? otherExit) : whileUp[found.name];
  const steps = rule?.(found, setting) ?? NO_FAULT;
  return typeof steps !== 'string' && steps.some(({ target }) => target === '')
    ? 'No node is known to have caused it.'
    : steps;
}

type Nodes = Pick<IndexedIncidentFacts, 'nodes'>;
type Cut = { readonly verb: string; readonly target: string };

const nameOf = (slot: number, { nodes }: Nodes) => nodes.find(({ memberSlot }) => memberSlot === slot)?.name;
const written = (links: readonly Link[], facts: Nodes) =>
  [...new Set(links.map(({ from, to }) => `${nameOf(from, facts)}->${nameOf(to, facts)}`))].sort().join(', ');

/** All links of the one node that a cause names, or those between its nodes. */
function linksAround({ nodes }: DetectedCause, facts: Nodes): string {
  if (nodes.length === 1) return nodes[0]?.name ?? '';
  if (nodes.length === facts.nodes.length) return 'all';
  return written(linksBetweenGroups(nodes.map(({ memberSlot }) => [memberSlot])), facts);
}

/**
 * Returns one cut for each set of links that were silent together, ending when the first link recovers. Prefers a
 * partition shape to a list of links, because a shape also fits a larger cluster.
 */
function linkCutsOf(silences: readonly LinkSilence[], facts: Nodes): (Cut & Period)[] {
  const isTogether = (a: Period, b: Period) =>
    Math.abs(a.fromUnixMs - b.fromUnixMs) <= BEGIN_APART_MS &&
    overlapMs(a, b) >= SHARED_RATIO * Math.max(periodMs(a), periodMs(b));
  const sets = Map.groupBy(silences, (one) => silences.find((other) => isTogether(one, other)));
  return [...sets.values()].map((links) =>
    Object.assign(shapeOf(links, facts), {
      fromUnixMs: Math.min(...links.map(({ fromUnixMs }) => fromUnixMs)),
      toUnixMs: Math.min(...links.map(({ toUnixMs }) => toUnixMs)),
    }),
  );
}

function shapeOf(links: readonly Link[], facts: Nodes): Cut {
  const members = facts.nodes.map(({ memberSlot }) => memberSlot);
  const wanted = written(links, facts);
  const isApart = (a: number, b: number) =>
    links.some(({ from, to }) => (from === a && to === b) || (from === b && to === a));
  const sides = members.map((one) => members.filter((other) => !isApart(one, other)));
  for (const targets of sides.sort((a, b) => a.length - b.length))
    for (const verb of ['isolate', 'mute', 'deafen', 'all'] as const) {
      const shape = namedPartition(verb, { members, targets, leader: null });
      if (typeof shape === 'string' || written(shape, facts) !== wanted) continue;
      if (verb === 'all') return { verb: 'cut', target: verb };
      return { verb, target: targets.map((slot) => nameOf(slot, facts)).join(', ') };
    }
  return { verb: 'partition', target: wanted };
}
