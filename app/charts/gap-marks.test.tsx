import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it } from 'vitest';
import { ChartSubjectContext, ChartRecordingContext } from './chart-context.ts';
import { DataGapMarks } from './gap-marks.tsx';
import { recorded } from './recording-under-test.ts';

it('a gap in a chart is labelled "loading" while its samples are being fetched, and otherwise "unknown"', () => {
  const gaps = [0, 5000].map((fromUnixMs) => ({ fromUnixMs, toUnixMs: fromUnixMs + 2000 }));
  const about = {
    subject: '',
    clusterId: null,
    faults: [],
    marks: [],
    incidents: [],
    members: [],
    loading: gaps.slice(1),
  };
  const html = renderToStaticMarkup(
    <ChartRecordingContext value={recorded({ a: '..1111..' })}>
      <ChartSubjectContext value={about}>
        <DataGapMarks gaps={gaps} />
      </ChartSubjectContext>
    </ChartRecordingContext>,
  );
  expect(html).toMatch(/>unknown<.*>loading…</);
});

it('a chart does not label the time before the cluster existed as a gap with unknown values', () => {
  const render = (toUnixMs: number) =>
    renderToStaticMarkup(
      <ChartRecordingContext
        value={{ ...recorded({ a: '.' }), fromUnixMs: 0, toUnixMs: 100_000, startedAtUnixMs: 50_000 }}
      >
        <DataGapMarks gaps={[{ fromUnixMs: 0, toUnixMs }]} />
      </ChartRecordingContext>,
    );
  expect(render(51_000)).toBe('');
  expect(render(80_000)).toMatch(/left:[^;]*50%.*>unknown</);
});
