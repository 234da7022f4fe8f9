/** Results go to stdout, as JSON with `--json`. Everything else goes to stderr. */
import type { OutputLines } from './lines.ts';
import { printJson } from './output.ts';
import { printProse, printReport, type Report } from './report.ts';
import { withActualCommandName } from './rerun-command.ts';

/** A result is `ok` unless it says otherwise. Then the exit code is 1. */
export function printResult(
  options: { readonly json?: boolean },
  result: object,
  report: () => Report | OutputLines,
): void {
  const whole = { ok: true, ...result };
  if (!whole.ok) process.exitCode = 1;
  if (options.json) printJson(whole);
  else printReport(report());
}

export function printNote(...lines: string[]): void {
  printProse(
    lines.map((line) => withActualCommandName(line)),
    'stderr',
  );
}
