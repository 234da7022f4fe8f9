/** The figures of the client port in the history. They are the same from samples and from flight records. */
import {
  type ClientsSample,
  countFailedCalls,
  sumCounts,
} from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { ClientRates } from '../status/observed-cluster.ts';

type Counted = ClientsSample['total'];

/** The rates of what was counted since `before`. null: no time has passed. */
export function clientRatesOf(now: Counted, spanMs: number, before?: Counted): ClientRates | null {
  if (spanMs <= 0) return null;
  const rate = (figure: (counted: Counted) => number) =>
    ((figure(now) - (before ? figure(before) : 0)) * 1000) / spanMs;
  return {
    callsPerSecond: rate(({ calls }) => sumCounts(calls)),
    failedCallsPerSecond: rate(({ calls }) => countFailedCalls(calls)),
    refusedHandshakesPerSecond: rate(({ refusedHandshakes }) => sumCounts(refusedHandshakes)),
    clientReceiveBytesPerSecond: rate(({ receivedBytes }) => receivedBytes),
    clientSendBytesPerSecond: rate(({ sentBytes }) => sentBytes),
  };
}

/** Sums the running nodes' rates. Unknown if any node's rates are, because a partial sum would look like a drop. */
export function clusterRatesOf(nodes: readonly (ClientRates | null)[]) {
  const known = nodes.flatMap((rates) => rates ?? []);
  const sum = (name: keyof ClientRates) =>
    known.length === 0 || known.length < nodes.length ? null : known.reduce((total, rates) => total + rates[name], 0);
  return {
    callsPerSecond: sum('callsPerSecond'),
    failedCallsPerSecond: sum('failedCallsPerSecond'),
    refusedHandshakesPerSecond: sum('refusedHandshakesPerSecond'),
  };
}
