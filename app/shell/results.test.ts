import { expect, it } from 'vitest';
import type { Operation } from '../../electron/contract/model.ts';
import { endedBefore, resultsIn, sayHow } from './results.ts';

const operation = (operationId: string, state: Operation['state']) => ({ operationId, state }) as Operation;
const shown = (operations: readonly Operation[], dismissed: readonly string[] = []) =>
  resultsIn(operations, new Set(dismissed)).map(({ operationId }) => operationId);

it('shows running operations, the last result, and each failure until it is dismissed', () => {
  const operations = [
    operation('running', 'running'),
    operation('newest', 'succeeded'),
    operation('older', 'succeeded'),
    operation('failed', 'failed'),
    operation('unknown', 'unknown'),
  ];
  expect(shown(operations)).toEqual(['running', 'newest', 'failed', 'unknown']);
  expect(shown(operations, ['newest', 'failed'])).toEqual(['running', 'unknown']);
});

it('shows nothing that ended before the window was opened', () => {
  const operations = [operation('running', 'running'), operation('failed', 'failed')];
  expect(shown(operations, [...endedBefore(operations)])).toEqual(['running']);
});

it("gives a drill's verdict once", () => {
  const ended = { ...operation('o-1', 'failed'), outcome: 'Aborted: the drill was stopped.' };
  expect(sayHow({ ...ended, kind: 'drillRun' })).toBe('Aborted: the drill was stopped.');
  expect(sayHow({ ...ended, kind: 'nodeStop', outcome: 'No answer.' })).toBe('failed: No answer.');
});

it("keeps the lines of a node's log apart within one line", () => {
  const failed = { state: 'failed', outcome: 'did not start\nthe port is in use' } as Operation;
  expect(sayHow(failed)).toBe('failed: did not start · the port is in use');
});
