/** Prometheus metrics of the client port. No label holds a client's text, so the number of series is bounded. */
import { callOutcomeNames, handshakeRefusalNames } from '../../shared/contract/clients/client-calls.ts';
import { isProbeFailure, type ProbedPath } from '../../shared/contract/clients/probes.ts';
import { grpcCode } from '../../kv/errors.ts';
import type { ClientMeter } from '../../monitoring/metrics/clients/client-meter.ts';
import type { GrpcMethodMeter } from '../../monitoring/metrics/clients/method-meter.ts';
import type { PrometheusExposition } from '../../monitoring/metrics/exposition.ts';

/** As gRPC for Go spells them. */
const codeNames = Object.entries(grpcCode).map(([name, code]) => {
  const spelled = name === 'cancelled' ? 'Canceled' : `${name.charAt(0).toUpperCase()}${name.slice(1)}`;
  return { code, name: code === grpcCode.ok ? 'OK' : spelled };
});
/** These series exist from the start, so that a dashboard's sums have a value. */
const ALWAYS = new Set<number>([grpcCode.ok, grpcCode.unavailable]);

const labelsOf = ({ type, service, method }: GrpcMethodMeter) => ({
  grpc_type: type,
  grpc_service: service,
  grpc_method: method,
});

export function writeCallMetrics(text: PrometheusExposition, meter: ClientMeter): void {
  putMethods(text, [...meter.methods.values()]);
  const { calls, refusedHandshakes, receivedBytes, sentBytes } = meter.totals();
  text.samples(
    { name: 'synod_client_calls_total', help: 'Completed requests, by outcome.', type: 'counter' },
    callOutcomeNames.map((outcome) => ({ labels: { outcome }, value: calls[outcome] ?? 0 })),
  );
  text.samples(
    { name: 'synod_client_refused_handshakes_total', help: 'Refused connections, by reason.', type: 'counter' },
    handshakeRefusalNames.map((reason) => ({ labels: { reason }, value: refusedHandshakes[reason] ?? 0 })),
  );
  text.counter(
    'synod_client_handshake_alerts_total',
    "Handshakes that a client aborted with a TLS alert, usually because it distrusts the node's certificate.",
    meter.handshakeAlerts,
  );
  text.gauge('synod_client_connections', 'Open connections at the client port.', meter.connections);
  text.counter('etcd_network_client_grpc_received_bytes_total', 'Bytes of requests.', receivedBytes);
  text.counter('etcd_network_client_grpc_sent_bytes_total', 'Bytes of responses.', sentBytes);
}

/** A path that is not watched, or not tried now, has no series. */
export function writeProbeMetrics(text: PrometheusExposition, paths: readonly ProbedPath[]): void {
  text.samples(
    { name: 'synod_peer_client_port_up', help: "Whether this node's probes of a client port succeed.", type: 'gauge' },
    paths
      .filter(({ state }) => state === 'ok' || isProbeFailure(state))
      .map(({ memberSlot, state }) => ({ labels: { peer: memberSlot }, value: Number(state === 'ok') })),
  );
}

function putMethods(text: PrometheusExposition, methods: readonly GrpcMethodMeter[]): void {
  text.samples(
    { name: 'grpc_server_started_total', help: 'Requests started, through gRPC or the gateway.', type: 'counter' },
    methods.map((method) => ({ labels: labelsOf(method), value: method.started })),
  );
  text.samples(
    { name: 'grpc_server_handled_total', help: 'Completed requests, by status.', type: 'counter' },
    methods.flatMap((method) =>
      codeNames
        .filter(({ code }) => method.handled[code] || ALWAYS.has(code))
        .map(({ code, name }) => ({
          labels: { ...labelsOf(method), grpc_code: name },
          value: method.handled[code] ?? 0,
        })),
    ),
  );
  text.histograms(
    { name: 'grpc_server_handling_seconds', help: 'Time from the headers of a request to its response.' },
    methods
      .filter(({ isTimed, started }) => isTimed && started > 0)
      .map((method) => ({ labels: labelsOf(method), reading: method.durations.read() })),
  );
}
