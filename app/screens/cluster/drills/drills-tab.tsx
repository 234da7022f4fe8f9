/** The drills of a cluster: the one that runs, or the library with the editor; and the reports of earlier runs. */
import { useQuery } from '@tanstack/react-query';
import { Plus } from 'lucide-react';
import { useEffect, useState } from 'react';
import { type DrillReport, type LibraryDrill, seedOfRepetition } from '../../../../electron/contract/drills/drills.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { updateDrillDrafts, drillDrafts, openNewDrillDraft } from '../../../dialogs/drills/drafts.ts';
import {
  drillSeriesByCluster,
  updateDrillSeries,
  dismissEndedDrillSeries,
  type DrillSeries,
} from '../../../dialogs/drills/series.ts';
import { isOperationRunning, useOperations } from '../../../live/operations.ts';
import { engineCalls } from '../../../state/calls.ts';
import { isAllowed } from '../../../state/person.ts';
import { useStore } from '../../../state/store.ts';
import { Button } from '../../../ui/button.tsx';
import { cn } from '../../../ui/class-names.ts';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { RoleNote } from '../../../ui/role-note.tsx';
import { useForm } from '../../../ui/use-form.ts';
import { DrillWorkspace } from './drill-workspace.tsx';
import type { DrillSeedFields } from './drill-form.tsx';
import { DrillReports } from './drill-reports.tsx';
import { DrillRunView } from './drill-run-view.tsx';
import { DrillReportDialog } from './report-dialog.tsx';

export function DrillsTab({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  const {
    data: library,
    error,
    refetch,
  } = useQuery(engineCalls.drills.list.queryOptions({ enabled: isAllowed('drills.list') }));
  // Meanwhile, another window or the command line may have saved or deleted a drill.
  useEffect(() => {
    if (!isAllowed('drills.list')) return;
    const relist = () => void refetch();
    window.addEventListener('focus', relist);
    return () => window.removeEventListener('focus', relist);
  }, [refetch]);
  const { opened: wanted, texts } = useStore(drillDrafts);
  const series = useStore(drillSeriesByCluster, (all) => all[clusterId]);
  const seeds = useForm<DrillSeedFields>({ seed: '', runs: '' });
  const [seenId, setSeenId] = useState<string | null>(null);
  const [reportId, setReportId] = useState<string | null>(null);
  const runs = useOperations().filter((one) => one.kind === 'drillRun' && one.clusterId === clusterId);
  // The command line or another window may have started the drill.
  const runningId = runs.find(isOperationRunning)?.operationId ?? null;
  if (runningId !== null && runningId !== seenId) setSeenId(runningId);
  const followedId = series && series.state !== 'ended' ? series.operationId : (seenId ?? series?.operationId ?? null);
  const leaveRun = () => {
    setSeenId(null);
    dismissEndedDrillSeries(clusterId);
  };
  const changed = new Map(texts.map(([name, { text }]) => [name, text]));
  const key =
    [wanted, library?.[0]?.name].find(
      (one) => one && (changed.has(one) || library?.some(({ name }) => name === one)),
    ) ?? undefined;
  const original = library?.find(({ name }) => name === key);
  const repeat = ({ text, seed }: DrillReport) => {
    const same = library?.find((drill) => (changed.get(drill.name) ?? drill.text) === text);
    if (same) updateDrillDrafts({ opened: same.name });
    else openNewDrillDraft(text);
    seeds.set({ seed: String(seed), runs: '' });
    setReportId(null);
    leaveRun();
  };
  return (
    <div className="grid gap-3.5" data-testid="drills">
      <FailureNote failure={error} />
      {followedId !== null && (
        <DrillRunView key={followedId} operationId={followedId} onReport={setReportId} onClose={leaveRun}>
          {series && <SeriesLine clusterId={clusterId} series={series} />}
        </DrillRunView>
      )}
      {followedId === null && <RoleNote what="Running a drill" needs="drills.run" />}
      {followedId === null && library && (
        <div className="grid grid-cols-[19rem_minmax(0,1fr)] items-start gap-3.5">
          <DrillLibrary drills={library} changed={[...changed.keys()]} opened={key} />
          <div className="grid items-start gap-3.5 min-[1700px]:grid-cols-2">
            {key !== undefined && (
              <DrillWorkspace
                key={key}
                cluster={cluster}
                opened={{ key, original, text: changed.get(key) ?? original?.text ?? '' }}
                seeds={seeds}
              />
            )}
          </div>
        </div>
      )}
      {followedId === null && (
        <DrillReports
          clusterId={clusterId}
          occasion={runs.find((run) => !isOperationRunning(run))?.operationId ?? ''}
          onOpen={setReportId}
        />
      )}
      {reportId !== null && (
        <DrillReportDialog operationId={reportId} onClose={() => setReportId(null)} onRepeat={repeat} />
      )}
    </div>
  );
}

/** The drills to choose from: the operator's own first, then those that come with Synod. */
function DrillLibrary(props: {
  drills: readonly LibraryDrill[];
  changed: readonly string[];
  opened: string | undefined;
}) {
  const { drills, changed, opened } = props;
  const onlyDrafts = changed
    .filter((key) => !drills.some(({ name }) => name === key))
    .map((name) => ({ name, about: 'Not saved' }));
  const groups: Record<string, Omit<LibraryDrill, 'text'>[]> = {
    Yours: [...drills.filter(({ isSaved }) => isSaved), ...onlyDrafts],
    'Built in': drills.filter(({ isSaved }) => !isSaved),
  };
  return (
    <nav aria-label="Library of drills" className="grid content-start gap-3">
      <Button data-testid="drill-new" onClick={() => openNewDrillDraft()}>
        <Plus aria-hidden className="size-4" /> New drill
      </Button>
      {Object.entries(groups)
        .filter(([, some]) => some.length > 0)
        .map(([title, some], _, shown) => (
          <div key={title} className="min-w-0">
            {shown.length > 1 && <h2 className="eyebrow mb-1 px-2">{title}</h2>}
            <ul className="grid grid-cols-[minmax(0,1fr)] gap-px">
              {some.map(({ name, about, question }) => (
                <li key={name}>
                  <button
                    type="button"
                    title={about}
                    aria-pressed={name === opened}
                    className={cn(
                      'flex w-full items-center gap-2 rounded-md px-2 py-1 text-left hover:bg-raise',
                      name === opened && 'bg-accentwash font-medium',
                    )}
                    onClick={() => updateDrillDrafts({ opened: name })}
                  >
                    <span className="min-w-0 flex-1 [overflow-wrap:anywhere]">{question ?? name}</span>
                    {changed.includes(name) && (
                      <span className="size-1.5 rounded-full bg-accent">
                        <span className="sr-only">not saved</span>
                      </span>
                    )}
                  </button>
                </li>
              ))}
            </ul>
          </div>
        ))}
    </nav>
  );
}

/** How far a repetition over seeds has come. */
function SeriesLine({ clusterId, series }: { clusterId: string; series: DrillSeries }) {
  const { firstSeed, runs, passed, state } = series;
  if (runs === 1) return null;
  return (
    <div className="grid gap-2 border-b border-line pb-3" data-testid="drill-series">
      <div className="flex min-h-7 items-center gap-3">
        <output className="font-semibold">
          {passed} of {runs} runs passed
        </output>
        <p className="mr-auto text-dim">
          {state === 'ended'
            ? `The first run used random seed ${firstSeed}.`
            : `This run uses random seed ${seedOfRepetition(firstSeed, passed)}. ${state === 'last' ? 'No further runs will start.' : 'Keep this window open so that the remaining runs can start.'}`}
        </p>
        {state === 'running' && (
          <Button size="sm" onClick={() => updateDrillSeries(clusterId, { state: 'last' })}>
            Stop after this run
          </Button>
        )}
      </div>
      <FailureNote failure={series.refused} />
    </div>
  );
}
