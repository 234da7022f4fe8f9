/** What a command shows while it waits. A terminal gets lines that are redrawn in place, and removed at the end. */
import type { Operation, OperationStep } from '../../contract/model/model.ts';
import { printNote } from '../printing/result.ts';
import { splitLines } from '../printing/lines.ts';
import { canRedraw, clearProgressLines, showProgressLines } from '../printing/output.ts';
import { isPromptOpen } from '../starting/terminal.ts';

/** How often progress is redrawn at a terminal. */
const REDRAWN_MS = 250;
/** How often progress is printed as a new line if stderr cannot be redrawn. */
const SAID_AGAIN_MS = 15_000;
/** The number of completed steps that stay on the screen while an operation runs. */
const MAX_COMPLETED_SHOWN = 6;

/** Shows progress: redrawn at a terminal, else as occasional lines. Stops when the returned function is called. */
export function showProgress(lines: () => readonly string[]): () => void {
  const isLive = canRedraw('stderr');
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

/** Shows what the command is waiting for, and for how long. */
export async function withWaitIndicator<T>(what: string | (() => string), work: Promise<T>): Promise<T> {
  const startedAtMs = performance.now();
  const stopTelling = showProgress(() => [
    `  ${Math.round((performance.now() - startedAtMs) / 1000)} s so far: ${typeof what === 'string' ? what : what()}`,
  ]);
  return await work.finally(stopTelling);
}

/** The short form: a line for each step, however many hosts it runs on. */
export function describeProgress({ title, steps, startedAtUnixMs }: Operation, nowUnixMs: number): string[] {
  const begun = steps.filter(({ state }) => state === 'running' || state === 'succeeded');
  const byName = [...Map.groupBy(begun, ({ step }) => step)];
  const completed = byName.filter(([, same]) => same.every(({ state }) => state === 'succeeded'));
  return [
    `${title} (${secondsSince(startedAtUnixMs, nowUnixMs)} s)`,
    ...completed.slice(-MAX_COMPLETED_SHOWN).map(([name, same]) => `✓ ${name}${hostsOf(same)}`),
    ...byName.flatMap(([name, same]) => {
      const running = same.filter(({ state }) => state === 'running');
      const detail = running.find((step) => step.detail !== null)?.detail;
      return running.length === 0 ? [] : `… ${name}${hostsOf(running)}${detail ? `: ${oneLine(detail)}` : ''}`;
    }),
  ];
}

function hostsOf(steps: readonly OperationStep[]): string {
  const hosts = new Set(steps.flatMap(({ host }) => host ?? []));
  return hosts.size === 0 ? '' : ` (${[...hosts].join(', ')})`;
}

/** The full form: a line for each running step. */
export function describeRunningSteps({ steps }: Operation, nowUnixMs: number): string[] {
  return steps
    .filter(({ state }) => state === 'running')
    .map((step) => `${nameOf(step)}: ${step.detail ?? `${secondsSince(step.startedAtUnixMs, nowUnixMs)} s so far`}`);
}

/** The full form: prints a line for each step that has ended since the last call. */
export function createStepLog(): (operation: Operation) => void {
  const said = new Map<string, OperationStep['state']>();
  return ({ steps }) => {
    for (const step of steps) {
      const key = `${step.hostId ?? ''}/${step.step}`;
      if (step.state === 'pending' || said.get(key) === step.state) continue;
      said.set(key, step.state);
      const isSilent = step.state === 'running' || (step.state === 'skipped' && step.detail === null);
      if (!isSilent) printNote(describeEndedStep(step));
    }
  };
}

function describeEndedStep(step: OperationStep): string {
  const { state, detail, startedAtUnixMs: start, endedAtUnixMs: end } = step;
  const took = start === null || end === null ? '' : ` (${((end - start) / 1000).toFixed(1)} s)`;
  return `${nameOf(step)}: ${state}${detail === null ? '' : `, ${oneLine(detail)}`}${took}`;
}

const nameOf = ({ host, step }: OperationStep): string => `  ${(host ?? 'cluster').padEnd(10)} ${step}`;
const oneLine = (text: string): string => splitLines(text).join(' · ');
const secondsSince = (unixMs: number | null, nowUnixMs: number) =>
  Math.round((nowUnixMs - (unixMs ?? nowUnixMs)) / 1000);
