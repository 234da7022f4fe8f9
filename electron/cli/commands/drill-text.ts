/** Previews, predictions and reports of drills, as text and in the files that options name. */
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import {
  type DrillPage,
  type DrillPreview,
  type DrillReport,
  type DrillRun,
  LATE_WRITES,
  type Prediction,
} from '../../contract/drills.ts';
import { type Columns, expectationColumns, inSeconds, stepColumns } from '../../contract/tables.ts';
import { JUNIT_HEAD, junitOf, type NotRun } from '../../engine/drills/report/junit.ts';
import { asCalled } from '../again.ts';
import { CommandFailure, note } from '../context.ts';
import { hintsFor } from '../hints.ts';
import { indented, type Lines, labelled, paragraphs } from '../lines.ts';
import { localPath } from '../local-path.ts';
import { grid, table } from '../table.ts';

export function describePreview(preview: DrillPreview): Lines {
  const effectsOf = (name: string) => (preview.effects ?? []).flatMap(({ step, text }) => (step === name ? text : []));
  return [
    preview.about ? labelled(`${preview.name}: `, preview.about) : preview.name,
    ...indented(preview.steps.flatMap((name) => [name, ...indented(effectsOf(name))])),
    preview.layers ?? [],
    preview.load ? `Load: ${preview.load}` : [],
    preview.probes?.length ? ['Probes:', ...indented(preview.probes)] : [],
    describeOutlook(preview),
    'Aborted if:',
    ...indented(preview.aborts),
    describeCommands(preview),
    ...preview.warnings.map((one) => `Note: ${one}`),
    ...[preview.stopsWrites, preview.deletesData].flatMap((one) => (one ? `The drill needs confirmation. ${one}` : [])),
    ...preview.refusals.map((one) => `The drill cannot run now. ${one}`),
    ...hintsFor(preview),
  ];
}

/** What the faults will do, and the limits by which the run is judged. */
export function describeOutlook({ effects = [], expects }: DrillPreview): string[] {
  const consequences = effects.map(({ step, text }) => `  ${step}: ${text}`);
  return [...(effects.length > 0 ? ['Consequences:'] : []), ...consequences, 'Expected:', ...indented(expects)];
}

export function describeCommands({ name, commands = [], stepCommands = [] }: DrillPreview): string[] {
  return [
    ...(stepCommands.length > 0 ? [`The steps of ${name} run these commands. Synod cannot tell what they do:`] : []),
    ...stepCommands.flatMap(({ on, run, undo }) => labelled(`  on ${on}: `, run).concat(labelled('    undo: ', undo))),
    ...(commands.length > 0 ? [`The probes of ${name} run these commands repeatedly:`] : []),
    ...commands.flatMap(({ host, command }) => labelled(`  on ${host ?? 'this computer'}: `, command)),
  ];
}

export function describePrediction(prediction: Prediction, seed: number): Lines {
  const { lateWrites } = prediction.figures;
  return paragraphs([
    table(prediction.steps, stepColumns) ?? [],
    table(prediction.expectations, expectationColumns) ?? [],
    ...(lateWrites ? [`Late writes: ${lateWrites}. ${LATE_WRITES}`] : []),
    prediction.limits,
    `Simulated with seed ${seed}. ${prediction.summary}`,
  ]);
}

export function describeReport(report: DrillReport, { comparison, outages, disks, again }: DrillPage): Lines {
  const requests = table(report.figures.counterexample, {
    client: (one) => one.client,
    asked: (one) => inSeconds(one.calledAtMs),
    answered: (one) => inSeconds(one.returnedAtMs),
    request: (one) => one.text,
  });
  return paragraphs([
    table(report.expectations, expectationColumns) ?? [],
    ...(disks ? [[grid(disks.head, disks.rows), ...disks.notes]] : []),
    ...(outages ? [grid(outages.head, outages.rows)] : []),
    ...(requests ? [['Counterexample:', requests]] : []),
    [grid(comparison.head, comparison.rows), ...comparison.notes],
    report.healing.map(({ text }) => text),
    [report.summary, `To run it again: ${asCalled(again)}`],
  ]);
}

export const runColumns: Columns<DrillRun> = {
  run: (one) => one.operationId,
  when: (one) => new Date(one.startedAtUnixMs).toISOString(),
  drill: (one) => one.drill,
  cluster: (one) => one.cluster,
  'write downtime': (one) => (one.writeGapMs === undefined ? null : inSeconds(one.writeGapMs)),
  result: (one) => one.summary,
};

export function writePage(given: string | undefined, { report, page }: { report: DrillReport; page: DrillPage }): void {
  if (!given) return;
  const path = localPath(given);
  try {
    // An earlier page is replaced; any other file is not.
    writeFileSync(path, page.html, { flag: /\.html?$/i.test(path) ? 'w' : 'wx' });
  } catch (error) {
    throw cannotWrite(
      `${report.summary} Cannot write the report to ${path}: ${(error as Error).message}`,
      `To write it elsewhere: synod drill report ${report.operationId} --html FILE`,
    );
  }
  note(`The report is in ${path}.`);
}

export function writeJunit(given: string | undefined, runs: readonly (DrillReport | NotRun)[]): void {
  if (given === undefined) return;
  const path = localPath(given);
  try {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, junitOf(runs), { flag: mayReplace(path) ? 'w' : 'wx' });
  } catch (error) {
    throw cannotWrite(
      `Cannot write JUnit XML to ${path}: ${(error as Error).message}`,
      'For --junit, specify a writable file whose name ends with .xml.',
    );
  }
}

const LARGEST_JUNIT_BYTES = 32 * 2 ** 20;

/** `--junit drills/*.yaml` must not overwrite the first drill. */
function mayReplace(path: string): boolean {
  if (/\.xml$/i.test(path)) return true;
  const found = statSync(path, { throwIfNoEntry: false });
  if (!found?.isFile() || found.size > LARGEST_JUNIT_BYTES) return false;
  return found.size === 0 || readFileSync(path, 'utf8').startsWith(JUNIT_HEAD);
}

function cannotWrite(message: string, nextStep: string): CommandFailure {
  return new CommandFailure({ kind: 'cannotWrite', message, nextStep });
}
