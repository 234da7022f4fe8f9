/**
 * Reads history from a Prometheus server, in the format of Synod's own history. A notice names the metrics that it does
 * not have.
 */
import type { HistoryBatch, HistoryQuery } from '../../../../contract/monitoring/history.ts';
import { splitSeriesKey, metricSubjectKindOf } from '../../../../contract/monitoring/metrics.ts';
import { diskMetricSources, hostMetricSources, nodeMetricSources } from '../rings/sources.ts';
import type { PrometheusServer } from './server.ts';

const AT_ONCE = 8;
/** Rates need several scrapes. By default, Prometheus scrapes once a minute. */
const MIN_WINDOW_SECONDS = 120;

/** Throws FailureError `prometheusFailed`. */
export async function prometheusHistory(
  server: Pick<PrometheusServer, 'range'>,
  question: HistoryQuery,
  addressOf: (hostId: string) => string | null,
): Promise<HistoryBatch> {
  const first = Math.floor(question.fromUnixMs / 1000);
  const to = Math.max(first, Math.floor(question.toUnixMs / 1000));
  const stepSeconds = Math.max(1, Math.ceil((to - first) / (question.maxPoints - 1)));
  // Align the rows so that the last one is at the period's end. Otherwise a one-year query could miss its last 15 hours.
  const from = first + ((to - first) % stepSeconds);
  const rows = Array.from({ length: Math.floor((to - from) / stepSeconds) + 1 }, (_, row) => from + row * stepSeconds);
  const windowSeconds = Math.max(4 * stepSeconds, MIN_WINDOW_SECONDS);
  const peakSeconds = stepSeconds >= MIN_WINDOW_SECONDS ? stepSeconds : undefined;
  const series: HistoryBatch['series'] = {};
  const missing: string[] = [];
  const queue = [...question.keys];
  const worker = async () => {
    for (let key = queue.shift(); key !== undefined; key = queue.shift()) {
      const expression = promQlOf(key, { windowSeconds, peakSeconds, addressOf });
      if (expression === null) missing.push(key);
      const values =
        expression === null ? new Map<number, number>() : await server.range({ expression, from, to, stepSeconds });
      series[key] = rows.map((at) => finite(values.get(at)));
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
  return {
    atUnixMs: rows.map((at) => at * 1000),
    series,
    resolutionMs: stepSeconds * 1000,
    source: 'prometheus',
    notice: missing.length === 0 ? null : `Prometheus has no equivalent for: ${missing.sort().join(', ')}.`,
  };
}

function finite(value: number | undefined): number | null {
  return value !== undefined && Number.isFinite(value) ? value : null;
}

interface ExpressionContext {
  /** Time range for rates. */
  readonly windowSeconds: number;
  /** Time between two rows of the answer. Missing: rows are close enough to miss no peak. */
  readonly peakSeconds?: number | undefined;
  /** Address of a host. null: it is no longer in the fleet. */
  readonly addressOf: (hostId: string) => string | null;
}

/**
 * Translates our metrics into PromQL. Node metrics come from the nodes, which `synod_node_info` identifies. Host and
 * disk metrics come from node_exporter, which is identified by its address. null: Prometheus has no such metric.
 * Pure.
 */
export function promQlOf(key: string, { windowSeconds, peakSeconds, addressOf }: ExpressionContext): string | null {
  const { subject, metric } = splitSeriesKey(key);
  const window = `${windowSeconds}s`;
  switch (metricSubjectKindOf(subject)) {
    case 'node': {
      const node = `and on (job, instance) synod_node_info{node_id=${quoted(subject)}}`;
      const peakOf = (gauge: string) => (peakSeconds ? `max_over_time(${gauge}[${peakSeconds}s])` : gauge);
      return own(nodeMetricSources, metric)?.prometheus?.({ node, window, peakOf }) ?? null;
    }
    case 'host': {
      const labels = instance(addressOf(subject));
      return labels === null ? null : (own(hostMetricSources, metric)?.prometheus?.({ labels, window }) ?? null);
    }
    case 'disk': {
      const [hostId = '', ...mount] = subject.split(':');
      const labels = instance(addressOf(hostId));
      const place = `${labels},mountpoint=${quoted(mount.join(':'))}`;
      return labels === null ? null : (own(diskMetricSources, metric)?.prometheus?.({ labels: place, window }) ?? null);
    }
    default:
      return null;
  }
}

function own<T>(table: Readonly<Record<string, T>>, name: string): T | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

/** Matches the host's address with any port. */
function instance(address: string | null): string | null {
  if (address === null) return null;
  const literal = address.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
  return `instance=~${quoted(`\\[?${literal}\\]?(:\\d+)?`)}`;
}

/** PromQL uses Go's string syntax. */
function quoted(text: string): string {
  return JSON.stringify(text);
}
