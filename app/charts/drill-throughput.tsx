/** What a drill's clients saw in each second, with its faults shaded. A default export, because it is loaded lazily. */
import {
  Area,
  CartesianGrid,
  ComposedChart,
  ReferenceArea,
  ResponsiveContainer,
  Tooltip,
  XAxis,
  YAxis,
} from 'recharts';
import { formatDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import type { DrillMetrics, DrillOutcome } from '../../electron/contract/drills.ts';
import { TimelineSpans } from './spans.tsx';

const MAX_POINTS = 600;
const TICK_SECONDS = [1, 2, 5, 10, 30, 60, 120, 300, 600];
const MAX_TICKS = 12;
const margin = { top: 6, right: 20, bottom: 0, left: 0 };
const AXIS_PX = 44;
const axis = { tick: { fill: 'var(--color-faint)', fontSize: 12 }, axisLine: false, tickLine: false };
const tooltip = { background: 'var(--color-panel)', borderColor: 'var(--color-edge)', borderRadius: 8, padding: 6 };
const lines = [
  { dataKey: 'writes', name: 'acknowledged writes', colour: 'var(--color-accent)' },
  { dataKey: 'errors', name: 'failed requests', colour: 'var(--color-bad)' },
];

interface Props extends Pick<DrillOutcome, 'faults'>, Pick<DrillMetrics, 'seconds' | 'writeGaps'> {
  /** How much of the drill is still to come. The axis leaves room for it. */
  readonly leftMs?: number;
}

export default function DrillThroughput({ seconds, faults, writeGaps: [gap] = [], leftMs = 0 }: Props) {
  const end = Math.max(1, seconds.length + Math.ceil(leftMs / 1000));
  const every = TICK_SECONDS.find((step) => end / step <= MAX_TICKS) ?? 1800;
  const ticks = Array.from({ length: Math.floor(end / every) + 1 }, (_, at) => at * every);
  const spans = faults.map(({ title, fromMs, toMs }) => ({
    text: title,
    colour: 'var(--color-fault)',
    fromUnixMs: fromMs,
    toUnixMs: toMs,
  }));
  const key = (name: string, background: string) => (
    <span key={name} className="flex items-center gap-1.5 text-dim">
      <span className="size-2.5 rounded-xs" style={{ background }} /> {name}
    </span>
  );
  const shade = ({ fromMs, toMs }: { fromMs: number; toMs: number }, fill: string) => (
    <ReferenceArea
      key={`${fill} ${fromMs} ${toMs}`}
      x1={fromMs / 1000}
      x2={Math.min(end, toMs / 1000)}
      fill={fill}
      fillOpacity={0.16}
    />
  );
  return (
    <figure aria-label="Writes and failed requests per second" data-testid="drill-throughput" className="min-w-0">
      <figcaption className="mb-1.5 flex flex-wrap gap-x-3">
        <b className="font-semibold">Per second</b>
        {lines.map(({ name, colour }) => key(name, colour))}
        {key('fault', 'color-mix(in srgb, var(--color-fault) 45%, transparent)')}
        {gap && key(`longest write downtime, ${formatDuration(gap.toMs - gap.fromMs)}`, 'var(--color-edge)')}
      </figcaption>
      <div style={{ marginLeft: AXIS_PX, marginRight: margin.right }}>
        <TimelineSpans spans={spans} axis={{ fromUnixMs: 0, toUnixMs: end * 1000 }} />
      </div>
      <div aria-hidden className="h-[clamp(170px,26vh,340px)]">
        <ResponsiveContainer>
          <ComposedChart data={throughputPoints(seconds)} accessibilityLayer={false} margin={margin}>
            <CartesianGrid vertical={false} stroke="var(--color-line)" />
            <XAxis {...axis} dataKey="at" type="number" domain={[0, end]} ticks={ticks} tickFormatter={formatSecond} />
            <YAxis {...axis} width={AXIS_PX} allowDecimals={false} tickCount={3} />
            {faults.map((fault) => shade(fault, 'var(--color-fault)'))}
            {gap && shade(gap, 'var(--color-text)')}
            {lines.map(({ colour, ...line }) => (
              <Area
                key={line.name}
                {...line}
                stroke={colour}
                strokeWidth={1.75}
                fill={colour}
                fillOpacity={0.09}
                isAnimationActive={false}
              />
            ))}
            <Tooltip
              contentStyle={tooltip}
              labelFormatter={(at) => `at ${Math.floor(Number(at))} s`}
              isAnimationActive={false}
            />
          </ComposedChart>
        </ResponsiveContainer>
      </div>
    </figure>
  );
}

const formatSecond = (second: number) => (second === 0 ? '0' : formatDuration(second * 1000));

/** Omits the last second, which is incomplete. In a long drill, each point has the worst values of several seconds. */
export function throughputPoints(seconds: DrillMetrics['seconds']) {
  const each = Math.ceil(seconds.length / MAX_POINTS);
  return Array.from(
    Map.groupBy(seconds.slice(0, -1), ({ second }) => Math.floor(second / each)),
    ([index, some]) => ({
      at: index * each + some.length / 2,
      writes: Math.min(...some.map(({ writes }) => writes)),
      errors: Math.max(...some.map(({ errors }) => errors)),
    }),
  );
}
