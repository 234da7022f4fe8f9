import { EllipsisVertical } from 'lucide-react';
import { memo, type RefObject, useContext, useState } from 'react';
import { Button } from '../../ui/button.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { Menu, MenuItem } from '../../ui/menu.tsx';
import { saveFile } from '../../ui/save-file.ts';
import { useLast } from '../../ui/use-last.ts';
import { formatClock, formatDay } from '../../words/format.ts';
import { AboutContext } from '../chart-context.ts';
import { figureOf } from '../chart-line.ts';
import { type ChartData, columnName, fileName } from './chart-data.ts';
import { csvOf } from './csv.ts';
import { pictureOf } from './picture.tsx';

interface ChartMenuProps {
  title: string;
  /** The chart's latest data. A ref, so that new data does not render the menu again. */
  latest: RefObject<ChartData>;
}

/** Exports a chart as a picture, as CSV, or shows it as a table. */
export const ChartMenu = memo(function ChartMenu({ title, latest }: ChartMenuProps) {
  const { subject, faults, marks } = useContext(AboutContext);
  /** The data at the time the table was opened. A table that keeps changing is hard to read. */
  const [tabled, setTabled] = useState<ChartData | null>(null);
  const savePicture = async () => {
    const chart = latest.current;
    saveFile(fileName(subject, chart, 'png'), await pictureOf({ subject, chart, faults, marks }), 'image/png');
  };
  const saveFigures = () => {
    const chart = latest.current;
    saveFile(fileName(subject, chart, 'csv'), csvOf(chart), 'text/csv');
  };
  return (
    <>
      <Menu
        trigger={
          <Button look="ghost" size="icon" className="-my-1 size-6 text-faint" aria-label={`Export ${title}`}>
            <EllipsisVertical aria-hidden className="size-3.5" />
          </Button>
        }
      >
        <MenuItem onClick={() => void savePicture()}>Save as PNG</MenuItem>
        <MenuItem onClick={saveFigures}>Save as CSV</MenuItem>
        <MenuItem onClick={() => setTabled(latest.current)}>Show as a table…</MenuItem>
      </Menu>
      <ChartTable chart={tabled} onClose={() => setTabled(null)} />
    </>
  );
});

/**
 * A chart's values as a table, newest first, for people who cannot see the chart or need exact numbers. null: closed.
 */
function ChartTable({ chart, onClose }: { chart: ChartData | null; onClose: () => void }) {
  const shown = useLast(chart);
  return (
    <Dialog
      open={chart !== null}
      onClose={onClose}
      size="lg"
      title={shown?.title ?? ''}
      description="The table lists the chart's values, newest first. It does not update while it is open."
    >
      {shown !== null && <Table chart={shown} />}
    </Dialog>
  );
}

function Table({ chart }: { chart: ChartData }) {
  return (
    <table className="w-full border-collapse text-left" data-testid="chart-table">
      <thead className="sticky top-0 bg-panel text-xs text-faint">
        <tr>
          <th scope="col" className="py-1 pr-3 font-medium">
            time
          </th>
          {chart.lines.map((line) => (
            <th key={line.series} scope="col" className="py-1 pr-3 text-right font-medium">
              {columnName(chart, line)}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {chart.recording.rows.toReversed().map((row) => (
          <tr key={row.t} className="border-t border-line">
            <th scope="row" className="py-1 pr-3 font-mono text-xs font-normal whitespace-nowrap">
              {formatDay(row.t)} {formatClock(row.t)}
            </th>
            {chart.lines.map((line) => (
              <td key={line.series} className="py-1 pr-3 text-right">
                {figureOf(line, row, chart.format)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
