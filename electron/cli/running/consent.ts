/** Asks for confirmation: a question at a terminal, an option in a script. `change.ts` adds the risks of a change. */
import type { Failure } from '../../contract/model/model.ts';
import type { ChangePreview } from '../../contract/changes/preview.ts';
import { formatRerunCommand, type OptionOverrides } from '../printing/rerun-command.ts';
import { CommandFailure, Declined, OnlyShown, UsageError } from '../printing/errors.ts';
import { printResult } from '../printing/result.ts';
import type { GlobalOptions } from '../starting/global-options.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import type { OutputLines } from '../printing/lines.ts';
import { isTerminal } from '../printing/output.ts';
import { addNotes } from '../printing/report.ts';
import { confirm, confirmName, isAtTerminal } from '../starting/terminal.ts';

const flags = { yes: '--yes', confirm: '--confirm', plan: '--plan', allowCommands: '--allow-commands' } as const;
type ConsentOption = keyof typeof flags;

export type ConsentOptions = GlobalOptions & { readonly [_ in ConsentOption]?: string | boolean | undefined };

export interface ConsentRequest {
  /** The options that give consent. Default: `--yes` and `--confirm`. */
  readonly by?: readonly [ConsentOption, ...ConsentOption[]];
  /** What will happen, as a sentence. */
  readonly what?: string | undefined;
  /** The names of what is deleted. A person types each, and `--confirm` must have them all. */
  readonly names?: readonly string[] | undefined;
  /** Replaces the usual question, and the prompt to type the names. */
  readonly question?: string | undefined;
  /** Prints the preview, which is the command's result unless somebody consents. */
  readonly show?: (() => void) | undefined;
  /** Redirecting stdout is a way to get only the preview, so the command then does not ask. */
  readonly needsStdout?: boolean | undefined;
  /** The words before the command that gives consent. */
  readonly lead?: string;
  /** Options that make the advised command do what was shown. */
  readonly pinned?: OptionOverrides | undefined;
}

/** Whether an option gives consent. */
export function hasConsent(given: ConsentOptions, { by = ['yes', 'confirm'], names = [] }: ConsentRequest = {}) {
  const confirmed = String(given.confirm).split(',');
  const hasAll = names.every((name) => confirmed.some((one) => one.trim() === name));
  return by.some((option) => given[option] && (option !== 'confirm' || hasAll));
}

/** The option that a script adds to give consent. */
export function consentingOption({ by = ['yes', 'confirm'], names = [] }: ConsentRequest): OptionOverrides {
  return names.length > 0 && by.includes('confirm') ? { '--confirm': names.join() } : { [flags[by[0]]]: true };
}

/** Returns if the command may go on. Otherwise throws UsageError or OnlyShown, with the command that gives consent. */
export async function requireConsent(given: ConsentOptions, matter: ConsentRequest): Promise<void> {
  if (hasConsent(given, matter)) return;
  const { what, show, pinned, lead = show ? 'Nothing was changed. To run it' : 'To confirm' } = matter;
  show?.();
  const asks = canAsk(given, matter);
  if (asks && (await saysYes(matter))) return;
  const advice = `${lead}: ${formatRerunCommand({ ...pinned, ...consentingOption(matter) })}`;
  if (show) throw new OnlyShown(advice);
  throw asks ? new Declined() : new UsageError(`${what} ${advice}`);
}

/** With `--json`, a preview that was shown is the command's only result, so no question may follow it. */
export function canAsk({ json }: GlobalOptions, { show, needsStdout }: ConsentRequest): boolean {
  const onlyShows = show !== undefined && (json || (needsStdout && !isTerminal('stdout')));
  return !onlyShows && isAtTerminal();
}

export async function saysYes({ what = '', names = [], question }: ConsentRequest): Promise<boolean> {
  if (question !== undefined || names.length === 0) return confirm(question ?? `${what} Do it?`.trimStart());
  for (const name of names) if (!(await confirmName(what, name))) return false;
  return true;
}

/** Refuses a wrong name in `--confirm`, even if no confirmation is needed. Throws UsageError. */
export function checkConfirmedName({ confirm }: ConsentOptions, name: string): void {
  if (confirm !== undefined && confirm !== name)
    throw new UsageError(`--confirm "${confirm}" does not match "${name}". Nothing was changed.`);
}

/** Like `requireConsent`, for a write to keys or leases that has a preview. Throws CommandFailure with all refusals. */
export async function confirmPreview(
  given: ConsentOptions,
  preview: ChangePreview,
  { more = [], pinned }: { more?: OutputLines; pinned?: OptionOverrides | undefined } = {},
): Promise<void> {
  throwIfRefused(preview, titledRefusal(preview));
  if (hasConsent(given)) addNotes(preview.warnings, remedyHintsFor(preview));
  await requireConsent(given, { show: () => printPreview(given, preview, more), pinned });
}

/** Prints the preview as the command's result. `more`: lines after the steps. */
export function printPreview(given: GlobalOptions, preview: ChangePreview, more: OutputLines): void {
  const notes = [...preview.warnings.map((warning) => `note: ${warning}`), ...remedyHintsFor(preview)];
  printResult(given, { preview }, () => [`${preview.title}:`, numberedLines(preview.runs), more, notes]);
}

export function numberedLines(runs: readonly string[] = []): string[] {
  return runs.map((line, at) => `  ${at + 1}. ${line}`);
}

export function titledRefusal({ title, refusals }: ChangePreview): Partial<Failure> {
  return { message: `${title}: ${refusals.join(' ')}`, step: 'preview' };
}

/** Throws CommandFailure if there are any refusals. */
export function throwIfRefused(
  { refusals, remedies, failure }: Pick<ChangePreview, 'refusals' | 'remedies' | 'failure'>,
  facts?: Partial<Failure>,
): void {
  if (refusals.length === 0) return;
  if (failure) throw new CommandFailure(failure);
  const nextStep = 'Nothing was changed. Fix the problem, then run the command again.';
  throw new CommandFailure({ kind: 'refused', message: refusals.join(' '), nextStep, remedies, ...facts });
}
