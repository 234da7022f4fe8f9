/** What the simulated scripts share: their run on a host, their ends, and the lock's fence. */

import { LOCK_LOST_EXIT_CODE, type LockFence } from '../../../../electron/engine/changes/install/host/lock-fence.ts';
import { FOREIGN_FILE_EXIT_CODE } from '../../../../electron/engine/changes/install/host/step-script.ts';
import type { HostShellScript } from '../../../../electron/engine/hosts/port/script.ts';
import type { HostFiles } from './files.ts';
import type { SimulatedHost } from './host.ts';

export interface ScriptRun {
  readonly host: SimulatedHost;
  readonly files: HostFiles;
  /** The user that it runs as. */
  readonly user: string;
  /** Lets a moment pass. The script ends here if the host loses power meanwhile. */
  readonly pause: () => Promise<void>;
  /** Like `pause`, but it also ends here if the console is gone, as a script does that writes to a closed pipe. */
  readonly report: () => Promise<void>;
  /** Returns when the node has stopped. */
  readonly stopNode: (nodeId: string) => Promise<void>;
  /** For the call's `stdoutTo`. */
  readonly print: (bytes: string | Uint8Array) => void;
}

/** The script has ended with this exit code. The message is its last line of stderr. */
export class ScriptExit extends Error {
  readonly exitCode: number;

  constructor(exitCode: number, said: string) {
    super(said);
    this.exitCode = exitCode;
  }
}

export interface SimulatedScript {
  readonly script: object;
  /** It waits for the other scripts that do, as the real one does with flock. */
  readonly isExclusive: boolean;
  readonly act: (run: ScriptRun, input: never) => unknown;
}

type Act<Input, Output> = (run: ScriptRun, input: Input) => Output | Promise<Output>;

/** The types hold the implementation to the script's input and output. */
export function simulated<Input, Output>(
  script: HostShellScript<Input, Output>,
  act: NoInfer<Act<Input, Output>>,
): SimulatedScript {
  return { script, act, isExclusive: false };
}

export function exclusive<Input, Output>(
  script: HostShellScript<Input, Output>,
  act: NoInfer<Act<Input, Output>>,
): SimulatedScript {
  return { script, act, isExclusive: true };
}

export const inTheWay = (said: string) => new ScriptExit(FOREIGN_FILE_EXIT_CODE, said);

export function checkFence(files: HostFiles, fence: LockFence | null | undefined): void {
  if (!fence) return;
  const lock = files.text(fence.path);
  if (lock === undefined ? fence.mayVanish : lock.includes(`\n  "token": "${fence.token}",\n`)) return;
  throw new ScriptExit(LOCK_LOST_EXIT_CODE, 'this operation no longer holds the lock on this host');
}
