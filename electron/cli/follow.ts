import type { Operation, OperationStep } from '../contract/model.ts';
import type { EngineClient } from '../serve/engine-socket.ts';
import { formatRerunCommand, formatSynodCommand } from './rerun-command.ts';
import {
  CommandFailure,
  type GlobalOptions,
  Interrupted,
  printNote,
  printResult,
  engineStopFunctionOf,
} from './context.ts';
import { remedyHintsFor } from './hints.ts';
import { splitLines } from './lines.ts';
import { clearProgressLines, isTerminal, showProgressLines } from './output.ts';
import { markCommandInterrupted, onFirstInterrupt, wasInterrupted } from './signals.ts';
import { isPromptOpen } from './terminal.ts';

/** How often progress is redrawn at a terminal. */
const REDRAWN_MS = 500;
/** How often progress is printed as a new line if stderr is no terminal. */
const SAID_AGAIN_MS = 15_000;

/**
 * Follows an operation to its end and prints its steps on stderr. Throws CommandFailure unless it succeeds; an unknown
 * outcome counts as failure. `goOn`: the command that continues the operation after Ctrl-C. `stop`: what Ctrl-C does.
 */
export async function followOperation(
  client: EngineClient,
  operationId: string,
  goOn = formatRerunCommand({}),
  stop = engineStopFunctionOf(client),
): Promise<Operation> {
  const said = new Map<string, string>();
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
  const stopTelling = showProgress(
    () => last?.steps.filter(({ state }) => state === 'running').map(describeRunning) ?? [],
  );
  try {
    for await (const operation of await client.operations.watch({ operationId }, { signal: left.signal })) {
      last = operation;
      for (const step of operation.steps) describeChange(said, step);
    }
  } catch (error) {
    if (!left.signal.aborted) throw error;
  } finally {
    stopTelling();
    stopListening?.();
  }
  if (left.signal.aborted) throw goesOn(last);
  const ended = last ?? (await client.operations.get({ operationId }));
  if (ended.state === 'succeeded') return ended;
  if (wasInterrupted()) throw interruptedFailureOf(ended, { during, goOn });
  throw new CommandFailure(
    ended.failure ?? {
      kind: 'unknownOutcome',
      message: `${ended.title}: ${ended.outcome ?? `ended as ${ended.state}`}`,
      nextStep: 'Check the status, then run the command again.',
    },
  );
}

/** Prints the outcome, with the commands for what is left to do. `more`: further fields for `--json`. */
export function printOperationOutcome(given: GlobalOptions, operation: Operation, more?: object): void {
  printResult(given, { ...more, operation }, () => [operation.outcome ?? operation.title, remedyHintsFor(operation)]);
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
  return new Interrupted({
    kind: 'interrupted',
    message: `This command has stopped. "${operation?.title ?? 'The operation'}" continues in the running console.`,
    nextStep: `The console shows its progress. For the result: ${formatSynodCommand(['audit', '--limit', '1'])}${stop}`,
  });
}

/** The failure after Ctrl-C. Includes the engine's message, unless that only says that the operation was stopped. */
export function interruptedFailureOf(
  { title, failure }: Operation,
  { during, goOn }: { during: string; goOn: string },
): Interrupted {
  const isReported = failure !== null && failure.kind !== 'aborted';
  return new Interrupted({
    ...failure,
    // Omit the remote command that was running: it did not fail, and it may be a script of many lines.
    ...(!isReported && { command: null }),
    kind: 'interrupted',
    message: `"${title}" was stopped${during === '' ? '' : ` during ${during}`}.${isReported ? ` ${failure.message}` : ''}`,
    nextStep: `Completed steps are kept. To continue: ${goOn}`,
    remedies: undefined,
  });
}

const whereOf = ({ host, step }: OperationStep): string => (host === null ? `"${step}"` : `"${step}" on ${host}`);

/** Shows what the command is waiting for, and for how long. */
export async function withWaitIndicator<T>(what: string, work: Promise<T>): Promise<T> {
  const startedAtMs = performance.now();
  const stopTelling = showProgress(() => [
    `  ${Math.round((performance.now() - startedAtMs) / 1000)} s so far: ${what}`,
  ]);
  return await work.finally(stopTelling);
}

/** Shows progress: redrawn at a terminal, else as occasional lines. Stops when the returned function is called. */
export function showProgress(lines: () => readonly string[]): () => void {
  const isLive = isTerminal('stderr');
  const tell = (): void => {
    if (!isLive) printNote(...lines());
    else if (!isPromptOpen()) showProgressLines(lines());
  };
  const ticking = setInterval(tell, isLive ? REDRAWN_MS : SAID_AGAIN_MS);
  return () => {
    clearInterval(ticking);
    clearProgressLines();
  };
}

function describeChange(said: Map<string, string>, step: OperationStep): void {
  const key = `${step.hostId ?? ''}/${step.step}`;
  if (step.state === 'pending' || said.get(key) === step.state) return;
  said.set(key, step.state);
  if (step.state === 'running') return;
  const tookMs =
    step.startedAtUnixMs !== null && step.endedAtUnixMs !== null ? step.endedAtUnixMs - step.startedAtUnixMs : null;
  const took = tookMs === null ? '' : ` (${(tookMs / 1000).toFixed(1)} s)`;
  const detail = step.detail === null ? '' : `, ${splitLines(step.detail).join(' · ')}`;
  printNote(`${nameOf(step)}: ${step.state}${detail}${took}`);
}

const nameOf = ({ host, step }: OperationStep): string => `  ${(host ?? 'cluster').padEnd(10)} ${step}`;

function describeRunning(step: OperationStep): string {
  const seconds = Math.round((Date.now() - (step.startedAtUnixMs ?? Date.now())) / 1000);
  return `${nameOf(step)}: ${step.detail ?? `${seconds} s so far`}`;
}
