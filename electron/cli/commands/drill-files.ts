/** Writes reports of drills to the files that options name, if they name one. Both functions throw CommandFailure. */
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { DrillPage, DrillReport } from '../../contract/drills.ts';
import { JUNIT_HEAD, junitOf, type NotRun } from '../../engine/drills/report/junit.ts';
import { CommandFailure, note } from '../context.ts';
import { localPath } from '../local-path.ts';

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
      'Give --junit a file that you can write, and whose name ends with .xml.',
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
  const nowhere = { host: null, step: null, command: null, exitCode: null, stderr: null };
  return new CommandFailure({ kind: 'cannotWrite', message, ...nowhere, nextStep });
}
