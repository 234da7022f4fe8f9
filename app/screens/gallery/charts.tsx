import { RecordingContext } from '../../charts/chart-context.ts';
import type { ChartLine } from '../../charts/chart-line.ts';
import { LeaderLanes } from '../../charts/cluster/lanes.tsx';
import { Sparkline } from '../../charts/sparkline.tsx';
import { TimeChart } from '../../charts/time-chart.tsx';
import type { Recording } from '../../live/recording.ts';
import { figureAt, rowsOf } from '../../live/rows.ts';
import { Card } from '../../ui/card.tsx';
import { nodeColour } from '../../ui/node-colour.ts';
import { formatMs } from '../../words/format.ts';

const BEGAN_UNIX_MS = Date.UTC(2026, 0, 2, 14, 0);

function recordingOf(columns: Parameters<typeof rowsOf>[0]): Recording {
  return { rows: rowsOf(columns), fromUnixMs: BEGAN_UNIX_MS, toUnixMs: BEGAN_UNIX_MS + 120_000, notice: null };
}

const lines: readonly ChartLine[] = [1, 2, 3].map((slot) => ({
  series: `n${slot}`,
  name: `node-${slot}`,
  colour: nodeColour(slot),
  group: slot,
}));

const seconds = Array.from({ length: 121 }, (_, second) => second);
const atUnixMs = seconds.map((second) => BEGAN_UNIX_MS + second * 1000);

/** Two minutes of fixed data. node-3 is silent for a while, and the leader changes. */
const measured = recordingOf({
  atUnixMs,
  series: {
    n1: seconds.map((second) => 3 + Math.sin(second / 9)),
    n2: seconds.map((second) => 3.6 + Math.sin(second / 7) / 2),
    n3: seconds.map((second) => (second > 50 && second < 75 ? null : 5 + Math.sin(second / 5))),
    'c-1/leader': seconds.map((second) => (second < 50 ? 3 : second < 56 ? 0 : 1)),
  },
});
/** Moments without any values. */
const unheard = recordingOf({ atUnixMs, series: {} });

/** Charts with data, with a gap, without data, and while loading. */
export function Charts() {
  return (
    <>
      <Card title="Charts" aside="with a gap, without data, while loading">
        <Example title="Latency" recording={measured} />
        <Example title="No data" recording={unheard} />
        <Example title="Loading" recording={null} />
      </Card>
      <Card title="Small charts">
        <Sparkline label="Writes per second" values={measured.rows.map((row) => figureAt(row, 'n3'))} />
        <RecordingContext value={measured}>
          <LeaderLanes clusterId="c-1" members={[]} withDissent={false} />
        </RecordingContext>
      </Card>
    </>
  );
}

function Example({ title, recording }: { title: string; recording: Recording | null }) {
  return (
    <RecordingContext value={recording}>
      <TimeChart spec={{ title, unit: 'ms', lines, format: formatMs }} shape="strip" />
    </RecordingContext>
  );
}
