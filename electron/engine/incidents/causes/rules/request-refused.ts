/** Requests or connections were refused again and again, because they exceed a limit of the node or cannot be met. */
import { advice } from '../../../state/failures/pure/advice.ts';
import { type Cause, type Found, inChart, nodeSeries, weights } from '../cause.ts';
import { trafficIn } from '../culprits.ts';
import type { IndexedFacts, Sample } from '../facts.ts';
import { adviceForDemand, mainSource } from '../load-source.ts';
import { episodesOf, periodOf } from '../periods.ts';
import { ifCounted, LEAST_REFUSALS, type Refusal, RETRY_MS, turnedAway } from '../refusals.ts';
import { signInCounts } from '../signs.ts';
import { total } from '../statistics.ts';

const runbook = { kind: 'readRunbook', runbook: 'clients-not-served' } as const;

const refusalsIn = (facts: IndexedFacts): Refusal[] => [
  { call: 'tooLarge', why: 'the request was too large', advice: adviceForDemand(facts, { resource: 'requestSize' }) },
  {
    call: 'rejected',
    countIn: (sample) => sample.oversizedTransactions ?? 0,
    why: 'the transaction had too many operations',
    advice: adviceForDemand(facts, { resource: 'transactionSize' }),
  },
  {
    call: 'overloaded',
    why: 'too many requests were waiting, or the response was too expensive',
    advice: adviceForDemand(facts, { resource: 'requests' }),
    fix: 'make it send fewer concurrent requests, paginate any large reads, and wait before it retries',
    symptomOf: ['slowDisk', 'majorityGone', 'clientHoarding'],
  },
  {
    call: 'rejected',
    countIn: (sample) => (sample.rejectedCalls ?? 0) - (sample.oversizedTransactions ?? 0),
    isCommon: true,
    why: 'the request could not be served, for example because of a compacted revision, an expired lease or a bad argument',
    advice: advice("See the client's log for the error, and stop the client from repeating the request.", runbook),
    fix: 'make it stop repeating the request; see its log for the error',
    symptomOf: ['historyCompacted', 'leasesRevoked'],
  },
  {
    call: 'internal',
    why: 'the requests failed with an internal error',
    advice: advice('See the node logs for the error.', runbook),
    symptomOf: ['alarmActivated'],
  },
  {
    handshake: 'overLimit',
    why: 'the node had too many connections',
    advice: adviceForDemand(facts, { resource: 'connections' }),
    symptomOf: ['clientHoarding'],
  },
];

export const requestRefused: Cause = {
  explainsNothing: true,
  find: (facts) => [...refusalsIn(facts).flatMap((refusal) => turnedAway(facts, refusal)), ...limitEffects(facts)],
  sign: (facts) =>
    signInCounts(
      facts,
      ['tooLargeCalls', 'overloadedCalls', 'internalCalls', 'limitedCalls', 'overLimitHandshakes'],
      'a request or connection',
    ),
  against: (facts) =>
    ifCounted(facts, 'No request or connection was repeatedly refused as too large, too many or invalid.'),
};

/** A limit is intended, so it weighs less than the problem that it was set against. */
function limitEffects(facts: IndexedFacts): Found[] {
  const countIn = (sample: Sample) => (sample.limitedCalls ?? 0) + (sample.delayedCalls ?? 0);
  const affected = facts.nodes.flatMap(({ samples }) => samples.filter(countIn));
  return episodesOf(affected, RETRY_MS).flatMap((episode) => {
    const [count, refused] = [total(episode.parts, countIn), total(episode.parts, (one) => one.limitedCalls)];
    if (count < LEAST_REFUSALS) return [];
    const { clients, events = [] } = trafficIn(facts.nodes, episode);
    const source =
      mainSource(clients, ({ calls }) => calls.limited ?? 0) ??
      mainSource(events, (row) => (row.kind === 'delayedCalls' ? row.count : 0));
    const effect = `delayed ${count - refused} and refused ${refused} requests`;
    return {
      ...periodOf(episode),
      nodes: [],
      text: `an operator's limit ${effect} of ${source?.name ?? 'several clients'}`,
      briefs: ['a limit on a client'],
      harm: { text: refused > 0 ? 'Some requests failed' : 'Some requests were delayed', weight: weights.oneClient },
      evidence: [inChart(episode, nodeSeries(facts.nodes, 'callsPerSecond'), `The nodes ${effect}.`)],
      details: { limit: null },
    };
  });
}
