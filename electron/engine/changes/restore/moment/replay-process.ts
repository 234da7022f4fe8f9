/** Runs `synod-node replay`. A process of its own holds all keys in memory, and the engine does not link the node's machine. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import {
  type ReplayJob,
  type ReplayOutcome,
  replayLineSchema,
} from '../../../../../cluster-node/shared/contract/services/replay.ts';
import type { EngineResources } from '../../../state/computer/resources.ts';
import { FailureError } from '../../../state/failures/failure.ts';

/** The process has ended when this settles. Throws FailureError `notReplayed`. */
export async function runReplay(
  { nodeExecutable, nodeBundlePath }: Pick<EngineResources, 'nodeExecutable' | 'nodeBundlePath'>,
  job: ReplayJob,
  { signal, onSlot }: { readonly signal: AbortSignal; readonly onSlot: (slot: number) => void },
): Promise<ReplayOutcome> {
  const child = spawn(nodeExecutable, [nodeBundlePath, 'replay'], { signal, windowsHide: true });
  let notStarted = '';
  child.on('error', ({ message }) => (notStarted = message));
  const closed = new Promise((resolve) => child.on('close', resolve));
  const said = text(child.stderr).catch(() => '');
  child.stdin.on('error', () => undefined).end(JSON.stringify(job));
  let outcome: ReplayOutcome | undefined;
  for await (const printed of createInterface(child.stdout)) {
    const line = replayLineSchema.parse(JSON.parse(printed));
    if (line.kind === 'progress') onSlot(line.slot);
    else outcome = line;
  }
  const [stderr] = await Promise.all([said, closed]);
  signal.throwIfAborted();
  if (outcome !== undefined) return outcome;
  const ended = `it ended with ${child.signalCode ?? child.exitCode}`;
  const cause = notStarted || (child.signalCode === null && stderr.trim().split('\n').at(-1)) || ended;
  throw new FailureError({
    kind: 'notReplayed',
    command: `${nodeExecutable} ${nodeBundlePath} replay`,
    exitCode: child.exitCode,
    stderr,
    message: `This computer could not replay the log: ${cause}. Nothing was changed.`,
    nextStep:
      'It needs as much memory as a node, and space in the state folder for the log and twice the backup. Make room, then run this again.',
  });
}
