/** Finds the clients that keep failing at this node. Whether that matters is judged for the cluster as a whole. */
import {
  type ClientsSample,
  countFailedCalls,
  isConsoleClient,
  sumCounts,
} from '../../shared/contract/clients/client-calls.ts';
import type { ClientRefusal, ClientRefusalReason } from '../../shared/contract/clients/serving.ts';
import {
  keepsFailing,
  MIN_REPEATED_FAILURES,
  type RepeatedFailures,
} from '../../shared/judgement/detectors/lasting-failures.ts';
import type { ClientFailureKind, ClientFailureRun } from '../../monitoring/metrics/clients/failure-series.ts';

type CountedClients = Pick<ClientsSample, 'top' | 'recent' | 'failedMsAgo'> & {
  readonly series: readonly ClientFailureRun[];
};
type CountedClient = ClientsSample['top'][number];

/** A short time window for failures, so that those left by a transient problem soon stop counting. */
const JUST_NOW_MS = 2000;

/** The failures to report. Others are explained by the quorum or by alarms, and a silent connection may be only a port check. */
const reasons: Partial<Record<ClientFailureKind, ClientRefusalReason>> = {
  expired: 'handshake',
  untrusted: 'handshake',
  noCertificate: 'handshake',
  aborted: 'handshake',
  protocol: 'handshake',
  overLimit: 'connectionLimit',
  unauthenticated: 'unauthenticated',
  denied: 'denied',
  tooLarge: 'tooLarge',
  overloaded: 'overloaded',
  timedOut: 'timedOut',
  internal: 'internal',
};

/** Prefers a client that was served before to a client that never was, and a recent refusal to an old refusal. */
export function mainClientRefusalIn(counted: CountedClients): ClientRefusal | null {
  const lasting = [
    ...counted.top.flatMap((client) => (isConsoleClient(client) ? [] : (refusalOf(client) ?? []))),
    ...counted.series.flatMap((series) => refusalOfAll(series) ?? []),
  ].sort((a, b) => Number(b.wasServed) - Number(a.wasServed) || a.forMs - b.forMs);
  const own = ownFault(counted);
  if (own !== null) return lasting.find(({ reason }) => reason === own.reason) ?? own;
  return lasting[0] ?? null;
}

function refusalOf(client: CountedClient): ClientRefusal | null {
  const { failingForMs, failedMsAgo, servedMsAgo } = client;
  const reason = reasonOf(client);
  if (reason === undefined || failingForMs === null || failedMsAgo === null) return null;
  const failures = countFailedCalls(client.calls) + sumCounts(client.refusedHandshakes);
  const lastedMs = failingForMs - failedMsAgo;
  if (!isLasting(reason, { failures, failedMsAgo, lastedMs, longestPauseMs: 0 })) return null;
  return { reason, forMs: failingForMs, wasServed: servedMsAgo !== null };
}

function refusalOfAll(series: ClientFailureRun): ClientRefusal | null {
  const { kind, forMs, wasServed } = series;
  const reason = reasons[kind];
  return reason !== undefined && isLasting(reason, series) ? { reason, forMs, wasServed } : null;
}

function reasonOf({ lastFailure, refusedHandshakes }: CountedClient): ClientRefusalReason | undefined {
  if (lastFailure !== null) return reasons[lastFailure.outcome];
  if (refusedHandshakes.overLimit) return 'connectionLimit';
  return sumCounts(refusedHandshakes) > (refusedHandshakes.slow ?? 0) ? 'handshake' : undefined;
}

function isLasting(reason: ClientRefusalReason, failures: RepeatedFailures): boolean {
  return keepsFailing(failures) && (reason !== 'timedOut' || failures.failedMsAgo <= JUST_NOW_MS);
}

/** Detects calls that fail because of the node itself, even if only one kind of call fails and the client is otherwise served. */
function ownFault({ recent, failedMsAgo }: CountedClients): ClientRefusal | null {
  if (failedMsAgo === null || failedMsAgo > JUST_NOW_MS) return null;
  const reason = (['internal', 'overloaded'] as const).find((one) => (recent.calls[one] ?? 0) >= MIN_REPEATED_FAILURES);
  return reason === undefined ? null : { reason, forMs: failedMsAgo, wasServed: false };
}
