/** How every command changes a cluster or a host: preview, refusals, consent, run, progress and outcome. */
import {
  type ChangeKind,
  type ChangeRequest,
  previewChange,
  type ResultOf,
  runChange,
} from '../../contract/change-kinds.ts';
import type { ChangePreview } from '../../contract/changes/preview.ts';
import type { Failure } from '../../contract/model/model.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import type { OutputLines } from '../printing/lines.ts';
import { isShortForm } from '../printing/output.ts';
import { addNotes, withdrawNotes } from '../printing/report.ts';
import { printNote } from '../printing/result.ts';
import { hasConsent, numberedLines, printPreview, throwIfRefused, titledRefusal } from './consent.ts';
import { followOperation, printOperationOutcome } from './follow.ts';
import { withWaitIndicator } from './progress.ts';
import { acceptRisks, findOpenRisks, type RiskOptions, type RiskQuestion } from './risks.ts';

export type ChangeOptions = RiskOptions & { readonly why?: string | undefined };

/** Only `request` is needed. The command then asks if the change has a risk, and otherwise runs it at once. */
export interface CommandChange<Request extends ChangeRequest> extends Omit<RiskQuestion, 'kind' | 'risks'> {
  readonly request: Request;
  /** For a command that has fetched the preview itself, because it needs its facts. */
  readonly preview?: ChangePreview & { readonly isNoOp?: boolean | undefined };
  /** The preview is then fetched only to print its steps, and the run reports the refusals. */
  readonly hasNoRisks?: boolean;
  /** Always ask, below the preview and these lines. Unless somebody confirms, the preview is the command's result. */
  readonly previewLines?: OutputLines | undefined;
  /** Replaces the preview's warnings, if the preview is not shown. */
  readonly notes?: readonly string[];
  /** Replaces fields of the failure that reports the refusals. */
  readonly refusal?: Partial<Failure>;
  /** Called once there is consent. May return further fields of the request. */
  readonly beforeRun?: (() => Promise<Partial<Request> | void>) | undefined;
  /** What a terminal shows until the change has begun. */
  readonly waitingFor?: string;
  /** The command that continues the change after Ctrl-C. Default: the typed one. */
  readonly resumeCommand?: string;
}

/** The changes that start one operation. */
type FollowedRequest = Exclude<ChangeRequest, { kind: 'usersChange' | 'hostChange' }>;

/** The warnings of these changes describe only the time while they run. */
const PASSING_WARNINGS = new Set<ChangeKind>(['nodeRestart', 'nodeKill', 'clusterDestroy']);

/** Like `makeChange`, and prints the outcome. */
export async function makeAndPrintChange<Request extends FollowedRequest>(
  given: ChangeOptions,
  client: EngineClient,
  change: CommandChange<Request>,
): Promise<void> {
  printOperationOutcome(given, (await makeChange(given, client, change)).operation);
}

/** Like `startChange`, and follows the operation to its end. Throws CommandFailure unless it succeeds. */
export async function makeChange<Request extends FollowedRequest>(
  given: ChangeOptions,
  client: EngineClient,
  change: CommandChange<Request>,
) {
  const { result, preview } = await startChange(given, client, change);
  const { operationId } = result as ResultOf<FollowedRequest['kind']>;
  try {
    return { result, operation: await followOperation(client, operationId, change.resumeCommand) };
  } finally {
    if (PASSING_WARNINGS.has(change.request.kind)) withdrawNotes(preview?.warnings ?? []);
  }
}

/** Previews the change, gets consent and begins it. Throws like `confirmChange`. */
export async function startChange<Request extends ChangeRequest>(
  given: ChangeOptions,
  client: EngineClient,
  change: CommandChange<Request>,
) {
  const { request, waitingFor } = change;
  const preview = change.preview ?? (await fetchPreview(given, client, change));
  const risks = await confirmChange(given, { ...change, preview });
  const accepted = { risks, consent: preview.consent };
  const run = runChange(client, { ...request, ...(await change.beforeRun?.()) }, { accepted, why: given.why });
  const result = await (waitingFor === undefined ? run : withWaitIndicator(waitingFor, run));
  return { result: result as ResultOf<Request['kind']>, preview };
}

/** Presents the preview and returns the accepted risks. Throws CommandFailure with its refusals, or like `acceptRisks`. */
export async function confirmChange<Request extends ChangeRequest>(
  given: ChangeOptions,
  change: CommandChange<Request> & { readonly preview: ChangePreview },
) {
  const { request, preview, previewLines, notes = preview.isNoOp ? [] : preview.warnings } = change;
  const show = previewLines === undefined ? change.show : () => printPreview(given, preview, previewLines);
  throwIfRefused(preview, { ...(show && titledRefusal(preview)), ...change.refusal });
  const question = { ...change, show, kind: request.kind, risks: preview.risks ?? [] };
  if (show === undefined && printsSteps(given)) printNote(...numberedLines(preview.runs));
  const { matter, open } = findOpenRisks(given, question);
  // A preview that is shown has the notes, and the question states the open risks.
  const unstated = notes.filter((note) => !open.some(({ text }) => text === note));
  if (matter.show === undefined) addNotes(unstated, previewLines === undefined ? [] : remedyHintsFor(preview));
  return await acceptRisks(given, question);
}

const printsSteps = (given: ChangeOptions): boolean => !given.json && !hasConsent(given) && !isShortForm('stderr');

async function fetchPreview<Request extends ChangeRequest>(
  given: ChangeOptions,
  client: EngineClient,
  { request, hasNoRisks }: CommandChange<Request>,
): Promise<ChangePreview> {
  if (!hasNoRisks) return await previewChange(client, request);
  const none = { title: '', runs: [], warnings: [], refusals: [] };
  if (given.json || hasConsent(given, { by: ['yes', 'plan'] })) return none;
  const { runs, warnings } = await previewChange(client, request).catch(() => none);
  return { ...none, runs, warnings };
}
