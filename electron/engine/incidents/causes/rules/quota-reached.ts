/** Keys, their history or leases had filled the quota: the operator's, or what the host can spare. */
import { clientKey, isConsole } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { excessesIn, formatHeld } from '../../../../../cluster-node/shared/contract/clients/holdings.ts';
import { FULL_QUOTA_RATIO } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { asSentence } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { Demand } from '../../../../../cluster-node/shared/judgement/causes/description.ts';
import type { Period } from '../../../../contract/period.ts';
import { during, endingAt, episodesOf, overlap, periodOf } from '../../../../shared/periods.ts';
import { highest, total } from '../../../../shared/statistics.ts';
import { type Cause, type Found, inChart, inJournal, nodeSeries, weights } from '../cause.ts';
import { mostly, neighbourOf, remarks, trafficIn } from '../culprits.ts';
import { alarmsFor } from '../endings.ts';
import { type IndexedFacts, type NodeFacts, samplesIn, wasAway } from '../facts.ts';
import { mainSource, received, withUnlisted } from '../load-source.ts';
import { namesOf } from '../words.ts';

/** A writer is named only if it sent this share of the database's size in this time before. */
const FILLING = { ratio: 0.05, ms: 300_000 };
const MOSTLY_EMPTY_RATIO = 1 / 3;
/** For nodes that do not record their size. */
const SMALLEST_QUOTA_BYTES = 16 * 2 ** 20;
/** What a node counts for a lease without keys. */
const LEASE_BYTES = 500;
/** A host whose free memory sets the quota has at least this share of its memory in use. */
const CROWDED_RATIO = 0.6;
const WRITES = new Set(['KV/Put', 'KV/Txn']);

export const quotaReached: Cause = {
  explainsNothing: true,
  find: (facts) =>
    episodesOf(
      facts.nodes.flatMap((node) =>
        node.samples.filter(({ isMemoryShort }) => isMemoryShort).map((sample) => ({ ...periodOf(sample), node })),
      ),
    ).map((episode) => {
      const full = [...new Set(episode.parts.map(({ node }) => node))];
      const isAll = facts.nodes.every((node) => full.includes(node) || node.problem !== null || wasAway(node, episode));
      const filled = filledByLeases(facts, episode) ?? filledByKeys(facts, episode);
      const told = full.flatMap((node) =>
        alarmsFor(node, 'quotaReached')
          .filter((alarm) => overlap(alarm, episode))
          .map((alarm) => inJournal(alarm, node, asSentence(`${node.name} reported: ${alarm.text}`))),
      );
      return {
        ...periodOf(episode),
        nodes: isAll ? [] : full,
        text: `${filled.text} filled the quota${isAll ? '' : ` of ${namesOf(full)}`}`,
        remark: remarks(filled.remark, full.map((node) => quotaTaker(node, episode)).find(Boolean)),
        harm: isAll
          ? { text: 'Puts were refused', weight: weights.allClients }
          : { text: `Puts through ${namesOf(full)} were refused`, weight: weights.oneNode },
        evidence: [
          ...told.slice(0, 1),
          inChart(episode, nodeSeries(full, 'residentBytes'), `Memory usage of ${namesOf(full)}.`),
        ],
        details: { demand: filled.demand },
      };
    }),
  against: ({ samples }) =>
    samples.some(({ isMemoryShort }) => isMemoryShort === 0) ? 'Every node stayed below its quota.' : null,
};

function quotaBefore({ samples }: NodeFacts, period: Period): number {
  return highest(during(samples, endingAt(period.fromUnixMs, FILLING.ms)), ({ quotaBytes }) => quotaBytes) ?? 0;
}

/** The database is full only because the quota fell. */
function fittedEarlierQuota(node: NodeFacts, period: Period): boolean {
  const full = during(node.samples, period).filter(({ isMemoryShort }) => isMemoryShort);
  return (highest(full, ({ storeBytes }) => storeBytes) ?? Infinity) < FULL_QUOTA_RATIO * quotaBefore(node, period);
}

/** The quota fell because the host had less memory to spare. */
function lostQuota(node: NodeFacts, period: Period): boolean {
  const usualBytes = quotaBefore(node, period);
  return during(node.samples, period).some(
    ({ quotaBytes, memoryUsedRatio, cgroupMemoryRatio }) =>
      (quotaBytes ?? usualBytes) < usualBytes &&
      Math.max(memoryUsedRatio ?? 0, cgroupMemoryRatio ?? 0) >= CROWDED_RATIO,
  );
}

function quotaTaker(node: NodeFacts, period: Period): string | undefined {
  const neighbour = lostQuota(node, period) ? neighbourOf(node, period, 'memory') : undefined;
  return neighbour && `${neighbour} on ${node.hostName}`;
}

type Filling = Pick<Found, 'text' | 'remark'> & { readonly demand: Demand };

const sizeIn = (facts: IndexedFacts, period: Period) =>
  highest(samplesIn(facts, period), ({ storeBytes }) => storeBytes) ?? SMALLEST_QUOTA_BYTES;

function filledByLeases(facts: IndexedFacts, period: Period): Filling | null {
  const { holdings = [] } = trafficIn(facts.nodes, { ...period, fromUnixMs: period.fromUnixMs - 10_000 });
  const holder = excessesIn(holdings).find(({ resource }) => resource === 'leases');
  const amount = highest(samplesIn(facts, period), ({ leases }) => leases) ?? 0;
  const ratio = (amount * LEASE_BYTES) / sizeIn(facts, period);
  if (holder === undefined && ratio < 0.5) return null;
  return {
    text: `${formatHeld({ resource: 'leases', amount })}${ratio < 0.5 ? ' and the keys' : ''}`,
    remark: holder && `${holder.client} held ${formatHeld(holder)}`,
    demand: holder ?? { resource: 'leases' },
  };
}

/** The time in which the database filled up. Traffic from when it was still mostly empty did not fill it. */
function growthBefore(facts: IndexedFacts, period: Period): Period {
  const recent = endingAt(period.fromUnixMs, FILLING.ms);
  const smallBytes = MOSTLY_EMPTY_RATIO * sizeIn(facts, period);
  // A node that has just joined or restarted may be the only one with a small database.
  const starts = facts.nodes
    .map(({ samples }) => during(samples, recent))
    .filter((samples) => samples.length > 0)
    .map(
      (samples) => (samples.findLast(({ storeBytes }) => (storeBytes ?? Infinity) <= smallBytes) ?? recent).fromUnixMs,
    );
  return { ...recent, fromUnixMs: Math.min(recent.toUnixMs, ...starts) };
}

function filledByKeys(facts: IndexedFacts, period: Period): Filling {
  const traffic = withUnlisted(trafficIn(facts.nodes, growthBefore(facts, period)));
  const source = mainSource(traffic.clients, received, total(traffic.methods, received));
  // The lists do not say who called which method, so the bytes of all other methods may be this client's.
  const otherBytes = total(
    traffic.methods.filter(({ method }) => !WRITES.has(method)),
    received,
  );
  const writtenBytes = total(source?.rows ?? [], received) - otherBytes;
  const text = 'the keys and their history';
  const crowded = facts.nodes.filter((node) => lostQuota(node, period)).map(({ hostName }) => ({ name: hostName }));
  const demand = { resource: 'keys', ...(crowded.length > 0 && { crowdedHosts: namesOf(crowded) }) } as const;
  if (source === null || writtenBytes < FILLING.ratio * sizeIn(facts, period)) return { text, demand };
  const keys = new Set(source.rows.map(clientKey));
  const earlier = withUnlisted(trafficIn(facts.nodes, endingAt(period.fromUnixMs - FILLING.ms, FILLING.ms)));
  const isSteady =
    total(
      earlier.clients.filter((row) => keys.has(clientKey(row))),
      received,
    ) >
    writtenBytes / 2;
  const wroteMost = writtenBytes > sizeIn(facts, period) / 2;
  if (!wroteMost && (isSteady || facts.nodes.some((node) => fittedEarlierQuota(node, period)))) return { text, demand };
  return {
    text,
    remark: `the preceding writes were ${mostly(source.name, traffic, received)}`,
    demand: source.rows.some(isConsole) ? demand : { ...demand, client: source.name },
  };
}
