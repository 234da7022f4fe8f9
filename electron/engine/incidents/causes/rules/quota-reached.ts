/** Keys, their history or leases had filled the quota: the operator's, or what the host can spare. */
import { clientKey, isConsoleClient } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  findExcessiveResourceUse,
  formatResourceUse,
} from '../../../../../cluster-node/shared/contract/clients/resource-use.ts';
import { FULL_QUOTA_RATIO } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { asSentence } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClientDemand } from '../../../../../cluster-node/shared/judgement/causes/description.ts';
import type { Period } from '../../../../contract/basics/period.ts';
import { episodesOf, itemsDuring, periodEndingAt, periodsOverlap, toPeriod } from '../../../../shared/periods.ts';
import { highest, total } from '../../../../shared/statistics.ts';
import { type CauseRule, chartEvidence, type DetectedCause, journalEvidence, nodeSeriesKeys } from '../cause.ts';
import { describeBusyNeighbour, describeMainClient, joinRemarks, trafficInPeriod } from '../culprits.ts';
import { alarmsFor } from '../endings.ts';
import { type IndexedIncidentFacts, type NodeIncidentFacts, samplesIn, wasNodeDown } from '../facts.ts';
import { bytesReceived, mainLoadSource, withUnlistedClients } from '../load-source.ts';
import { membersDuring } from '../tenure.ts';
import { nodeNamesOf } from '../words.ts';

/** A writer is named only if it sent this share of the database's size in this time before the quota was reached. */
const FILLING = { ratio: 0.05, ms: 300_000 };
const MOSTLY_EMPTY_RATIO = 1 / 3;
/** The database size to assume for nodes that do not record it. */
const SMALLEST_QUOTA_BYTES = 16 * 2 ** 20;
/** What a node counts for a lease without keys. */
const LEASE_BYTES = 500;
/** A host whose free memory sets the quota has at least this share of its memory in use. */
const CROWDED_RATIO = 0.6;
const WRITES = new Set(['KV/Put', 'KV/Txn']);

export const quotaReachedRule: CauseRule = {
  explainsNothing: true,
  find: (facts) =>
    episodesOf(
      facts.nodes.flatMap((node) =>
        node.samples.filter(({ isMemoryShort }) => isMemoryShort).map((sample) => ({ ...toPeriod(sample), node })),
      ),
    ).map((episode) => {
      const full = [...new Set(episode.parts.map(({ node }) => node))];
      const isAll = membersDuring(facts, episode).every(
        (node) => full.includes(node) || node.problem !== null || wasNodeDown(node, episode),
      );
      const filled = filledByLeases(facts, episode) ?? filledByKeys(facts, episode);
      const reported = full.flatMap((node) =>
        alarmsFor(node, 'quotaReached')
          .filter((alarm) => periodsOverlap(alarm, episode))
          .map((alarm) => journalEvidence(alarm, node, asSentence(`${node.name} reported: ${alarm.text}`))),
      );
      return {
        ...toPeriod(episode),
        nodes: isAll ? [] : full,
        text: `${filled.text} filled the quota${isAll ? '' : ` of ${nodeNamesOf(full)}`}`,
        remark: joinRemarks(filled.remark, full.map((node) => quotaTaker(node, episode)).find(Boolean)),
        harm: isAll
          ? { text: 'Puts were refused', reach: 'everyone' }
          : { text: `Puts through ${nodeNamesOf(full)} were refused`, reach: 'node' },
        evidence: [
          ...reported.slice(0, 1),
          chartEvidence(
            episode,
            nodeSeriesKeys(full, 'residentBytes'),
            `The database was at its quota on ${nodeNamesOf(full)}.`,
          ),
        ],
        details: { demand: filled.demand },
      };
    }),
  against: ({ samples }) =>
    samples.some(({ isMemoryShort }) => isMemoryShort === 0) ? 'No node recorded that it had reached its quota.' : null,
};

function quotaBefore({ samples }: NodeIncidentFacts, period: Period): number {
  return (
    highest(itemsDuring(samples, periodEndingAt(period.fromUnixMs, FILLING.ms)), ({ quotaBytes }) => quotaBytes) ?? 0
  );
}

/** The database is full only because the quota fell. */
function fittedEarlierQuota(node: NodeIncidentFacts, period: Period): boolean {
  const full = itemsDuring(node.samples, period).filter(({ isMemoryShort }) => isMemoryShort);
  return (highest(full, ({ storeBytes }) => storeBytes) ?? Infinity) < FULL_QUOTA_RATIO * quotaBefore(node, period);
}

/** The quota fell because the host had less memory to spare. */
function lostQuota(node: NodeIncidentFacts, period: Period): boolean {
  const usualBytes = quotaBefore(node, period);
  return itemsDuring(node.samples, period).some(
    ({ quotaBytes, memoryUsedRatio, cgroupMemoryRatio }) =>
      (quotaBytes ?? usualBytes) < usualBytes &&
      Math.max(memoryUsedRatio ?? 0, cgroupMemoryRatio ?? 0) >= CROWDED_RATIO,
  );
}

function quotaTaker(node: NodeIncidentFacts, period: Period): string | undefined {
  const neighbour = lostQuota(node, period) ? describeBusyNeighbour(node, period, 'memory') : undefined;
  return neighbour && `${neighbour} on ${node.hostName}`;
}

type Filling = Pick<DetectedCause, 'text' | 'remark'> & { readonly demand: ClientDemand };

const sizeIn = (facts: IndexedIncidentFacts, period: Period) =>
  highest(samplesIn(facts, period), ({ storeBytes }) => storeBytes) ?? SMALLEST_QUOTA_BYTES;

function filledByLeases(facts: IndexedIncidentFacts, period: Period): Filling | null {
  const { holdings = [] } = trafficInPeriod(facts.nodes, { ...period, fromUnixMs: period.fromUnixMs - 10_000 });
  const holder = findExcessiveResourceUse(holdings).find(({ resource }) => resource === 'leases');
  const amount = highest(samplesIn(facts, period), ({ leases }) => leases) ?? 0;
  const ratio = (amount * LEASE_BYTES) / sizeIn(facts, period);
  if (holder === undefined && ratio < 0.5) return null;
  return {
    text: `${formatResourceUse({ resource: 'leases', amount })}${ratio < 0.5 ? ' and the keys' : ''}`,
    remark: holder && `${holder.client} held ${formatResourceUse(holder)}`,
    demand: holder ?? { resource: 'leases' },
  };
}

/** The time in which the database filled up. Traffic from when it was still mostly empty did not fill it. */
function growthBefore(facts: IndexedIncidentFacts, period: Period): Period {
  const recent = periodEndingAt(period.fromUnixMs, FILLING.ms);
  const smallBytes = MOSTLY_EMPTY_RATIO * sizeIn(facts, period);
  // A node that has just joined or restarted may be the only one with a small database.
  const starts = facts.nodes
    .map(({ samples }) => itemsDuring(samples, recent))
    .filter((samples) => samples.length > 0)
    .map(
      (samples) => (samples.findLast(({ storeBytes }) => (storeBytes ?? Infinity) <= smallBytes) ?? recent).fromUnixMs,
    );
  return { ...recent, fromUnixMs: Math.min(recent.toUnixMs, ...starts) };
}

function filledByKeys(facts: IndexedIncidentFacts, period: Period): Filling {
  const traffic = withUnlistedClients(trafficInPeriod(facts.nodes, growthBefore(facts, period)));
  const source = mainLoadSource(traffic.clients, bytesReceived, total(traffic.methods, bytesReceived));
  // The traffic lists do not say which client called which method, so assume that all non-write bytes were this client's.
  const otherBytes = total(
    traffic.methods.filter(({ method }) => !WRITES.has(method)),
    bytesReceived,
  );
  const writtenBytes = total(source?.rows ?? [], bytesReceived) - otherBytes;
  const text = 'the keys and their history';
  const crowded = facts.nodes.filter((node) => lostQuota(node, period)).map(({ hostName }) => ({ name: hostName }));
  const demand = { resource: 'keys', ...(crowded.length > 0 && { crowdedHosts: nodeNamesOf(crowded) }) } as const;
  if (source === null || writtenBytes < FILLING.ratio * sizeIn(facts, period)) return { text, demand };
  const keys = new Set(source.rows.map(clientKey));
  const earlier = withUnlistedClients(
    trafficInPeriod(facts.nodes, periodEndingAt(period.fromUnixMs - FILLING.ms, FILLING.ms)),
  );
  const isSteady =
    total(
      earlier.clients.filter((row) => keys.has(clientKey(row))),
      bytesReceived,
    ) >
    writtenBytes / 2;
  const wroteMost = writtenBytes > sizeIn(facts, period) / 2;
  if (!wroteMost && (isSteady || facts.nodes.some((node) => fittedEarlierQuota(node, period)))) return { text, demand };
  return {
    text,
    remark: `the preceding writes were ${describeMainClient(source.name, traffic, bytesReceived)}`,
    demand: source.rows.some(isConsoleClient) ? demand : { ...demand, client: source.name },
  };
}
