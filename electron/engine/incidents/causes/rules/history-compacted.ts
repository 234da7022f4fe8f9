/** A client repeatedly compacted recent history, so watches could not resume and reads of a revision failed. */
import { isConsoleClient } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { mergeClientCompactions } from '../../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { Period } from '../../../../contract/basics/period.ts';
import { itemsDuring, episodesOf, widenPeriod } from '../../../../shared/periods.ts';
import { total } from '../../../../shared/statistics.ts';
import { type CauseRule, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { MAX_CONFLICT_GAP_MS } from '../conflicts.ts';
import { eventCountOf } from '../experience.ts';
import { type IndexedIncidentFacts, extendPeriod, TRAFFIC_WINDOW_MS } from '../facts.ts';
import { mainLoadSource } from '../load-source.ts';
import { durationText, occurrenceCountText } from '../words.ts';
import { hasClientDetails } from '../../../migrations/flight-record.ts';

/** If this much history remains, the fault lies with the client that asks for older revisions. Kubernetes keeps 5 min. */
const RECENT_MS = 30_000;
/** An operator who frees space compacts twice. */
const MIN_COMPACTIONS = 3;
const MIN_FAILURES = 3;

const failuresIn = ({ nodes }: IndexedIncidentFacts) =>
  nodes.flatMap(({ traffic }) => traffic.filter(({ compactedCalls }) => compactedCalls));

/** Compactions at a revision that did not exist `RECENT_MS` earlier. */
function earlyCompactions({ nodes }: IndexedIncidentFacts, period: Period) {
  return nodes.flatMap(({ traffic, samples }) =>
    itemsDuring(traffic, period).flatMap(({ compactions = [], toUnixMs }) => {
      const [earlier] = itemsDuring(samples, { fromUnixMs: toUnixMs - RECENT_MS, toUnixMs });
      return compactions.filter((one) => !isConsoleClient(one) && one.revision > (earlier?.revision ?? Infinity));
    }),
  );
}

export const historyCompactedRule: CauseRule = {
  explainsNothing: true,
  find: (facts) =>
    episodesOf(failuresIn(facts), MAX_CONFLICT_GAP_MS).flatMap((episode) => {
      const failures = total(episode.parts, ({ compactedCalls = 0 }) => compactedCalls);
      const compactions = earlyCompactions(facts, widenPeriod(episode, TRAFFIC_WINDOW_MS));
      const count = total(compactions, eventCountOf);
      if (failures < MIN_FAILURES || count < MIN_COMPACTIONS) return [];
      const client = mainLoadSource(mergeClientCompactions(compactions), eventCountOf)?.name;
      const period = extendPeriod(facts, episode);
      const failed = `reads asked for a compacted revision ${occurrenceCountText(failures)}`;
      return {
        ...period,
        nodes: [],
        text: `${client ? `the client ${client}` : 'several clients'} compacted the history ${occurrenceCountText(count)}`,
        remark: `less than ${durationText(RECENT_MS)} of history remained, and watches or ${failed}`,
        harm: { text: 'Some watches or reads were rejected', reach: 'clients' },
        evidence: [chartEvidence(period, nodeSeriesKeys(facts.nodes, 'watchers'), `Watches or ${failed}.`)],
        details: { demand: { resource: 'history', client } },
      };
    }),
  sign: (facts) => {
    const windows = facts.nodes.flatMap(({ traffic }) => itemsDuring(traffic, facts));
    const count = total(windows, ({ compactedCalls = 0 }) => compactedCalls);
    return count > 0 ? `clients asked for a compacted revision ${occurrenceCountText(count)}` : null;
  },
  against: (facts) =>
    // The traffic lists expire before the samples.
    facts.nodes.every(({ samples, traffic }) =>
      itemsDuring(samples, facts).every(
        (sample) => hasClientDetails(sample) && (!sample.rejectedCalls || itemsDuring(traffic, sample).length > 0),
      ),
    )
      ? 'No node recorded a client that kept asking for a compacted revision.'
      : null,
};
