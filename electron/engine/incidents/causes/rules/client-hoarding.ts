/** One application held a large part of the room for watches, leases, connections or buffers. */
import {
  findExcessiveResourceUse,
  formatResourceUse,
  type ClientResource,
} from '../../../../../cluster-node/shared/contract/clients/resource-use.ts';
import { itemsDuring, episodesOf, periodsOverlap, toPeriod } from '../../../../shared/periods.ts';
import { total } from '../../../../shared/statistics.ts';
import { backlogPredicateFor } from '../backlog.ts';
import { type CauseRule, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { trafficInPeriod } from '../culprits.ts';
import {
  type IndexedIncidentFacts,
  type NodeIncidentFacts,
  extendPeriod,
  type TimedSample,
  TRAFFIC_WINDOW_MS,
} from '../facts.ts';
import { occurrenceCountText } from '../words.ts';
import { hasClientDetails } from '../../../migrations/flight-record.ts';

const charts = {
  watches: 'watchers',
  leases: 'leases',
  connections: 'connections',
  bufferedBytes: 'residentBytes',
} as const satisfies Record<ClientResource, string>;

export const clientHoardingRule: CauseRule = {
  explainsNothing: true,
  find: (facts) => {
    const windows = facts.nodes.flatMap((node) => hoardingWindows(facts, node));
    return [...Map.groupBy(windows, ({ resource }) => resource)].flatMap(([resource, same]) =>
      episodesOf(same, TRAFFIC_WINDOW_MS).flatMap((episode) => {
        const period = extendPeriod(facts, episode);
        const what = resource === 'connections' ? 'connections' : 'requests';
        const refusals = (sample: TimedSample) =>
          what === 'requests' ? sample.overloadedCalls : sample.overLimitHandshakes;
        const refused = total(facts.nodes, ({ samples }) => total(itemsDuring(samples, period), refusals));
        return findExcessiveResourceUse(trafficInPeriod(facts.nodes, episode).holdings ?? [])
          .filter((excess) => excess.resource === resource)
          .map((excess) => ({
            ...period,
            nodes: [],
            text: `the client ${excess.client} held ${formatResourceUse(excess)}`,
            ...(resource === 'bufferedBytes' && { briefs: ['a client kept the buffers full'] }),
            remark:
              refused > 0
                ? `${what} were refused ${occurrenceCountText(refused)} because of resource limits`
                : undefined,
            ...(refused > 0 && { harm: { text: `Some ${what} failed`, reach: 'requests' } }),
            evidence: [
              chartEvidence(
                period,
                nodeSeriesKeys(facts.nodes, charts[resource]),
                `${formatResourceUse(excess)} used a large part of ${resource === 'leases' ? 'the quota' : "a node's capacity"}.`,
              ),
            ],
            details: { demand: excess },
          }));
      }),
    );
  },
  sign: (facts) =>
    facts.nodes.flatMap(excessWindows).some((window) => periodsOverlap(window, facts))
      ? 'requests accumulated while writes were delayed'
      : null,
  against: (facts) => {
    // The traffic lists expire before the samples.
    const isRecorded = facts.nodes.every(({ traffic, samples }) => {
      const own = itemsDuring(samples, facts);
      if (own.length === 0 || !own.every(hasClientDetails)) return false;
      return (
        itemsDuring(traffic, facts).length > 0 ||
        own.every(({ watchers, overloadedCalls }) => !watchers && !overloadedCalls)
      );
    });
    return isRecorded
      ? 'No node recorded a client that held a large part of the capacity for watches, leases, connections or buffers.'
      : null;
  },
};

function excessWindows({ traffic }: NodeIncidentFacts) {
  return traffic.flatMap((window) =>
    findExcessiveResourceUse(window.holdings ?? []).map(({ resource }) => ({ ...toPeriod(window), resource })),
  );
}

/** Leaves out buffers that filled while requests waited for a disk or a quorum. */
function hoardingWindows(facts: IndexedIncidentFacts, node: NodeIncidentFacts) {
  const windows = excessWindows(node);
  if (windows.length === 0) return [];
  const wasDelayed = backlogPredicateFor(facts, node);
  return windows.filter((window) => window.resource !== 'bufferedBytes' || !wasDelayed(window));
}
