/** The report of one run. It can be saved as a page or as JSON. */
import { useQuery } from '@tanstack/react-query';
import type { RenderedDrillReport, DrillReport } from '../../../../electron/contract/drills/drills.ts';
import { DrillChart } from '../../../charts/drill-picture.tsx';
import { engineCalls } from '../../../state/calls.ts';
import { isAllowed } from '../../../state/person.ts';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { Paragraphs } from '../../../ui/prose.tsx';
import { saveFile } from '../../../ui/save-file.ts';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { formatDateTime } from '../../../words/format.ts';
import { ExpectationsTable, DrillStepsTable, DrillThroughputChart, TextTable, DrillVerdictBadge } from './parts.tsx';

export function DrillReportDialog(props: {
  operationId: string;
  onClose: () => void;
  onRepeat: (report: DrillReport) => void;
}) {
  const input = { operationId: props.operationId };
  const { data: report, error } = useQuery(engineCalls.drills.report.queryOptions({ input }));
  const page = useQuery(engineCalls.drills.page.queryOptions({ input }));
  const value = report && page.data && { report, page: page.data };
  const junit = page.data?.junit;
  const file = `drill-${report?.drill}-${props.operationId}`;
  return (
    <Dialog
      open
      size="xl"
      onClose={props.onClose}
      title={report ? `${report.drill} on ${report.cluster}` : 'Report'}
      description={
        report &&
        [formatDateTime(report.startedAtUnixMs), report.who, `seed ${report.seed}`, report.why]
          .filter(Boolean)
          .join(' · ')
      }
      buttons={
        value && [
          isAllowed('drills.run') && {
            label: 'Repeat with this seed…',
            isAside: true,
            onClick: () => props.onRepeat(value.report),
          },
          {
            label: 'Save as JSON',
            onClick: () => saveFile(`${file}.json`, JSON.stringify(report, null, 2), 'application/json'),
          },
          junit !== undefined && {
            label: 'Save as JUnit',
            onClick: () => saveFile(`${file}.xml`, junit, 'application/xml'),
          },
          {
            label: 'Save as HTML',
            variant: 'primary',
            onClick: () => saveFile(`${file}.html`, value.page.html, 'text/html'),
          },
        ]
      }
    >
      <FailureNote failure={error ?? page.error} />
      {value && <Report {...value} />}
    </Dialog>
  );
}

function Report({ report, page }: { report: DrillReport; page: RenderedDrillReport }) {
  return (
    <ScrollRegion label="Report" className="grid gap-4">
      <DrillVerdictBadge {...report} className="text-lg" />
      {page.incidents && <TextTable {...page.incidents} />}
      <DrillThroughputChart {...report} {...report.figures} />
      <div className="grid grid-cols-2 items-start gap-6">
        <ExpectationsTable {...report} />
        <TextTable {...page.comparison} />
      </div>
      {page.disks && <TextTable {...page.disks} />}
      <Paragraphs texts={page.disks?.notes} />
      {page.outages && <TextTable {...page.outages} />}
      {page.pictures
        .filter(({ isOfThroughput }) => !isOfThroughput)
        .map((picture) => (
          <DrillChart key={picture.title} {...picture} />
        ))}
      <p className="text-xs text-faint">{page.comparison.notes.join(' ')}</p>
      <DrillStepsTable {...report} />
      <p>
        <b className="font-semibold">Healing.</b> {report.healing.map(({ text }) => text).join(' ')}
      </p>
    </ScrollRegion>
  );
}
