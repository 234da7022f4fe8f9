/** Shows what a change would do before it runs. It runs after confirmation at a terminal or with `--yes`. */

import { type Remedy } from '../contract/remedies.ts';
import { again, type OtherOptions } from './again.ts';
import { CommandFailure, type GlobalOptions, note, planExitCodes, printResult } from './context.ts';
import { hintsFor } from './hints.ts';
import { confirm, isAtTerminal } from './terminal.ts';

interface Preview {
  readonly title: string;
  /** The steps, in order. */
  readonly runs: readonly string[];
  readonly warnings: readonly string[];
  readonly refusals: readonly string[];
  readonly remedies?: readonly Remedy[] | undefined;
}

interface Telling {
  readonly options: GlobalOptions;
  /** The change is already confirmed. */
  readonly isAgreed: boolean;
  /** Additional lines after the steps. */
  readonly more?: readonly string[];
  readonly ask?: () => Promise<boolean>;
  /** The name for `--confirm`, which the printed command then has in place of `--yes`. */
  readonly confirmed?: string;
  /** Options that make the printed command do what was shown. */
  readonly pinned?: OtherOptions;
  /** Each refusal says itself what to do, if anything. */
  readonly refusalsAdvise?: boolean;
}

/**
 * Returns whether to run the change. If not, sets the exit code for pending changes. Throws CommandFailure with all
 * refusals.
 */
export async function tellFirst(
  preview: Preview,
  { options, isAgreed, more = [], ask, confirmed, pinned, refusalsAdvise = false }: Telling,
): Promise<boolean> {
  const { title, runs, warnings, refusals } = preview;
  if (refusals.length > 0) throw refused(preview, refusalsAdvise);
  if (isAgreed) {
    for (const warning of warnings) note(`  note: ${warning}`);
    for (const hint of hintsFor(preview)) note(`  ${hint}`);
    return true;
  }
  const lines = [
    `${title}:`,
    ...runs.map((line, at) => `  ${at + 1}. ${line}`),
    ...more,
    ...warnings.map((warning) => `note: ${warning}`),
    ...hintsFor(preview),
  ];
  printResult(options, { ok: true, preview }, () => lines);
  if (!options.json && isAtTerminal() && (await (ask?.() ?? confirm('Do it?')))) return true;
  const consent: OtherOptions = confirmed === undefined ? { '--yes': true } : { '--confirm': confirmed };
  note(`Nothing was changed. To run it: ${again({ ...pinned, ...consent })}`);
  process.exitCode = planExitCodes.pending;
  return false;
}

function refused({ title, refusals, remedies }: Preview, hasAdvice: boolean): CommandFailure {
  return new CommandFailure({
    kind: 'refused',
    message: `${title}: ${refusals.join(' ')}`,
    host: null,
    step: 'preview',
    command: null,
    exitCode: null,
    stderr: null,
    nextStep: `Nothing was changed.${hasAdvice ? '' : ' Fix the problem, then run the command again.'}`,
    remedies,
  });
}
