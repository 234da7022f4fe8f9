/** Previews, predictions and reports of drills as text. */
import {
  type DrillOutcome,
  type DrillPage,
  type DrillPreview,
  type DrillReport,
  type DrillRun,
  holdsWord,
  type Prediction,
} from '../../contract/drills.ts';
import { asCalled } from '../again.ts';
import { hintsFor } from '../hints.ts';
import { table } from '../table.ts';

const indented = (lines: readonly string[]) => lines.map((line) => `  ${line}`);
const seconds = (ms: number) => `${(ms / 1000).toFixed(3)} s`;

export function describePreview(preview: DrillPreview): string {
  return [
    [preview.name, preview.about].filter(Boolean).join(': '),
    ...indented(preview.steps),
    'Expected:',
    ...indented(preview.expects),
    'Aborted if:',
    ...indented(preview.aborts),
    ...preview.warnings.map((one) => `Note: ${one}`),
    ...[preview.stopsWrites, preview.deletesData].flatMap((one) => (one ? `It needs confirmation. ${one}` : [])),
    ...preview.refusals.map((one) => `It cannot run now. ${one}`),
    ...hintsFor(preview),
  ].join('\n');
}

export function describePrediction(prediction: Prediction, seed: number): string {
  const steps = prediction.steps.map(({ startedAtMs, step, outcome }) => [seconds(startedAtMs), step, outcome]);
  return [
    table(['at', 'step', 'outcome'], steps),
    expectationsOf(prediction),
    prediction.limits.join('\n'),
    `Simulated with seed ${seed}. ${prediction.summary}`,
  ].join('\n\n');
}

export function describeReport(report: DrillReport, { comparison, again }: DrillPage): string {
  const calls = report.figures.counterexample.map((call) => [
    call.client,
    seconds(call.calledAtMs),
    seconds(call.returnedAtMs),
    call.text,
  ]);
  return [
    expectationsOf(report),
    ...(calls.length > 0 ? [`Counterexample:\n${table(['client', 'asked', 'answered', 'call'], calls)}`] : []),
    [table(comparison.head, comparison.rows), ...comparison.notes].join('\n'),
    report.healing.map(({ text }) => text).join('\n'),
    `${report.summary}\nTo run it again: ${asCalled(again)}`,
  ].join('\n\n');
}

export function describeRuns(runs: readonly DrillRun[]): string {
  if (runs.length === 0) return 'No drill has run.';
  const rows = runs.map((run) => [
    run.operationId,
    new Date(run.startedAtUnixMs).toISOString(),
    run.drill,
    run.cluster,
    run.summary,
  ]);
  return table(['run', 'when', 'drill', 'cluster', 'result'], rows);
}

function expectationsOf({ expectations }: DrillOutcome): string {
  const rows = expectations.map(({ name, wanted, seen, holds }) => [name, wanted, seen, holdsWord(holds)]);
  return table(['expectation', 'wanted', 'seen', 'holds'], rows);
}
