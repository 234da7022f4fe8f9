/** Requests or connections were refused again and again, because they exceed a limit of the node or cannot be met. */
import { advice } from '../../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { ifCounted, type Refusal, turnedAway } from '../refusals.ts';
import { signInCounts } from '../signs.ts';

const runbook = { kind: 'readRunbook', runbook: 'clients-not-served' } as const;

const refusals: readonly Refusal[] = [
  {
    call: 'tooLarge',
    why: 'the request was too large',
    advice: advice(
      "Make the client send or request less data at a time. For large writes, you can also raise the cluster's max-request-bytes setting and apply the plan.",
      runbook,
    ),
  },
  {
    call: 'overloaded',
    why: 'too many requests were waiting, or the response was too expensive',
    advice: advice(
      'Limit the client that sends the most requests or holds the most resources; it may not be the client that was refused.',
      runbook,
    ),
    fix: 'make it send fewer concurrent requests, paginate any large reads, and wait before it retries',
    symptomOf: ['slowDisk', 'majorityGone', 'clientHoarding'],
  },
  {
    call: 'rejected',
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
    advice: advice(
      "Block the client that holds too many connections. If the connections are needed, raise the cluster's max-connections setting and apply the plan.",
      runbook,
    ),
    symptomOf: ['clientHoarding'],
  },
];

export const requestRefused: Cause = {
  explainsNothing: true,
  find: (facts) => refusals.flatMap((refusal) => turnedAway(facts, refusal)),
  sign: (facts) =>
    signInCounts(
      facts,
      ['tooLargeCalls', 'overloadedCalls', 'internalCalls', 'overLimitHandshakes'],
      'a request or connection',
    ),
  against: (facts) =>
    ifCounted(facts, 'No request or connection was repeatedly refused as too large, too many or invalid.'),
};
