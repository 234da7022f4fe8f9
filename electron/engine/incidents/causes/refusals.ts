/** Helpers for the causes that turn clients away: refused calls and handshakes, and client ports that cannot be reached. */
import {
  type CallOutcome,
  callOutcomes,
  type HandshakeRefusal,
  handshakeRefusals,
  isConsole,
  totalOf,
} from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { BROKEN_AFTER_MS, type PathState } from '../../../../cluster-node/shared/contract/clients/probes.ts';
import { pathStateOf } from '../../../../cluster-node/shared/contract/clients/serving.ts';
import type { CauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { Period } from '../../../contract/period.ts';
import { type Advice, advice, joined } from '../../state/failures/pure/advice.ts';
import { isBacklog } from './backlog.ts';
import { type Found, inChart, nodeSeries, weights } from './cause.ts';
import { culpritOf, trafficIn } from './culprits.ts';
import { type IndexedFacts, isCurrent, type NodeFacts, type Sample } from './facts.ts';
import { during, episodesOf, lengthOf, periodOf, widened } from './periods.ts';
import { total } from './statistics.ts';
import { times } from './words.ts';
import {
  admittedCalls,
  adviceToLimit,
  fixForMethod,
  mainSource,
  requestRate,
  type Source,
  sourceOfRise,
  withUnlisted,
} from './load-source.ts';
import { rankings } from '../../../../cluster-node/shared/contract/clients/traffic.ts';

/** Clients wait between their attempts. */
export const RETRY_MS = 10_000;
/** Fewer are a slip, such as a mistyped password. */
export const LEAST_REFUSALS = 3;
/** A refused client that sends fewer requests per second may be the victim of another. */
const FLOOD_RATE = 50;
/** A client that transfers this much may overload a node with few requests. */
const HEAVY_BYTES_PER_SECOND = 2e6;
const COMMON = { refusals: 8, ms: 8000 };
/** If clients were served in a smaller share of the time, all of them were refused. */
const SERVED_RATIO = 0.25;

export type Refusal = ({ readonly call: CallOutcome } | { readonly handshake: HandshakeRefusal }) & {
  /** Follows "… was refused 70 times". */
  readonly why: string;
  readonly advice: Advice;
  /** Counts only some of the refusals with this outcome. */
  readonly countIn?: (sample: Sample) => number;
  /** If the refused client floods the nodes, it should be limited, and then this should be done. */
  readonly fix?: string;
  /** It also happens on a good day, so it counts only if one client meets it for some time. */
  readonly isCommon?: true;
  readonly symptomOf?: readonly CauseName[];
};

export function turnedAway(facts: IndexedFacts, refusal: Refusal): Found[] {
  const isCall = 'call' in refusal;
  const countIn = (sample: Sample) =>
    refusal.countIn?.(sample) ??
    sample[isCall ? (`${refusal.call}Calls` as const) : (`${refusal.handshake}Handshakes` as const)];
  const counted = isCall ? callOutcomes[refusal.call].text : handshakeRefusals[refusal.handshake].text;
  const refusing = facts.nodes.flatMap(({ samples }) => samples.filter(countIn));
  return episodesOf(refusing, RETRY_MS)
    .filter(({ parts }) => total(parts, countIn) >= LEAST_REFUSALS)
    .flatMap((episode) => {
      const traffic = trafficIn(facts.nodes, episode);
      const { who: mostRefused, what } = culpritOf(traffic, (row) => {
        if (isCall) return row.calls[refusal.call] ?? 0;
        return 'refusedHandshakes' in row ? (row.refusedHandshakes[refusal.handshake] ?? 0) : 0;
      });
      const isVictim = isCall && refusal.call === 'overloaded' && isBacklog(facts, episode);
      const flooder = isCall && !isVictim ? refusedFlooder(facts, episode, refusal.call) : null;
      const who = flooder?.name ?? mostRefused;
      const count = total(episode.parts, countIn);
      const isLasting =
        count >= COMMON.refusals && total(episode.parts, lengthOf) >= Math.max(COMMON.ms, lengthOf(episode) / 2);
      if (refusal.isCommon && (who === null || !isLasting)) return [];
      const isEveryone = !wereOthersServed(facts, episode);
      const isHarmless =
        !isCall &&
        refusal.handshake === 'aborted' &&
        !isEveryone &&
        traffic.clients.every(
          (client) => spareHandshakes(client, traffic.clients) === (client.refusedHandshakes.aborted ?? 0),
        );
      const fix = fixForMethod(traffic, ({ calls }) => (isCall ? (calls[refusal.call] ?? 0) : 0)) ?? refusal.fix;
      const refused = `${who ?? 'clients'} ${who === null ? 'were' : 'was'} refused ${times(count)}`;
      return {
        ...periodOf(episode),
        nodes: [],
        ...(isHarmless
          ? {
              text: `${who} aborted its handshake ${times(count)}`,
              remark: 'this address was also served, and etcdctl drops its spare connections when it exits',
              briefs: ['handshakes aborted'],
              advice: joined([
                advice('This matters only if a client at that address reports TLS errors.'),
                refusal.advice,
              ]),
            }
          : {
              text: `${refused}${what}`,
              remark: refusal.why,
              harm: isEveryone
                ? { text: 'No client was served', weight: weights.allClients }
                : { text: `Some ${isCall ? 'requests' : 'connections'} failed`, weight: weights.oneClient },
              advice: joined([
                flooder && fix ? adviceToLimit(facts, flooder, { period: episode, fix }) : refusal.advice,
                advice('See the client list for the errors.', { kind: 'showClients' }),
              ]),
            }),
        evidence: facts.nodes.flatMap((node) => {
          const own = total(during(node.samples, episode), countIn);
          const series = nodeSeries([node], isCall ? 'failedCallsPerSecond' : 'refusedHandshakesPerSecond');
          return own === 0 ? [] : inChart(episode, series, `${node.name} counted "${counted}" ${times(own)}.`);
        }),
        symptomOf: refusal.symptomOf ?? [],
      };
    });
}

/** The application that was refused most, if its own requests account for that. */
function refusedFlooder({ nodes }: IndexedFacts, period: Period, outcome: CallOutcome): Source | null {
  const { clients, methods } = withUnlisted(trafficIn(nodes, period));
  const refusals = ({ calls }: Client) => calls[outcome] ?? 0;
  const rate = (rows: readonly Client[], by: (row: Client) => number) => (total(rows, by) * 1000) / lengthOf(period);
  const busiest = mainSource(clients, admittedCalls, total(methods, admittedCalls));
  if (busiest === null || requestRate(busiest, period) < FLOOD_RATE) return null;
  if (total(busiest.rows, refusals) <= total(clients, refusals) / 2) return null;
  const hasRisen = sourceOfRise(nodes, period, admittedCalls)?.name === busiest.name;
  if (outcome !== 'overloaded') return hasRisen || rate(busiest.rows, refusals) >= FLOOD_RATE ? busiest : null;
  const ownBytes = rate(busiest.rows, rankings.bytes);
  const areOthersHeavier = rate(clients, rankings.bytes) - ownBytes > Math.max(ownBytes, HEAVY_BYTES_PER_SECOND);
  return hasRisen && !areOthersHeavier ? busiest : null;
}

type Client = ReturnType<typeof trafficIn>['clients'][number];

/** The handshakes that a client broke off while calls from its address came through. */
function spareHandshakes({ address, refusedHandshakes }: Client, all: readonly Client[]): number {
  const isThrough = all.some((one) => one.address === address && !isConsole(one) && totalOf(one.calls) > 0);
  return isThrough ? (refusedHandshakes.aborted ?? 0) : 0;
}

function wereOthersServed({ nodes }: IndexedFacts, period: Period): boolean {
  // The first and the last second have calls from before and after.
  const inner = widened(period, -1000);
  return (
    inner.toUnixMs <= inner.fromUnixMs ||
    nodes.some((node) => {
      const samples = during(node.samples, inner);
      return samples.filter(({ servedClients }) => servedClients).length > samples.length * SERVED_RATIO;
    })
  );
}

/** `isAll`: at every node. */
export const cannotConnect = (isAll: boolean): NonNullable<Found['harm']> =>
  isAll
    ? { text: 'Clients could not connect', weight: weights.allClients }
    : { text: 'Some clients could not connect', weight: weights.oneNode };

/** `text`, if every node has counted its calls. Those of earlier releases do not. */
export const ifCounted = (facts: IndexedFacts, text: string) => (isCurrent(facts) ? text : null);

/** What one node's probes said of a client port in one sample. */
export type Probe = Period & { readonly state: PathState; readonly by: NodeFacts };

export function probesOf({ nodes }: IndexedFacts, node: NodeFacts): Probe[] {
  const own = node.samples.map((sample) => ({ ...periodOf(sample), probe: sample.ownProbe, by: node.nodeId }));
  return [...node.reports, ...own].flatMap(({ probe, by: nodeId, fromUnixMs, toUnixMs }) => {
    const by = nodes.find((one) => one.nodeId === nodeId);
    return probe && by ? { fromUnixMs, toUnixMs, state: pathStateOf(probe), by } : [];
  });
}

/** A path counts as broken only after it has failed for a while. */
export const sinceFirstFailure = (period: Period): Period => ({
  fromUnixMs: period.fromUnixMs - BROKEN_AFTER_MS,
  toUnixMs: period.toUnixMs,
});
