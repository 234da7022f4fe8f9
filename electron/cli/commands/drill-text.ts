/** Previews, predictions and reports of drills, as text and in the files that options name. */
import { mkdirSync, readFileSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import {
  type RenderedDrillReport,
  type DrillPreview,
  type DrillReport,
  type DrillRun,
  LATE_WRITES_EXPLANATION,
  type DrillPrediction,
} from '../../contract/drills/drills.ts';
import type { TableColumns } from '../../contract/basics/table-columns.ts';
import { drillSeriesPage } from '../../engine/drills/report/series-page.ts';
import { expectationColumns, formatInSeconds, drillStepColumns } from '../../shared/tables.ts';
import { JUNIT_HEAD, toJunitXml, type SkippedDrill } from '../../engine/drills/report/junit.ts';
import { errorReason } from '../../engine/state/computer/error-text.ts';
import { writeWholeFileSync } from '../../engine/state/computer/whole-file.ts';
import { withActualCommandName } from '../printing/rerun-command.ts';
import { CommandFailure } from '../printing/errors.ts';
import { printNote } from '../printing/result.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { indented, type OutputLines, labelledLines, joinParagraphs } from '../printing/lines.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import { formatGrid, formatTable } from '../printing/table.ts';
import { formatInstant } from '../printing/times.ts';

export function describeDrillPreview(preview: DrillPreview): OutputLines {
  const effectsOf = (name: string) => (preview.effects ?? []).flatMap(({ step, text }) => (step === name ? text : []));
  return [
    preview.about ? labelledLines(`${preview.name}: `, preview.about) : preview.name,
    ...indented(preview.steps.flatMap((name) => [name, ...indented(effectsOf(name))])),
    preview.layers ?? [],
    preview.load ? `Load: ${preview.load}` : [],
    preview.probes?.length ? ['Probes:', ...indented(preview.probes)] : [],
    // The consequences are listed with their steps.
    describeDrillExpectations({ ...preview, effects: [] }),
    'Aborted if:',
    ...indented(preview.aborts),
    describeDrillShellCommands(preview),
    ...preview.warnings.map((one) => `Note: ${one}`),
    ...[preview.stopsWrites, preview.deletesData].flatMap((one) => (one ? `The drill needs confirmation. ${one}` : [])),
    ...preview.refusals.map((one) => `The drill cannot run now. ${one}`),
    ...remedyHintsFor(preview),
  ];
}

/** What the faults will do, and the limits by which the run is judged. */
export function describeDrillExpectations({ effects = [], expects }: DrillPreview): string[] {
  const consequences = effects.map(({ step, text }) => `  ${step}: ${text}`);
  return [...(effects.length > 0 ? ['Consequences:'] : []), ...consequences, 'Expected:', ...indented(expects)];
}

export function describeDrillShellCommands({ name, commands = [], stepCommands = [] }: DrillPreview): string[] {
  return [
    ...(stepCommands.length > 0 ? [`The steps of ${name} run these commands. Synod cannot tell what they do:`] : []),
    ...stepCommands.flatMap(({ on, run, undo }) =>
      labelledLines(`  on ${on}: `, run).concat(labelledLines('    undo: ', undo)),
    ),
    ...(commands.length > 0 ? [`The probes of ${name} run these commands repeatedly:`] : []),
    ...commands.flatMap(({ host, command }) => labelledLines(`  on ${host ?? 'this computer'}: `, command)),
  ];
}

export function describeDrillPrediction(prediction: DrillPrediction, seed: number): OutputLines {
  const { lateWrites } = prediction.figures;
  return joinParagraphs([
    formatTable(prediction.steps, drillStepColumns) ?? [],
    formatTable(prediction.expectations, expectationColumns) ?? [],
    ...(lateWrites ? [`Late writes: ${lateWrites}. ${LATE_WRITES_EXPLANATION}`] : []),
    prediction.limits,
    `Simulated with seed ${seed}. ${prediction.summary}`,
  ]);
}

export function describeDrillReport(
  report: DrillReport,
  { comparison, outages, incidents, disks, again }: RenderedDrillReport,
): OutputLines {
  const requests = formatTable(report.figures.counterexample, {
    client: (one) => one.client,
    asked: (one) => formatInSeconds(one.calledAtMs),
    answered: (one) => formatInSeconds(one.returnedAtMs),
    request: (one) => one.text,
  });
  return joinParagraphs([
    formatTable(report.expectations, expectationColumns) ?? [],
    ...(incidents ? [formatGrid(incidents.head, incidents.rows)] : []),
    ...(disks ? [[formatGrid(disks.head, disks.rows), ...disks.notes]] : []),
    ...(outages ? [formatGrid(outages.head, outages.rows)] : []),
    ...(requests ? [['Counterexample:', requests]] : []),
    [formatGrid(comparison.head, comparison.rows), ...comparison.notes],
    report.healing.map(({ text }) => text),
    [report.summary, `To run it again: ${withActualCommandName(again)}`],
  ]);
}

export const drillRunColumns: TableColumns<DrillRun> = {
  run: (one) => one.operationId,
  when: (one) => formatInstant(one.startedAtUnixMs),
  drill: (one) => one.drill,
  cluster: (one) => one.cluster,
  'write downtime': (one) => (one.writeGapMs === undefined ? null : formatInSeconds(one.writeGapMs)),
  result: (one) => one.summary,
};

const isHtmlPath = (path: string) => /\.html?$/i.test(path);

/** Writes the runs so far. Any other file than a page can be written only once, at the end. */
export function writeInterimReportPage(given: string | undefined, runs: readonly (DrillReport | SkippedDrill)[]): void {
  if (given === undefined || !isHtmlPath(given)) return;
  const path = resolveLocalPath(given);
  try {
    writeWholeFileSync(path, drillSeriesPage(runs), 'overwrite');
  } catch (error) {
    throw cannotWrite(
      `Cannot write the report to ${path}: ${errorReason(error)}.`,
      'For --report, specify a writable file.',
    );
  }
}

export function writeDrillReportPage(
  given: string | undefined,
  { report, page }: { report: DrillReport; page: Pick<RenderedDrillReport, 'html'> },
): void {
  if (!given) return;
  const path = resolveLocalPath(given);
  try {
    // An earlier page is replaced; any other file is not.
    writeWholeFileSync(path, page.html, isHtmlPath(path) ? 'overwrite' : 'refuse');
  } catch (error) {
    throw cannotWrite(
      `${report.summary} Cannot write the report to ${path}: ${errorReason(error)}.`,
      `To write it elsewhere: synod drill report ${report.operationId} --html FILE`,
    );
  }
  printNote(`The report is in ${path}.`);
}

export function writeJunit(given: string | undefined, runs: readonly (DrillReport | SkippedDrill)[]): void {
  if (given === undefined) return;
  const path = resolveLocalPath(given);
  try {
    mkdirSync(dirname(path), { recursive: true });
    writeWholeFileSync(path, toJunitXml(runs), mayReplace(path) ? 'overwrite' : 'refuse');
  } catch (error) {
    throw cannotWrite(
      `Cannot write JUnit XML to ${path}: ${errorReason(error)}.`,
      'For --junit, specify a writable file whose name ends with .xml.',
    );
  }
}

const MAX_JUNIT_BYTES = 32 * 2 ** 20;

/** `--junit drills/*.yaml` must not overwrite the first drill. */
function mayReplace(path: string): boolean {
  if (/\.xml$/i.test(path)) return true;
  const found = statSync(path, { throwIfNoEntry: false });
  if (!found?.isFile() || found.size > MAX_JUNIT_BYTES) return false;
  return found.size === 0 || readFileSync(path, 'utf8').startsWith(JUNIT_HEAD);
}

function cannotWrite(message: string, nextStep: string): CommandFailure {
  return new CommandFailure({ kind: 'cannotWrite', message, nextStep });
}
