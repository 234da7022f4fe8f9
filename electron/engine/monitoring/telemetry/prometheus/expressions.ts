/**
 * Translates our metrics into PromQL. Node metrics come from the nodes, which `synod_node_info` identifies. Host and
 * disk metrics come from node_exporter, which is identified by its address. null: Prometheus has no such metric.
 * Pure.
 */
import { splitSeriesKey, subjectKindOf } from '../../../../contract/metrics.ts';
import { diskSources, hostSources, nodeSources } from '../rings/sources.ts';

export interface ExpressionContext {
  /** Time range for rates. */
  readonly windowSeconds: number;
  /** Time between two rows of the answer. Missing: rows are close enough to miss no peak. */
  readonly peakSeconds?: number | undefined;
  /** Address of a host. null: it is no longer in the fleet. */
  readonly addressOf: (hostId: string) => string | null;
}

export function expressionOf(key: string, { windowSeconds, peakSeconds, addressOf }: ExpressionContext): string | null {
  const { subject, metric } = splitSeriesKey(key);
  const window = `${windowSeconds}s`;
  switch (subjectKindOf(subject)) {
    case 'node': {
      const node = `and on (job, instance) synod_node_info{node_id=${quoted(subject)}}`;
      const peakOf = (gauge: string) => (peakSeconds ? `max_over_time(${gauge}[${peakSeconds}s])` : gauge);
      return own(nodeSources, metric)?.prometheus?.({ node, window, peakOf }) ?? null;
    }
    case 'host': {
      const labels = instance(addressOf(subject));
      return labels === null ? null : (own(hostSources, metric)?.prometheus?.({ labels, window }) ?? null);
    }
    case 'disk': {
      const [hostId = '', ...mount] = subject.split(':');
      const labels = instance(addressOf(hostId));
      const place = `${labels},mountpoint=${quoted(mount.join(':'))}`;
      return labels === null ? null : (own(diskSources, metric)?.prometheus?.({ labels: place, window }) ?? null);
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
