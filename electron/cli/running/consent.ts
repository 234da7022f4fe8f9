/** Asks for consent before a change: a question at a terminal, an option in a script. */
import type { ClusterPlan } from '../../contract/changes/clusters.ts';
import { consentToRestarts } from '../../contract/changes/consent.ts';
import { describeDowngrade } from '../../contract/changes/downgrade.ts';
import type { ClusterView, Failure } from '../../contract/model/model.ts';
import { hasRestarts } from '../../contract/changes/plan.ts';
import type { PlannedStepsRequest } from '../../contract/changes/planned-steps.ts';
import type { ChangePreview } from '../../contract/changes/preview.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatRerunCommand, type OptionOverrides } from '../printing/rerun-command.ts';
import {
  CommandFailure,
  Declined,
  type GlobalOptions,
  printNote,
  OnlyShown,
  printResult,
  UsageError,
} from '../starting/context.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import type { OutputLines } from '../printing/lines.ts';
import { isShortForm, isTerminal } from '../printing/output.ts';
import { addNotes } from '../printing/report.ts';
import { confirm, confirmName, isAtTerminal } from '../starting/terminal.ts';

const flags = {
  yes: '--yes',
  confirm: '--confirm',
  plan: '--plan',
  allowCommands: '--allow-commands',
  allowDowngrade: '--allow-downgrade',
} as const;

export type ConsentOptions = GlobalOptions & { readonly [_ in keyof typeof flags]?: string | boolean | undefined };

interface Mode {
  /** The options that give consent. */
  readonly by: readonly [keyof typeof flags, ...(keyof typeof flags)[]];
  /** What happens without these options in a script. All but `warn` end the command with exit code 2. */
  readonly otherwise: 'refuse' | 'warn' | 'show';
  /** The words before the command that gives consent. */
  readonly lead?: string;
  /** Redirecting stdout is a way to get only the preview, so the command then does not ask. */
  readonly needsStdout?: true;
}

/** The consent modes differ because scripts rely on how each command behaves without a terminal. */
const modes = {
  question: { by: ['yes', 'confirm'], otherwise: 'refuse', lead: 'To confirm' },
  warning: { by: ['yes', 'confirm'], otherwise: 'warn' },
  commands: { by: ['allowCommands'], otherwise: 'refuse', lead: 'To allow them' },
  downgrade: { by: ['allowDowngrade'], otherwise: 'refuse', lead: 'Upgrade this console. To downgrade instead' },
  preview: { by: ['yes', 'confirm'], otherwise: 'show' },
  members: { by: ['yes'], otherwise: 'show' },
  plan: { by: ['yes'], otherwise: 'show', needsStdout: true },
  adoption: { by: ['yes'], otherwise: 'show', lead: 'Nothing was adopted. To adopt the cluster', needsStdout: true },
  file: { by: ['yes', 'plan'], otherwise: 'show' },
  // Omitting a line from the cluster file is enough to delete a node, so require `--confirm` rather than `--yes`.
  deletingFile: { by: ['confirm'], otherwise: 'show' },
  hostWithNodes: { by: ['confirm'], otherwise: 'refuse', lead: 'To remove it from this console only' },
} as const satisfies Record<string, Mode>;

export interface ConsentRequest {
  readonly mode?: keyof typeof modes;
  /** What will happen, as a sentence. */
  readonly what?: string;
  /** The names of what is deleted. A person types each, and `--confirm` must have them all. */
  readonly names?: readonly string[];
  /** Replaces the usual question, and the prompt to type the names. */
  readonly question?: string;
  /** Prints the change. Called only if no option gives consent. */
  readonly show?: () => void;
  /** Options that make the advised command do what was shown. */
  readonly pinned?: OptionOverrides;
}

/** Whether an option gives consent. */
export function hasConsent(given: ConsentOptions, { mode = 'question', names = [] }: ConsentRequest = {}): boolean {
  const confirmed = String(given.confirm).split(',');
  const hasAll = names.every((name) => confirmed.some((one) => one.trim() === name));
  return modes[mode].by.some((option) => given[option] && (option !== 'confirm' || hasAll));
}

/** Returns if the change may run. Otherwise throws UsageError or OnlyShown, with the command that gives consent. */
export async function requireConsent(given: ConsentOptions, matter: ConsentRequest): Promise<void> {
  if (hasConsent(given, matter)) return;
  const { mode = 'question', what, names = [], pinned } = matter;
  const { by, otherwise, needsStdout, lead = 'Nothing was changed. To run it' }: Mode = modes[mode];
  matter.show?.();
  // Do not ask in a `show` mode with --json: the preview has already been printed as the command's only result.
  const onlyShows = (otherwise === 'show' && given.json) || (needsStdout && !isTerminal('stdout'));
  const asks = !onlyShows && isAtTerminal();
  if (asks && (await saysYes(matter))) return;
  const consent: OptionOverrides =
    names.length > 0 && by.includes('confirm') ? { '--confirm': names.join() } : { [flags[by[0]]]: true };
  const advice = `${lead}: ${formatRerunCommand({ ...pinned, ...consent })}`;
  if (otherwise === 'show') throw new OnlyShown(advice);
  if (asks) throw new Declined();
  if (otherwise === 'refuse') throw new UsageError(`${what} ${advice}`);
  printNote(`warning: ${what} Use --yes to avoid this warning.`);
}

async function saysYes({ what = '', names = [], question }: ConsentRequest): Promise<boolean> {
  if (question !== undefined || names.length === 0) return confirm(question ?? `${what} Do it?`.trimStart());
  for (const name of names) if (!(await confirmName(what, name))) return false;
  return true;
}

/** Refuses a wrong name in `--confirm`, even if no confirmation is needed. Throws UsageError. */
export function checkConfirmedName({ confirm }: ConsentOptions, name: string): void {
  if (confirm !== undefined && confirm !== name)
    throw new UsageError(`--confirm "${confirm}" does not match "${name}". Nothing was changed.`);
}

/** Like `requireConsent`, for a change with steps. `more`: lines after them. Throws CommandFailure with all refusals. */
export async function confirmPreview(
  given: ConsentOptions,
  preview: ChangePreview,
  {
    more = [],
    refusalsAdvise = false,
    ...rest
  }: ConsentRequest & { more?: OutputLines; refusalsAdvise?: boolean } = {},
): Promise<void> {
  const { title, runs, warnings, refusals } = preview;
  const advice = refusalsAdvise && { nextStep: 'Nothing was changed.' };
  throwIfRefused(preview, { message: `${title}: ${refusals.join(' ')}`, step: 'preview', ...advice });
  const notes = [...warnings.map((warning) => `note: ${warning}`), ...remedyHintsFor(preview)];
  const lines = () => [`${title}:`, numberedLines(runs), more, notes];
  const matter: ConsentRequest = { mode: 'preview', show: () => printResult(given, { preview }, lines), ...rest };
  if (hasConsent(given, matter)) addNotes(warnings, remedyHintsFor(preview));
  await requireConsent(given, matter);
}

export function numberedLines(runs: readonly string[] = []): string[] {
  return runs.map((line, at) => `  ${at + 1}. ${line}`);
}

export const shouldPrintSteps = (given: ConsentOptions) => !given.json && !hasConsent(given);

/** For a command whose result is not its preview. Prints nothing in the short form, with `--json`, or if an option gives consent. */
export function printStepsBeforeConsent(given: ConsentOptions, runs: readonly string[] = []): void {
  if (shouldPrintSteps(given) && !isShortForm('stderr')) printNote(...numberedLines(runs));
}

/** Like `printStepsBeforeConsent`, but fetches the steps. Ignores errors, which the change's own call reports. */
export async function printPlannedSteps(
  given: ConsentOptions,
  client: EngineClient,
  order: PlannedStepsRequest,
): Promise<void> {
  if (!shouldPrintSteps(given)) return;
  const { runs, warnings = [] } = (await client.plans.steps(order).catch(() => null)) ?? {};
  printStepsBeforeConsent(given, runs);
  addNotes(warnings);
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

/** Asks before all nodes are restarted one by one, if there are only one or two voters: then writes stop. */
export async function confirmRollingRestart(given: ConsentOptions, cluster: ClusterView): Promise<void> {
  const voters = votersOf(cluster);
  if (voters > 2) return;
  const what = `Writes stop while nodes restart: ${cluster.name} has ${voters === 1 ? 'one voter' : 'two voters'}.`;
  await requireConsent(given, { what, mode: 'warning' });
}

/** Shows how a plan affects an existing cluster's clients or data, asks if necessary, and returns the consent. */
export async function confirmPlan(given: ConsentOptions, cluster: ClusterView, plan: ClusterPlan) {
  if (hasRestarts(plan)) await confirmRollingRestart(given, cluster);
  const costs = plan.stopsWrites ? plan.warnings : (plan.losses ?? []);
  // `--plan` does not consent to an outage, because the hash covers the settings but not how many nodes are working.
  if (given.yes || (given.plan && !plan.stopsWrites)) addNotes(costs);
  else if (costs.length > 0) await requireConsent(given, { what: costs.join(' ') });
  return consentToRestarts(cluster, plan);
}

/**
 * Asks for consent if the preview has a downgrade, and returns the value for `acceptDowngrade`. No other consent covers
 * a downgrade.
 */
export async function confirmDowngrade(
  given: ConsentOptions,
  { downgrade }: Pick<ChangePreview, 'downgrade'>,
  pinned: OptionOverrides = {},
) {
  if (downgrade) await requireConsent(given, { mode: 'downgrade', what: describeDowngrade(downgrade), pinned });
  return downgrade;
}

export const votersOf = ({ nodes }: ClusterView): number => nodes.filter(({ standing }) => standing === 'voter').length;
