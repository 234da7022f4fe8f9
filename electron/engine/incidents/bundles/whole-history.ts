/** Reads every stored figure of a cluster, its nodes, hosts and disks in a period. */
import { type Bundle, MOST_EXPLANATIONS } from '../../../contract/bundle.ts';
import { type ClusterPeriod, type Happenings, MARGIN_MS } from '../../../contract/incidents.ts';
import { answerHistory, type HistoryParts, historyCatalogue } from '../../monitoring/telemetry/history-answers.ts';

/** An answer has at most 600 rows, so a query for a longer period would lose resolution. */
const SECONDS_A_QUESTION = 540;
/** A longer period has full resolution only where an incident begins or ends. Elsewhere its rows keep the peaks. */
const MAX_DETAILED_MS = 2 * 3_600_000;
const COARSE_ROWS = 18;

export async function wholeHistory(parts: HistoryParts, { outline, incidents }: Happenings, period: ClusterPeriod) {
  const { clusterId, members } = outline;
  const edges = incidents.slice(0, MOST_EXPLANATIONS).flatMap((one) => [one.beganAtUnixMs, one.seenAtUnixMs]);
  const ids = new Set([clusterId, ...members.flatMap(({ nodeId, hostId }) => [nodeId, hostId])]);
  const { subjects, metrics } = await historyCatalogue(parts);
  const keys = subjects
    .filter(({ subject }) => ids.has(subject.split(':')[0] ?? ''))
    .flatMap(({ subject, kind }) =>
      metrics.filter((one) => one.kind === kind).map(({ metric }) => `${subject}/${metric}`),
    );
  const history: Bundle['history'] = { atUnixMs: [], series: Object.fromEntries(keys.map((key) => [key, []])) };
  const missing = new Set<string>();
  let { fromUnixMs } = period;
  while (fromUnixMs < period.toUnixMs) {
    const toUnixMs = Math.min(period.toUnixMs, fromUnixMs + SECONDS_A_QUESTION * 1000);
    const isDetailed =
      period.toUnixMs - period.fromUnixMs <= MAX_DETAILED_MS ||
      edges.some((edge) => edge >= fromUnixMs - MARGIN_MS && edge <= toUnixMs + MARGIN_MS);
    const batch = await answerHistory(parts, {
      keys,
      fromUnixMs,
      toUnixMs,
      maxPoints: isDetailed ? 600 : COARSE_ROWS,
      mean: false,
      source: 'own',
    });
    if (batch.notice !== null) missing.add(batch.notice);
    for (const [row, at] of batch.atUnixMs.entries()) {
      if (at <= (history.atUnixMs.at(-1) ?? 0)) continue;
      history.atUnixMs.push(at);
      for (const key of keys) history.series[key]?.push(batch.series[key]?.[row] ?? null);
    }
    fromUnixMs = toUnixMs;
  }
  for (const { nodeId, name } of members)
    if (!history.series[`${nodeId}/decidedUpTo`]?.some((value) => value !== null))
      missing.add(`Metrics of ${name}: there are none for this period.`);
  return { history, missing: [...missing] };
}
