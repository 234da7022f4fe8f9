/**
 * Runs `synod-node replay` or `history` as a separate process, because it holds all keys in memory and the engine does
 * not link the node's state machine.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import type * as z from 'zod';
import {
  type ReplayJob,
  type ReplayOutcome,
  replayOutcomeSchema,
  replayProgressSchema,
} from '../../../../../../cluster-node/shared/contract/services/replay.ts';
import type { EngineResources } from '../../../../state/computer/resources.ts';
import { FailureError } from '../../../../state/failures/failure.ts';

export type ReplayProgram = Pick<EngineResources, 'nodeExecutable' | 'nodeBundlePath'>;

export interface ReplayObserver {
  readonly signal: AbortSignal;
  readonly onSlot: (slot: number) => void;
}

/** The process has ended when this settles. Throws FailureError `notReplayed`. */
export async function runReplay(program: ReplayProgram, job: ReplayJob, watch: ReplayObserver): Promise<ReplayOutcome> {
  const child = spawnReplayProcess(program, 'replay');
  return await child.ask(job, replayOutcomeSchema, watch).finally(child.end);
}

export function spawnReplayProcess({ nodeExecutable, nodeBundlePath }: ReplayProgram, command: 'replay' | 'history') {
  const child = spawn(nodeExecutable, [nodeBundlePath, command], { windowsHide: true });
  let notStarted = '';
  child.on('error', ({ message }) => (notStarted = message));
  child.stdin.on('error', () => undefined);
  const closed = new Promise<void>((resolve) => child.on('close', () => resolve()));
  const said = text(child.stderr).catch(() => '');
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const kill = () => void child.kill();

  /** Sends one line and reads its answer. Aborting ends the process. Throws FailureError `notReplayed`. */
  async function ask<T>(request: object, schema: z.ZodType<T>, watch?: ReplayObserver): Promise<T> {
    watch?.signal.throwIfAborted();
    watch?.signal.addEventListener('abort', kill);
    child.stdin.write(`${JSON.stringify(request)}\n`);
    try {
      for (let next = await lines.next(); !next.done; next = await lines.next()) {
        const line: unknown = JSON.parse(next.value);
        const progress = replayProgressSchema.safeParse(line);
        if (!progress.success) return schema.parse(line);
        watch?.onSlot(progress.data.slot);
      }
    } finally {
      watch?.signal.removeEventListener('abort', kill);
    }
    const [stderr] = await Promise.all([said, closed]);
    watch?.signal.throwIfAborted();
    const ended = `the process exited with ${child.signalCode ?? child.exitCode}`;
    const cause = notStarted || (child.signalCode === null && stderr.trim().split('\n').at(-1)) || ended;
    throw new FailureError({
      kind: 'notReplayed',
      command: `${nodeExecutable} ${nodeBundlePath} ${command}`,
      exitCode: child.exitCode,
      stderr,
      message: `This computer could not replay the log: ${cause}. Nothing was changed.`,
      nextStep:
        'The replay needs as much memory as a node, and space in the state directory for the log and twice the size of the backup. Free up memory or disk space, then run this again.',
    });
  }

  const end = () => {
    kill();
    return closed;
  };
  return { ask, end, closed };
}
