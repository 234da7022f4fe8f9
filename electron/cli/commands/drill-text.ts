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
import { type Lines, labelled, paragraphs } from '../lines.ts';
import { table } from '../table.ts';

const indented = (lines: readonly string[]) => lines.map((line) => `  ${line}`);
const seconds = (ms: number) => `${(ms / 1000).toFixed(3)} s`;

export function describePreview(preview: DrillPreview): Lines {
  return [
    preview.about ? labelled(`${preview.name}: `, preview.about) : preview.name,
    ...indented(preview.steps),
    preview.layers ?? [],
    preview.load ? `Load: ${preview.load}` : [],
    preview.probes?.length ? ['Probes:', ...indented(preview.probes)] : [],
    'Expected:',
    ...indented(preview.expects),
    'Aborted if:',
    ...indented(preview.aborts),
    describeCommands(preview),
    ...preview.warnings.map((one) => `Note: ${one}`),
    ...[preview.stopsWrites, preview.deletesData].flatMap((one) => (one ? `It needs confirmation. ${one}` : [])),
    ...preview.refusals.map((one) => `It cannot run now. ${one}`),
    ...hintsFor(preview),
  ];
}

export function describeCommands({ name, commands = [], stepCommands = [] }: DrillPreview): string[] {
  return [
    ...(stepCommands.length > 0 ? [`The steps of ${name} run these commands. Synod cannot tell what they do:`] : []),
    ...stepCommands.flatMap(({ on, run, undo }) => labelled(`  on ${on}: `, run).concat(labelled('    undo: ', undo))),
    ...(commands.length > 0 ? [`The probes of ${name} run these commands again and again:`] : []),
    ...commands.flatMap(({ host, command }) => labelled(`  on ${host ?? 'this computer'}: `, command)),
  ];
}

export function describePrediction(prediction: Prediction, seed: number): Lines {
  const steps = prediction.steps.map(({ startedAtMs, step, outcome }) => [seconds(startedAtMs), step, outcome]);
  return paragraphs([
    table(['at', 'step', 'outcome'], steps),
    expectationsOf(prediction),
    prediction.limits,
    `Simulated with seed ${seed}. ${prediction.summary}`,
  ]);
}

export function describeReport(report: DrillReport, { comparison, outages, disks, again }: DrillPage): Lines {
  const calls = report.figures.counterexample.map((call) => [
    call.client,
    seconds(call.calledAtMs),
    seconds(call.returnedAtMs),
    call.text,
  ]);
  return paragraphs([
    expectationsOf(report),
    ...(disks ? [[table(disks.head, disks.rows), ...disks.notes]] : []),
    ...(outages ? [table(outages.head, outages.rows)] : []),
    ...(calls.length > 0 ? [['Counterexample:', table(['client', 'asked', 'answered', 'call'], calls)]] : []),
    [table(comparison.head, comparison.rows), ...comparison.notes],
    report.healing.map(({ text }) => text),
    [report.summary, `To run it again: ${asCalled(again)}`],
  ]);
}

export function describeRuns(runs: readonly DrillRun[], drill?: string): Lines {
  if (runs.length === 0) return drill === undefined ? 'No drill has run.' : `There is no report of ${drill}.`;
  const rows = runs.map((run) => [
    run.operationId,
    new Date(run.startedAtUnixMs).toISOString(),
    run.drill,
    run.cluster,
    run.writeGapMs === undefined ? 'unknown' : seconds(run.writeGapMs),
    run.summary,
  ]);
  return table(['run', 'when', 'drill', 'cluster', 'write gap', 'result'], rows);
}

function expectationsOf({ expectations }: DrillOutcome): Lines {
  const rows = expectations.map(({ name, wanted, seen, holds }) => [name, wanted, seen, holdsWord(holds)]);
  return table(['expectation', 'wanted', 'seen', 'holds'], rows);
}
