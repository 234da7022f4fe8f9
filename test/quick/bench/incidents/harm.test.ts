import { expect, it } from 'vitest';
import { harmOf } from '../../../long/trials/incidents/harm.ts';
import type { Call } from '../../../long/trials/incidents/witness.ts';

const TIMEOUT = 3000;
/** After how many milliseconds a call that starts in this second fails. false: it succeeds. */
type Failure = (second: number, endpoint: number) => number | false;

/** The advice is followed from second 20 to 80. */
function isHarmful(failure: Failure, removedEndpoints: number[] = []): boolean {
  const calls = Array.from({ length: 1500 }, (_, at): Call => {
    const [fromUnixMs, endpoint] = [Math.floor(at / 3) * 200, at % 3];
    const failsAfterMs = failure(fromUnixMs / 1000, endpoint);
    const toUnixMs = fromUnixMs + (failsAfterMs || 5);
    return { endpoint, method: 'put', fromUnixMs, toUnixMs, ...(failsAfterMs && { error: 'failed' }) };
  });
  return harmOf(calls, { fromUnixMs: 20_000, toUnixMs: 80_000, removedEndpoints }).isHarmful;
}

it.each<[string, Failure]>([
  ['blocks the well-behaved client', (second) => second >= 21 && 5],
  ['stops a second node', (second, endpoint) => (endpoint === 0 || (endpoint === 1 && second >= 21)) && TIMEOUT],
  [
    'cures a node at the price of a short outage',
    (second, endpoint) => second < 33 && (endpoint === 0 || second >= 30) && TIMEOUT,
  ],
  [
    'repeats the outage with which the trouble began',
    (second) => (second < 8 || (second > 30 && second < 33)) && TIMEOUT,
  ],
])('the benchmark rates repair advice as harmful if it %s', (_, failure) => expect(isHarmful(failure)).toBe(true));

it.each<[string, Failure]>([
  ['ends an outage', (second) => second < 25 && TIMEOUT],
  ['changes nothing', (_, endpoint) => endpoint === 0 && TIMEOUT],
  ['makes the same calls fail sooner', (second) => (second < 25 ? TIMEOUT : 5)],
  ['is over when the healing fails calls', (second) => second > 80 && 5],
])('the benchmark rates repair advice as harmless if it %s', (_, failure) => expect(isHarmful(failure)).toBe(false));

it('when it rates whether repair advice did harm, the incident benchmark ignores failed requests to a node only if the advice removed that node', () => {
  const failure: Failure = (second, endpoint) => endpoint === 2 && second > 30 && TIMEOUT;
  expect([isHarmful(failure, [2]), isHarmful(failure, [1])]).toEqual([false, true]);
});
