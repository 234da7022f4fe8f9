import type { Operation, OperationStep } from '../../contract/model/model.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatRerunCommand, formatSynodCommand } from '../printing/rerun-command.ts';
import { CommandFailure, Interrupted } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import type { GlobalOptions } from '../starting/global-options.ts';
import { engineStopFunctionOf } from '../starting/with-engine.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { renderLines } from '../printing/lines.ts';
import { isShortForm, columnsOf } from '../printing/output.ts';
import { createStepLog, describeProgress, describeRunningSteps, showProgress } from './progress.ts';
import { addNotes, heldNoteLines } from '../printing/report.ts';
import { markCommandInterrupted, onFirstInterrupt, wasInterrupted } from '../starting/signals.ts';

/**
 * Follows an operation to its end and shows its progress on stderr. Throws CommandFailure unless it succeeds; an unknown
 * outcome counts as failure. `goOn`: the command that continues the operation after Ctrl-C. `stop`: what Ctrl-C does.
 */
export async function followOperation(
  client: EngineClient,
  operationId: string,
  goOn = formatRerunCommand({}),
  stop = engineStopFunctionOf(client),
): Promise<Operation> {
  const logSteps = createStepLog();
  let last: Operation | null = null;
  const left = new AbortController();
  let during = '';
  const onInterrupt = (): void => {
    markCommandInterrupted();
    during =
      last?.steps
        .filter(({ state }) => state === 'running')
        .map(whereOf)
        .join(', ') ?? '';
    if (!stop) return left.abort();
    printNote('Stopping at a point from which the operation can be resumed. Press Ctrl-C again to exit immediately.');
    // If the engine has gone, following the operation fails too, and says so.
    stop(operationId).catch(() => {});
  };
  // Long-running commands handle Ctrl-C themselves.
  const stopListening = stop === undefined ? null : onFirstInterrupt(onInterrupt);
  const stopTelling = showProgress(() => {
    if (last === null) return [];
    if (keepsSteps(last)) return describeRunningSteps(last, Date.now());
    return [...describeProgress(last, Date.now()), ...renderLines(heldNoteLines(), columnsOf('stderr') - 1)];
  });
  try {
    for await (const operation of await client.operations.watch({ operationId }, { signal: left.signal })) {
      last = operation;
      if (keepsSteps(operation)) logSteps(operation);
    }
  } catch (error) {
    if (!left.signal.aborted) throw error;
  } finally {
    stopTelling();
    stopListening?.();
  }
  if (left.signal.aborted) throw goesOn(last);
  const ended = last ?? (await client.operations.get({ operationId }));
  if (ended.state === 'succeeded') {
    if (!keepsSteps(ended)) addNotes(ended.steps.flatMap((step) => describeToleratedFailure(step, ended)));
    return ended;
  }
  if (wasInterrupted()) throw interruptedFailureOf(ended, { during, goOn });
  throw new CommandFailure(
    ended.failure ?? {
      kind: 'unknownOutcome',
      message: `${ended.title}: ${ended.outcome ?? `ended as ${ended.state}`}`,
      nextStep: 'Check the status, then run the command again.',
    },
  );
}

/** Whether each step leaves a line. The steps of a drill are its result. */
const keepsSteps = ({ kind }: Operation): boolean => !isShortForm('stderr') || kind === 'drillRun';

/** An operation can succeed without one of its steps. Its outcome usually says so. */
function describeToleratedFailure(
  { host, step, state, detail, failure }: OperationStep,
  { outcome }: Operation,
): string[] {
  const why = failure?.message ?? detail;
  const isSaid = why !== null && outcome?.toLowerCase().includes(why.toLowerCase());
  if ((state !== 'failed' && state !== 'unknown') || isSaid) return [];
  const what = state === 'failed' ? `"${step}" failed` : `the result of "${step}" is unknown`;
  return [`${host === null ? '' : `${host}: `}${what}${why === null ? '' : `: ${why}`}`];
}

/** Prints the outcome, with the commands for what is left to do. `more`: further fields for `--json`. */
export function printOperationOutcome(given: GlobalOptions, operation: Operation, more?: object): void {
  printResult(given, { ...more, operation }, () => ({
    outcome: operation.outcome ?? operation.title,
    next: remedyHintsFor(operation),
  }));
}

/** Follows an operation to its end, and prints its outcome. */
export async function followAndPrintOperation(
  given: GlobalOptions,
  client: EngineClient,
  started: Promise<{ operationId: string }>,
  more?: object,
): Promise<void> {
  printOperationOutcome(given, await followOperation(client, (await started).operationId), more);
}

function goesOn(operation: Operation | null): Interrupted {
  const clusterId = operation?.clusterId ?? null;
  const stop =
    clusterId === null ? '' : `\nTo stop it: ${formatSynodCommand(['cluster', 'stop-operation', clusterId])}`;
  return new Interrupted(
    `This command has stopped. "${operation?.title ?? 'The operation'}" continues in the running console.`,
    `The console shows its progress. For the result: ${formatSynodCommand(['audit', '--limit', '1'])}${stop}`,
  );
}

/** The failure after Ctrl-C. Includes the engine's message, unless that only says that the operation was stopped. */
export function interruptedFailureOf(
  { title, failure }: Operation,
  { during, goOn }: { during: string; goOn: string },
): Interrupted {
  const isReported = failure !== null && failure.kind !== 'aborted';
  const message = `"${title}" was stopped${during === '' ? '' : ` during ${during}`}.${isReported ? ` ${failure.message}` : ''}`;
  return new Interrupted(message, `Completed steps are kept. To continue: ${goOn}`, {
    ...failure,
    // Omit the remote command that was running: it did not fail, and it may be a script of many lines.
    ...(!isReported && { command: null }),
    remedies: undefined,
  });
}

const whereOf = ({ host, step }: OperationStep): string => (host === null ? `"${step}"` : `"${step}" on ${host}`);
