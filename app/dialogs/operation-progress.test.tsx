import { renderToStaticMarkup } from 'react-dom/server';
import { describe, expect, it, vi } from 'vitest';
import type { Failure, Operation } from '../../electron/contract/model/model.ts';
import { operationProgressRatio, OperationProgress } from './operation-progress.tsx';

vi.mock('../state/clock.ts', () => ({ useNow: () => 1000 }));
vi.mock('../live/operations.ts', () => ({ isOperationRunning: () => false }));

const message = 'No file was written.';

function failedWith(outcome: string): string {
  const failure = { message, nextStep: 'Try again.', exitCode: null, stderr: null } as Failure;
  const operation = { state: 'failed', startedAtUnixMs: 0, outcome, failure } as Operation;
  return renderToStaticMarkup(<OperationProgress operation={{ ...operation, steps: [] }} />);
}

it('the progress view of a failed operation shows the failure message once, and does not repeat it as the outcome', () => {
  expect(failedWith(message).split(message)).toHaveLength(2);
});

it('the progress view of a failed operation also shows the outcome text if that differs from the failure message', () => {
  expect(failedWith('One host was changed.')).toContain('One host was changed.');
});

it('the progress view of a failed operation keeps the line breaks of a quoted node log, in the failure message and in the failed step', () => {
  const lines = 'did not start\nthe port is in use';
  const failure = { message: lines, nextStep: 'Try again.', exitCode: null, stderr: null } as Failure;
  const step = { host: 'db1', step: 'Start', state: 'failed', detail: lines, failure } as Operation['steps'][number];
  const operation = { state: 'failed', startedAtUnixMs: 0, outcome: null, failure } as Operation;
  const html = renderToStaticMarkup(<OperationProgress operation={{ ...operation, steps: [step] }} />);
  expect(html.match(/whitespace-pre-line[^>]*>did not start\n/g)).toHaveLength(2);
});

describe("an operation's progress bar", () => {
  function ratioAt(operationId: string, [done, known]: readonly [number, number], state = 'running'): number {
    const steps = Array.from({ length: known }, (_, at) => ({
      state: at < done ? 'succeeded' : 'pending',
      progressRatio: null,
    }));
    return operationProgressRatio({ operationId, kind: 'membersChange', state, steps } as Operation);
  }

  it('advances with each step even when more steps are added, and is full only at the end', () => {
    const times = [
      [1, 2],
      [2, 2],
      [3, 20],
      [10, 20],
      [20, 20],
    ] as const;
    const ratios = [...times.map((time) => ratioAt('o-1', time)), ratioAt('o-1', [20, 20], 'succeeded')];
    for (const [at, ratio] of ratios.entries()) expect(ratio).toBeGreaterThan(ratios[at - 1] ?? 0);
    expect(ratios.at(-1)).toBe(1);
  });

  it('does not move back when a step runs again, or an older state arrives late', () => {
    const ratio = ratioAt('o-2', [3, 4]);
    expect(ratioAt('o-2', [2, 4])).toBe(ratio);
  });
});
