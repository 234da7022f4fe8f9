/** Limits the request rate of a client for some time, or removes the limit. The nodes pass it on to each other. */
import {
  clientName,
  isConsoleClient,
  clientSelectorsOf,
} from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  type ActiveClientLimit,
  describeClientLimit,
  formatClientLimitRate,
  type ClientLimitRequest,
  MAX_CLIENT_LIMITS,
} from '../../../../cluster-node/shared/contract/clients/client-limits.ts';
import { CONSOLE_USER } from '../../../../cluster-node/shared/contract/clients/console-user.ts';
import {
  KUBE_API_PRIORITY_ADVICE,
  selectsKubeApiServer,
} from '../../../../cluster-node/shared/contract/clients/kubernetes.ts';
import { kubeApiServersIn, activeClientLimitsIn } from '../../../../cluster-node/shared/contract/clients/serving.ts';
import { formatDuration, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type ClusterStatus, hostNameOf } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow } from '../../monitoring/status/connectivity.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { ChangeOutcome } from '../runner/change.ts';
import { awaitHostReports } from '../runner/follow.ts';
import type { ActionKind, ActionOf, ActionDeps } from './action-kind.ts';

const MAX_NAMED_CLIENTS = 5;
/** A subnet, an address with a port, or a trailing wildcard. A certificate name may begin with a wildcard. */
const UNSUPPORTED_SELECTOR = /(^| )((\d+\.){3}\d+[/:]\d+|[\da-f]*:[\da-f:]*\/\d+)$|\*$/;

const EFFECTS_OF_RATE = [
  'Requests over the rate wait, and are refused with "too many requests" only if their deadline is near or too many are waiting. Its watches stay open, and new or resumed watches wait.',
  'It can still renew its leases and release its locks and leases.',
  'A leader that must read or write in time, such as a Patroni primary, may lose its leadership if the rate is too low.',
];
const EFFECTS_OF_BLOCK = [
  'The requests of all its instances are refused with "too many requests". Its watches and its pending lock requests are cancelled.',
  'It can still renew its leases and release its locks and leases, unless it must log in again and the block refuses that.',
  'A leader that must read or write in time, such as a Patroni primary, may lose its leadership.',
];

export const clientLimitAction: ActionKind<ActionOf<'clientLimit'>> = {
  recordedAs: 'clientLimit',
  title: (_, { client, rate, durationMs }) =>
    `${rate === 0 ? `Block ${client}` : `Limit ${client} to ${rate}/s`} for ${formatDuration(durationMs)}`,
  words: (_, { rate }) => ({ run: rate === 0 ? 'Block the client' : 'Limit the client' }),
  alias: 'throttle block rate',
  offers: () => [],
  consequence: (status, { client, rate, durationMs }) => ({
    refusals: [...unreachable(status), ...refusalsOfLimit(status, client)],
    warnings: [
      describeMatches(status, client),
      ...effectOnKubernetes(status, { client, rate }),
      ...(rate === 0 ? EFFECTS_OF_BLOCK : EFFECTS_OF_RATE),
      ...limitsOf(status)
        .filter((limit) => limit.client === client)
        .map((limit) => `This replaces the current limit: it is ${formatClientLimitRate(limit.rate)}.`),
      ...stricterLimits(status, { client, rate }),
    ],
    runs: onEachNode(status, `${client} is ${formatClientLimitRate(rate)}${rate === 0 ? '' : ' across all nodes'}`),
    replacesLimit: limitOn(status, client),
    undo: `Remove the limit. It expires after ${formatDuration(durationMs)}.`,
    after: connectivityNow(status),
  }),
  // The client to be limited may be blocking another change.
  waitsForNobody: true,
  run: (port, { signal }, action) =>
    send(
      port,
      { ...action, ttlMs: action.durationMs, signal },
      () => `${action.client} is ${formatClientLimitRate(action.rate)} for ${formatDuration(action.durationMs)}.`,
    ),
};

export const clientUnlimitAction: ActionKind<ActionOf<'clientUnlimit'>> = {
  recordedAs: 'clientLimit',
  title: (status, { client }) => `Remove the limit on ${client}${limitOn(status, client) ? '' : ' (none found)'}`,
  words: () => ({ run: 'Remove the limit' }),
  alias: 'unblock throttle rate client',
  offers: (status) =>
    limitsOf(status).map(({ client }) => ({ kind: 'clientUnlimit', clusterId: status.cluster.clusterId, client })),
  consequence: (status, { client }) => {
    const limited = limitsOf(status).map((limit) => limit.client);
    const others = limited.filter((one) => one !== client);
    // Look for limits with overlapping names. Otherwise removing "shop" would succeed while "shop at 10.0.0.7" stays
    // blocked, and vice versa.
    const meant = limited.includes(client) ? [] : others.filter((one) => areNested(client, one));
    const cluster = status.cluster.name;
    const current = limitOn(status, client);
    return {
      refusals: [
        ...unreachable(status),
        ...meant.map((one) =>
          advice(`The limit is on "${one}". Specify that name.`, { kind: 'unlimitClient', cluster, client: one }),
        ),
      ],
      warnings: [
        current ? `Currently, ${describeClientLimit(current)}` : `No node reports a limit on "${client}".`,
        ...(others.length === 0 ? [] : [stayInEffect(others)]),
      ],
      runs: onEachNode(status, `remove the limit on ${client}`),
      replacesLimit: current,
      undo: 'Set the limit again.',
      after: connectivityNow(status),
    };
  },
  waitsForNobody: true,
  run: (port, { signal }, action) => {
    const { client, clusterId } = action;
    const status = port.nodes.status(clusterId);
    const others = limitsOf(status).flatMap((limit) => (limit.client === client ? [] : limit.client));
    const done = (hadLimit: boolean) =>
      [
        hadLimit ? `Removed the limit on "${client}".` : `Found no limit on "${client}" to remove.`,
        ...(others.length === 0 ? [] : [stayInEffect(others)]),
      ].join(' ');
    // Sent even if no limit was found, because a node that is down may have a limit and would spread it on its return.
    return send(port, { ...action, rate: 0, ttlMs: 0, signal }, done);
  },
};

const stayInEffect = (clients: readonly string[]) =>
  `Other limits stay in effect: ${formatList(clients.map((one) => `"${one}"`))}.`;
const isPartOf = (part: string, selector: string) =>
  part.split(' ').every((word) => selector.split(' ').includes(word));
const areNested = (a: string, b: string) => isPartOf(a, b) || isPartOf(b, a);
const limitsOf = ({ members }: ClusterStatus) => activeClientLimitsIn(members.map(({ sample }) => sample?.serving));
const limitOn = (status: ClusterStatus, client: string) =>
  limitsOf(status).find((limit) => limit.client === client) ?? null;
const enforcing = ({ members }: ClusterStatus) => members.filter(({ sample }) => sample !== null);

function onEachNode(status: ClusterStatus, what: string) {
  return enforcing(status).map((member) => ({ host: hostNameOf(status, member), what: `${member.name}: ${what}` }));
}

function unreachable(status: ClusterStatus): Advice[] {
  if (enforcing(status).length > 0) return [];
  const text = 'No node is running. Start the nodes.';
  return [advice(text, { kind: 'showStatus', cluster: status.cluster.name })];
}

function effectOnKubernetes(
  status: ClusterStatus,
  { client, rate }: Pick<ClientLimitRequest, 'client' | 'rate'>,
): string[] {
  if (!selectsKubeApiServer(client, kubeApiServersIn(status.members.map(({ sample }) => sample?.serving)))) return [];
  const effect =
    rate === 0
      ? 'A block takes the control plane down: its health checks fail, and controllers lose their leadership and exit.'
      : 'A limit slows all of them down, and can take the control plane down: its health checks may fail, and controllers may lose their leadership and exit.';
  return [
    `This applies to a Kubernetes API server, which sends the requests of all Kubernetes users and controllers. ${effect}`,
    KUBE_API_PRIORITY_ADVICE,
  ];
}

function refusalsOfLimit(status: ClusterStatus, client: string): Advice[] {
  if (client.startsWith(CONSOLE_USER)) return ['A console cannot be limited. Choose another client.'];
  if (UNSUPPORTED_SELECTOR.test(client))
    return ['A limit cannot match a subnet, a port or a wildcard. Specify an exact name or address.'];
  if (limitsOf(status).filter((limit) => limit.client !== client).length >= MAX_CLIENT_LIMITS)
    return [`A cluster can have at most ${MAX_CLIENT_LIMITS} limits. Remove a limit first.`];
  return [];
}

/** The sampled clients that match `selector`. May be incomplete: samples list only the busiest clients and largest holders. */
function knownMatches({ members }: ClusterStatus, selector: string) {
  const seen = members.flatMap(({ sample }) => [
    ...(sample?.clients.top ?? []),
    ...(sample?.serving.largeHolders ?? []),
    ...(sample?.serving.apiServers ?? []),
  ]);
  return seen.filter((one) => !isConsoleClient(one) && clientSelectorsOf(one).includes(selector));
}

/** A request must pass every limit that matches its client, so a new limit cannot relax a differently named limit. */
function stricterLimits(
  status: ClusterStatus,
  { client, rate }: Pick<ClientLimitRequest, 'client' | 'rate'>,
): string[] {
  const aliases = new Set(knownMatches(status, client).flatMap(clientSelectorsOf));
  return limitsOf(status)
    .filter((limit) => limit.client !== client && limit.rate < rate)
    .filter((limit) => areNested(limit.client, client) || aliases.has(limit.client))
    .map((limit) => `A stricter limit still applies to clients that match both names: ${describeClientLimit(limit)}`);
}

function describeMatches(status: ClusterStatus, selector: string): string {
  const names = new Set(knownMatches(status, selector).map(clientName));
  return names.size === 0
    ? `None of the busiest clients of the last minute matches "${selector}". Check the name in the list of clients.`
    : `Among the busiest clients, it applies to ${formatList([...names].slice(0, MAX_NAMED_CLIENTS))}.`;
}

type Order = Omit<ClientLimitRequest, 'version'> & { readonly clusterId: string; readonly signal: AbortSignal };

async function send(
  { nodes }: ActionDeps,
  { clusterId, signal, client, rate, ttlMs }: Order,
  done: (hadLimit: boolean) => string,
): Promise<ChangeOutcome> {
  const before = nodes.status(clusterId);
  const order = { client, rate, ttlMs, version: Math.round(before.nowUnixMs) };
  const asked = enforcing(before);
  const answers = await Promise.allSettled(
    asked.map(({ hostId, nodeId }) => nodes.agents.call(hostId, 'limitClient', { nodeId, ...order })),
  );
  // Accept a higher version too: a node raises the version if it has a later one, and may get the limit from a peer first.
  const isOwn = (limit?: ActiveClientLimit) => limit?.rate === rate && (limit.version ?? 0) >= order.version;
  const confirming = (status: ClusterStatus) =>
    enforcing(status).filter(({ sample }) => {
      const limit = sample?.serving.limits?.find((one) => one.client === client);
      return ttlMs === 0 ? limit === undefined : isOwn(limit);
    });
  const [first] = answers;
  if (first === undefined || answers.every(({ status }) => status === 'rejected')) {
    const cause = first?.status === 'rejected' ? ` ${failureOf(first.reason).message}` : '';
    return { state: 'unknown', outcome: `No node has confirmed the change.${cause} Run it again.` };
  }
  const after = await awaitHostReports(
    nodes,
    { clusterId, signal },
    (now) => confirming(now).length === enforcing(now).length,
  );
  const notes = after.members.flatMap(({ nodeId, name }) => {
    const answer = answers[asked.findIndex((one) => one.nodeId === nodeId)];
    if (answer?.status === 'fulfilled')
      return answer.value.isStored
        ? []
        : `${name} could not store the change; after a restart it must get the change from a peer.`;
    if (confirming(after).some((one) => one.nodeId === nodeId)) return [];
    return `${name} has not confirmed the change; it will receive the change when it connects to a peer.`;
  });
  notes.unshift(...stricterLimits(after, order));
  // Detect a replaced limit that the preview did not show. Samples lag, so the consent cannot cover a limit that was just
  // set.
  const isUnseen = (limit: ActiveClientLimit) =>
    (ttlMs === 0 || !isOwn(limit)) && limit.version !== limitOn(before, client)?.version;
  const unseen = answers
    .flatMap((answer) => (answer.status === 'fulfilled' && answer.value.replaced) || [])
    .find(isUnseen);
  if (unseen)
    notes.unshift(
      `This ended a limit that the preview did not show: ${client} was ${formatClientLimitRate(unseen.rate)}.`,
    );
  return [done(unseen !== undefined || limitOn(before, client) !== null), ...notes].join(' ');
}
