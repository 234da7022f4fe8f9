/** Says why a script of `step-script.ts` failed, by its exit code. */

import { SshError } from '../../../hosts/ssh/basics/ssh-error.ts';
import { FailureError, type FailureFacts } from '../../../state/failures/failure.ts';
import { LOCK_LOST_EXIT_CODE } from './lock-fence.ts';
import { FOREIGN_FILE_EXIT_CODE } from './step-script.ts';

/** `what`: the files or the node that the script worked on. Errors that are not the script's are returned unchanged. */
export function scriptFailure(error: unknown, { host, what }: { host: string; what: string }): unknown {
  if (!(error instanceof SshError) || error.kind !== 'commandFailed') return error;
  const { exitCode, stderr } = error;
  const facts = { host, exitCode, stderr, command: 'sh -s (steps of the plan)' };
  const failed = (own: FailureFacts) => new FailureError({ ...facts, ...own }, { cause: error });
  const said = (stderr ?? '').trim().split('\n').at(-1) ?? '';
  if (error.isOutOfSpace)
    return failed({
      kind: 'diskFull',
      message: `There was no space left on the disk for ${what}. No partial file was installed.`,
      nextStep:
        'Free some space on that file system (`df -h` shows it), then run this again. It continues where it stopped.',
    });
  if (exitCode === LOCK_LOST_EXIT_CODE)
    return failed({
      kind: 'lockLost',
      message: `This operation lost its lock on ${host}. The lock was not renewed in time (this computer was asleep or disconnected), and another operation took it. That step changed nothing.`,
      nextStep: 'Check what the other console is doing, and run this again when it has finished.',
    });
  return failed({
    kind: exitCode === FOREIGN_FILE_EXIT_CODE ? 'foreignFiles' : 'stepFailed',
    message:
      exitCode === FOREIGN_FILE_EXIT_CODE ? `${said}. Nothing was overwritten.` : `A step failed (${what}): ${said}.`,
    nextStep: 'Fix the problem that the host reports, then run this again. It continues where it stopped.',
  });
}
