/** The drills of a cluster: the one that runs, or the library with the editor; and the reports of earlier runs. */
import { useQuery } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import type { DrillReport } from '../../../../electron/contract/drills.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { isRunning, useOperations } from '../../../live/operations.ts';
import { calls } from '../../../state/calls.ts';
import { useStore } from '../../../state/store.ts';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { changeDrafts, drafts, openNewDraft } from '../../../actions/drills/drafts.ts';
import { DrillDesk } from './drill-desk.tsx';
import type { Seeds } from './drill-form.tsx';
import { DrillLibrary } from './drill-library.tsx';
import { DrillReports } from './drill-reports.tsx';
import { DrillRunView } from './drill-run-view.tsx';
import { ReportDialog } from './report-dialog.tsx';
import { SeriesLine } from './series-line.tsx';
import { allSeries, dismissEndedSeries } from '../../../actions/drills/series.ts';

export function DrillsTab({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  const { data: library, error, refetch } = useQuery(calls.drills.list.queryOptions());
  // Meanwhile, another window or the command line may have saved or deleted a drill.
  useEffect(() => {
    const relist = () => void refetch();
    window.addEventListener('focus', relist);
    return () => window.removeEventListener('focus', relist);
  }, [refetch]);
  const { opened: wanted, texts } = useStore(drafts);
  const series = useStore(allSeries, (all) => all[clusterId]);
  const [seeds, setSeeds] = useState<Seeds>({ seed: '', runs: '' });
  const [seenId, setSeenId] = useState<string | null>(null);
  const [reportId, setReportId] = useState<string | null>(null);
  const runs = useOperations().filter((one) => one.kind === 'drillRun' && one.clusterId === clusterId);
  // The command line or another window may have started it.
  const runningId = runs.find(isRunning)?.operationId ?? null;
  if (runningId !== null && runningId !== seenId) setSeenId(runningId);
  const followedId = series && series.state !== 'ended' ? series.operationId : (seenId ?? series?.operationId ?? null);
  const leaveRun = () => {
    setSeenId(null);
    dismissEndedSeries(clusterId);
  };
  const changed = new Map(texts.map(([name, { text }]) => [name, text]));
  const key =
    [wanted, library?.[0]?.name].find(
      (one) => one && (changed.has(one) || library?.some(({ name }) => name === one)),
    ) ?? undefined;
  const original = library?.find(({ name }) => name === key);
  const repeat = ({ text, seed }: DrillReport) => {
    const same = library?.find((drill) => (changed.get(drill.name) ?? drill.text) === text);
    if (same) changeDrafts({ opened: same.name });
    else openNewDraft(text);
    setSeeds({ seed: String(seed), runs: '' });
    setReportId(null);
    leaveRun();
  };
  return (
    <div className="grid gap-3.5" data-testid="drills">
      <FailureNote failure={error} />
      {followedId !== null && (
        <Card title="Drill" aside="faults while test clients work">
          {series && <SeriesLine clusterId={clusterId} series={series} />}
          <DrillRunView key={followedId} operationId={followedId} onReport={setReportId} onClose={leaveRun} />
        </Card>
      )}
      {followedId === null && library && (
        <div className="grid grid-cols-[10.5rem_minmax(0,1fr)] items-start gap-3.5">
          <DrillLibrary drills={library} changed={[...changed.keys()]} opened={key} />
          <div className="grid items-start gap-3.5 min-[1200px]:grid-cols-2">
            {key !== undefined && (
              <DrillDesk
                key={key}
                cluster={cluster}
                opened={{ key, original, text: changed.get(key) ?? original?.text ?? '' }}
                seeds={seeds}
                onSeeds={setSeeds}
              />
            )}
          </div>
        </div>
      )}
      <DrillReports
        clusterId={clusterId}
        occasion={runs.find((run) => !isRunning(run))?.operationId ?? ''}
        onOpen={setReportId}
      />
      {reportId !== null && <ReportDialog operationId={reportId} onClose={() => setReportId(null)} onRepeat={repeat} />}
    </div>
  );
}
