import { expect, it, onTestFinished, vi } from 'vitest';
import { FailureError } from '../../engine/state/failures/failure.ts';
import { printFailure } from './failure.ts';

it('a multi-line failure message is printed indented, with control characters escaped', () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  printFailure(new FailureError({ kind: 'refused', message: 'did not start\nno\x1b data', nextStep: 'Look.' }).failure);
  expect(write.mock.calls.map(([text]) => text).join('')).toContain('synod: did not start\n       no\\x1b data\n');
});
