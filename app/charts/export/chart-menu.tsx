import { EllipsisVertical } from 'lucide-react';
import { memo, type RefObject, useContext, useState } from 'react';
import { Button } from '../../ui/button.tsx';
import { Menu, MenuItem } from '../../ui/menu.tsx';
import { saveFile } from '../../ui/save-file.ts';
import { AboutContext } from '../chart-context.ts';
import { type ChartData, fileName } from './chart-data.ts';
import { ChartTable } from './chart-table.tsx';
import { csvOf } from './csv.ts';
import { pictureOf } from './picture.tsx';

interface ChartMenuProps {
  title: string;
  /** The chart's latest data. A ref, so that new data does not render the menu again. */
  latest: RefObject<ChartData>;
}

/** Exports a chart as a picture, as CSV, or shows it as a table. */
export const ChartMenu = memo(function ChartMenu({ title, latest }: ChartMenuProps) {
  const { subject, faults } = useContext(AboutContext);
  /** The data at the time the table was opened. A table that keeps changing is hard to read. */
  const [tabled, setTabled] = useState<ChartData | null>(null);
  const savePicture = async () => {
    const chart = latest.current;
    saveFile(fileName(subject, chart, 'png'), await pictureOf({ subject, chart, faults }), 'image/png');
  };
  const saveFigures = () => {
    const chart = latest.current;
    saveFile(fileName(subject, chart, 'csv'), csvOf(chart), 'text/csv');
  };
  return (
    <>
      <Menu
        trigger={
          <Button
            look="ghost"
            size="icon"
            className="relative z-10 -my-1 ml-auto size-6 text-faint"
            aria-label={`Export ${title}`}
          >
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
