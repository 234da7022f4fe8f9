import { expect, it } from 'vitest';
import type { HostCheckResult } from '../../../../contract/changes/checks.ts';
import type { SshErrorKind } from '../../../../contract/model/failure-kinds.ts';
import { SshError } from '../../../hosts/ssh/basics/ssh-error.ts';
import type { OperationRun } from '../../../state/operations/operations.ts';
import { runHostFix } from './fix.ts';

const commands = ['sysctl vm.swappiness=1'];
const fix = { fixId: 'swappiness', title: 'Swap less', commands, undo: [] };
const request = { hostId: 'h-00000001', check: 'swap', fixId: 'swappiness', commands };
const swap = (verdict: HostCheckResult['verdict'], found: string): HostCheckResult => ({
  check: 'swap',
  verdict,
  found,
  nextStep: null,
  fix,
});

/** The result if the commands end with this error and the last check finds `after`. */
function outcomeOf(kind: SshErrorKind, after: HostCheckResult | undefined) {
  const inspects = [swap('warn', 'used'), after];
  const run: Pick<OperationRun, 'announce' | 'step'> = {
    announce: () => undefined,
    step: (_, action) => action({ progress: () => undefined }),
  };
  const poll = async () => inspects.shift();
  const execute = () => Promise.reject(new SshError({ kind, problem: 'cut off', host: 'alpha', nextStep: 'Look.' }));
  return runHostFix(run, { request, host: 'alpha', deeds: { poll, execute } });
}

it('an automatic fix of a host problem whose commands have an unknown outcome takes its result from checking the host again', async () => {
  expect(await outcomeOf('outcomeUnknown', swap('pass', 'hardly used'))).toBe('swap on alpha: hardly used.');
  await expect(outcomeOf('outcomeUnknown', swap('warn', 'used'))).rejects.toThrow(
    'The result of the commands is unknown, but the result for swap is still warn: used.',
  );
});

it('an automatic fix of a host problem ends as unknown if neither its commands nor checking the host again give a result', async () => {
  expect(await outcomeOf('outcomeUnknown', undefined)).toMatchObject({ state: 'unknown' });
  expect(await outcomeOf('outcomeUnknown', swap('unknown', 'no answer'))).toMatchObject({ state: 'unknown' });
});

it('an automatic fix of a host problem fails if its commands have failed, even if the host then passes the check', async () => {
  await expect(outcomeOf('commandFailed', swap('pass', 'hardly used'))).rejects.toThrow('cut off');
});
