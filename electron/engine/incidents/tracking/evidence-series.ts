/** The series that an explanation's charts need. They come from the flight records, because the history thins out. */
import type { Explanation, Facts, PostMortem } from '../../../contract/causes.ts';
import { downsample } from '../../../contract/downsample.ts';
import { splitSeriesKey } from '../../../contract/metrics.ts';
import { framesOf } from '../../monitoring/recordings/frames.ts';
import { layoutOf } from '../../monitoring/telemetry/rings/row-layout.ts';

const MAX_POINTS = 300;
/** A longer period gets fewer frames than one per second. */
const MAX_FINE_MS = 3_600_000;

export function evidenceSeries(facts: Facts, { report, causes }: Explanation): PostMortem['history'] {
  const { clusterId, nodes, fromUnixMs, toUnixMs } = facts;
  const linked = causes.flatMap(({ evidence }) =>
    evidence.flatMap(({ link }) => (link.kind === 'chart' ? link.keys : [])),
  );
  const wanted = new Set([
    'decidedUpTo',
    'leader',
    'ballot',
    ...[...(report?.series ?? []), ...linked].map((key) => splitSeriesKey(key).metric),
  ]);
  const cluster = { clusterId, voters: nodes.map(({ memberSlot }) => memberSlot) };
  const stepMs = 1000 * Math.max(1, Math.ceil((toUnixMs - fromUnixMs) / MAX_FINE_MS));
  const frames = [...framesOf(cluster, nodes, { stepMs })].filter(
    ({ atUnixMs }) => atUnixMs >= fromUnixMs && atUnixMs <= toUnixMs,
  );
  const series = new Map<string, Float64Array>();
  for (const [at, { rows }] of frames.entries())
    for (const { subject, kind, values } of rows)
      for (const metric of wanted) {
        const value = values[layoutOf(kind).indexOf(metric)] ?? Number.NaN;
        if (Number.isNaN(value)) continue;
        const key = `${subject}/${metric}`;
        const column = series.get(key) ?? new Float64Array(frames.length).fill(Number.NaN);
        column[at] = Math.round(value * 1000) / 1000;
        series.set(key, column);
      }
  return downsample({ atUnixMs: Float64Array.from(frames, ({ atUnixMs }) => atUnixMs), series }, MAX_POINTS);
}
