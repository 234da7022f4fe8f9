import { memo, useContext, useState } from 'react';
import type { SampleRow } from '../../live/rows.ts';
import { Button } from '../../ui/button.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { saveFile } from '../../ui/save-file.ts';
import { Table } from '../../ui/table.tsx';
import { formatTimestamp } from '../../words/format.ts';
import { ChartSubjectContext } from '../chart-context.ts';
import { formatLineValue } from '../chart-line.ts';
import { useEventSpans } from '../event-lane.tsx';
import type { Chart } from '../use-chart.ts';
import { csvColumnName, chartToCsv, chartExportFileName } from './csv.ts';
import { renderChartImage } from './picture.tsx';

export function ChartExportButtons({ chart }: { chart: Chart }) {
  const [{ subject }, spans] = [useContext(ChartSubjectContext), useEventSpans()];
  /** The data at the time the table was opened. A table that keeps changing is hard to read. */
  const [tabled, setTabled] = useState<Chart | null>(null);
  const savePicture = async () =>
    saveFile(
      chartExportFileName(subject, chart, 'png'),
      await renderChartImage({ subject, chart, spans }),
      'image/png',
    );
  return (
    <>
      <Button size="sm" onClick={() => void savePicture()}>
        Save as PNG
      </Button>
      <Button
        size="sm"
        onClick={() => saveFile(chartExportFileName(subject, chart, 'csv'), chartToCsv(chart), 'text/csv')}
      >
        Save as CSV
      </Button>
      <Button size="sm" onClick={() => setTabled(chart)}>
        Show as a table…
      </Button>
      {tabled && (
        <Dialog open onClose={() => setTabled(null)} size="lg" title={chart.title}>
          <ValueTable chart={tabled} />
        </Dialog>
      )}
    </>
  );
}

/** Newest first, for people who cannot see the chart or need exact numbers. */
const ValueTable = memo(function ValueTable({ chart }: { chart: Chart }) {
  const values = Object.fromEntries(
    chart.lines.map((line) => [
      csvColumnName(chart, line),
      (row: SampleRow) => formatLineValue(line, row, chart.format),
    ]),
  );
  return (
    <Table
      data-testid="chart-table"
      rows={chart.recording.rows.toReversed()}
      columns={{ time: ({ t }) => formatTimestamp(t), ...values }}
      figures={Object.keys(values)}
    />
  );
});
