/** Components shared by the views of running, finished and simulated drills. */
import { type ComponentProps, lazy, Suspense } from 'react';
import {
  type DrillOutcome,
  type DrillVerdict,
  type DrillExpectation,
} from '../../../../electron/contract/drills/drills.ts';
import { expectationColumns, drillStepColumns } from '../../../../electron/shared/tables.ts';
import { cn } from '../../../ui/class-names.ts';
import { Table } from '../../../ui/table.tsx';

const Throughput = lazy(() => import('../../../charts/drill-throughput.tsx'));

export function DrillThroughputChart(props: ComponentProps<typeof Throughput>) {
  return (
    <Suspense fallback={<div className="h-64" />}>
      <Throughput {...props} />
    </Suspense>
  );
}

export const drillVerdictTones: Record<DrillVerdict, string> = {
  pass: 'text-ok',
  fail: 'text-bad',
  aborted: 'text-warn',
  notInjected: 'text-warn',
  unknown: 'text-unknown',
};

export function DrillVerdictBadge({
  verdict,
  summary,
  testId = 'drill-verdict',
  className,
}: Pick<DrillOutcome, 'verdict' | 'summary'> & { testId?: string; className?: string }) {
  return (
    <p className={cn('font-semibold text-balance', drillVerdictTones[verdict], className)} data-testid={testId}>
      {summary}
    </p>
  );
}

export function TextTable({ head, rows }: { head: readonly string[]; rows: readonly string[][] }) {
  const columns = Object.fromEntries(head.map((title, at) => [title, (row: string[]) => row[at] ?? '']));
  return <Table className="text-xs text-balance" rows={rows} columns={columns} />;
}

export function ExpectationsTable({ expectations }: { expectations: readonly DrillExpectation[] }) {
  const toneOf = ({ holds }: DrillExpectation) => holds === false && 'text-bad';
  return <Table className="text-xs text-balance" rows={expectations} columns={expectationColumns} rowClass={toneOf} />;
}

export function DrillStepsTable({ steps }: Pick<DrillOutcome, 'steps'>) {
  return (
    <Table
      className="text-xs text-balance"
      rows={steps}
      columns={drillStepColumns}
      classes={{ at: 'whitespace-nowrap' }}
    />
  );
}
