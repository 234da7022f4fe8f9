/** Lists the drills that ran on this cluster. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type DrillRun, drillVerdictLabels } from '../../../../electron/contract/drills/drills.ts';
import type { TableColumns } from '../../../../electron/contract/basics/table-columns.ts';
import { engineCalls, refetchOnChange } from '../../../state/calls.ts';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { Table } from '../../../ui/table.tsx';
import { formatDateTime } from '../../../words/format.ts';
import { drillVerdictTones } from './parts.tsx';

const MAX_RUNS = 20;

/** The reports are fetched again whenever `occasion` changes. */
export function DrillReports({
  clusterId,
  occasion,
  onOpen,
}: {
  clusterId: string;
  occasion: string;
  onOpen: (operationId: string) => void;
}) {
  const { data: value, error } = useQuery(
    refetchOnChange(
      occasion,
      engineCalls.drills.reports.queryOptions({ input: { clusterId }, placeholderData: keepPreviousData }),
    ),
  );
  if (value?.length === 0) return null;
  return (
    <>
      <DrillTrends runs={value ?? []} onOpen={onOpen} />
      <Card title="Reports">
        <FailureNote failure={error} />
        <ScrollRegion label="Drill reports" className="max-h-96 overflow-y-auto">
          <ul className="grid grid-cols-[repeat(auto-fill,minmax(24rem,1fr))] gap-1.5" data-testid="drill-reports">
            {value?.map(({ operationId, drill, seed, verdict, summary, startedAtUnixMs }) => (
              <li key={operationId}>
                <button
                  type="button"
                  className="flex size-full flex-wrap content-start items-baseline gap-x-3 rounded-lg border border-line px-3 py-2 text-left hover:bg-raise"
                  title={`${summary} Seed ${seed}.`}
                  onClick={() => onOpen(operationId)}
                >
                  <b className="font-medium">{drill}</b>
                  <span className={cn('mr-auto', drillVerdictTones[verdict])}>{drillVerdictLabels[verdict]}</span>
                  <span className="text-faint">{formatDateTime(startedAtUnixMs)}</span>
                </button>
              </li>
            ))}
          </ul>
        </ScrollRegion>
      </Card>
    </>
  );
}

const MARKS = { pass: '✓', fail: '✕', aborted: '!', notInjected: '!', unknown: '?' };

/** Each drill's results over time: a bar for each run, as high as its figure and coloured by its verdict. */
function DrillTrends({ runs, onOpen }: { runs: readonly DrillRun[]; onOpen: (operationId: string) => void }) {
  const trends = drillTrendsOf(runs);
  if (trends.length === 0) return null;
  const isFirst = (one: DrillTrend) => trends.find(({ drill }) => drill === one.drill) === one;
  const columns = trendColumns(isFirst, onOpen);
  return (
    <Card title="Results over time" testId="drill-trends">
      <Table
        className="text-xs"
        rows={trends}
        columns={columns}
        classes={{ drill: 'font-semibold', metric: 'text-dim', 'runs, oldest first': 'w-1/2' }}
        keyOf={(one) => `${one.drill} ${one.figure}`}
        rowClass={(one) => !isFirst(one) && 'border-t-0'}
      />
    </Card>
  );
}

function trendColumns(
  isFirst: (one: DrillTrend) => boolean,
  onOpen: (id: string) => void,
): TableColumns<DrillTrend, ReactNode> {
  return {
    drill: (one) => <span className={isFirst(one) ? '' : 'sr-only'}>{one.drill}</span>,
    passed: (one) =>
      isFirst(one) && `${one.points.filter(({ run }) => run.verdict === 'pass').length} of ${one.points.length}`,
    metric: (one) => one.figure,
    latest: (one) => time(one.latestMs),
    median: (one) => time(one.medianMs),
    worst: (one) => time(one.worstMs),
    'runs, oldest first': (one) => <Bars trend={one} onOpen={onOpen} />,
  };
}

const time = (ms: number | null) => (ms === null ? 'unknown' : formatDuration(ms));

function Bars({
  trend: { points, figure, worstMs },
  onOpen,
}: {
  trend: DrillTrend;
  onOpen: (operationId: string) => void;
}) {
  return (
    <div className="flex flex-wrap">
      {points.map(({ run, ms }) => {
        const label = `${formatDateTime(run.startedAtUnixMs)}: ${drillVerdictLabels[run.verdict]}, ${figure} ${time(ms)}`;
        return (
          <button
            key={run.operationId}
            type="button"
            title={label}
            aria-label={label}
            className={cn(
              'flex h-12 w-6 flex-col justify-end rounded-sm px-1 hover:bg-raise',
              drillVerdictTones[run.verdict],
            )}
            onClick={() => onOpen(run.operationId)}
          >
            {ms !== null && (
              <span
                className="min-h-px w-full rounded-t-sm bg-current"
                style={{ height: `${(2 * ms) / (worstMs || 1)}rem` }}
              />
            )}
            <span aria-hidden className="leading-4">
              {MARKS[run.verdict]}
            </span>
          </button>
        );
      })}
    </div>
  );
}

/** null: it was not measured. */
interface DrillTrend {
  readonly drill: string;
  readonly figure: string;
  /** Oldest first. */
  readonly points: readonly { readonly run: DrillRun; readonly ms: number | null }[];
  readonly latestMs: number | null;
  readonly medianMs: number | null;
  readonly worstMs: number | null;
}

/**
 * The figures of drills over their last runs.
 * `all`: newest first. Drills that ran only once are left out.
 */
export function drillTrendsOf(all: readonly DrillRun[]): DrillTrend[] {
  return [...new Set(all.map(({ drill }) => drill))].flatMap((drill) => {
    const runs = all
      .filter((run) => run.drill === drill)
      .slice(0, MAX_RUNS)
      .reverse();
    const trend = (figure: string, msOf: (run: DrillRun) => number | null | undefined): DrillTrend => {
      const points = runs.map((run) => ({ run, ms: msOf(run) ?? null }));
      const sorted = points.flatMap(({ ms }) => ms ?? []).sort((a, b) => a - b);
      const [low, high] = [Math.floor, Math.ceil].map((round) => sorted[round((sorted.length - 1) / 2)]);
      const medianMs = low === undefined || high === undefined ? null : (low + high) / 2;
      return { drill, figure, points, latestMs: points.at(-1)?.ms ?? null, medianMs, worstMs: sorted.at(-1) ?? null };
    };
    if (runs.length < 2) return [];
    const probes = (runs.at(-1)?.probes ?? []).map(({ name }) =>
      trend(`probe ${name}, bad for`, (run) => run.probes?.find((one) => one.name === name)?.longestBadMs),
    );
    return [trend('write downtime', (run) => run.writeGapMs)].concat(probes);
  });
}
