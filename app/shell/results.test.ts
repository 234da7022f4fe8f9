import { expect, it } from 'vitest';
import type { Operation } from '../../electron/contract/model.ts';
import { failuresAfter, sayHow } from './results.ts';

const operation = (endedAtUnixMs: number | null, state: Operation['state']) => ({ endedAtUnixMs, state }) as Operation;

it('counts what has not succeeded since the operator last looked', () => {
  const since = [
    operation(null, 'running'),
    operation(9, 'succeeded'),
    operation(8, 'failed'),
    operation(7, 'unknown'),
  ];
  expect(failuresAfter([...since, operation(5, 'failed')], 5)).toBe(2);
});

it("gives a drill's verdict once", () => {
  const ended = { ...operation(1, 'failed'), outcome: 'Aborted: the drill was stopped.' };
  expect(sayHow({ ...ended, kind: 'drillRun' })).toBe('Aborted: the drill was stopped.');
  expect(sayHow({ ...ended, kind: 'nodeStop', outcome: 'No answer.' })).toBe('failed: No answer.');
});

it("keeps the lines of a node's log apart within one line", () => {
  const failed = { state: 'failed', outcome: 'did not start\nthe port is in use' } as Operation;
  expect(sayHow(failed)).toBe('failed: did not start · the port is in use');
});
