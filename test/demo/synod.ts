/** Starts the built `synod` command as a person would, and reads its one JSON object. */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { synodArguments } from '../fixtures/built.ts';
import { lightCommand } from '../fixtures/light.ts';
import { Synod } from '../released/synod.ts';

export const root = fileURLToPath(new URL('../..', import.meta.url));
export const isBuilt = existsSync(join(root, 'dist/build.json'));

export interface RunningCommand {
  readonly process: ChildProcess;
  /** The first line on stdout, parsed; rejects with what was said on stderr when there is none. */
  readonly firstObject: Promise<Record<string, unknown>>;
  /** Resolves with the exit code. */
  readonly exited: Promise<number>;
  readonly said: () => string;
}

export function startSynod(args: readonly string[], env: NodeJS.ProcessEnv = {}, script?: string): RunningCommand {
  const child = spawn(process.execPath, [...synodArguments(script), ...args], {
    cwd: root,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let said = '';
  child.stderr.on('data', (chunk: Buffer) => (said += chunk));
  const exited = new Promise<number>((resolve) => child.on('close', (code) => resolve(code ?? -1)));
  const lines = createInterface({ input: child.stdout });
  const firstObject = new Promise<Record<string, unknown>>((resolve, reject) => {
    lines.once('line', (line) => {
      try {
        resolve(JSON.parse(line) as Record<string, unknown>);
      } catch (error) {
        reject(error);
      }
    });
    void exited.then((code) => reject(new Error(`synod ${args.join(' ')} ended with ${code} and said:\n${said}`)));
  });
  firstObject.catch(() => {});
  return { process: child, firstObject, exited, said: () => said };
}

export interface Answer {
  readonly code: number;
  /** The first line on stdout, parsed; empty when there is none. */
  readonly result: Record<string, unknown>;
  readonly said: string;
}

/**
 * Runs commands with `--json` on the folder `state` in `folder`, one after the other in one process, which saves most of their
 * time. Each still opens and closes an engine of its own. They have no standard input and get no signals.
 */
export function commandsIn(
  folder: string,
  script = lightCommand,
): { run: (...args: string[]) => Promise<Answer>; close: () => void } {
  const synod = new Synod(script, folder);
  return {
    async run(...args) {
      const { exitCode, stdout, stderr } = await synod.callQuickly([
        '--state',
        join(folder, 'state'),
        '--json',
        ...args,
      ]);
      const result = JSON.parse(stdout.split('\n')[0] || '{}') as Record<string, unknown>;
      return { code: exitCode, result, said: stderr };
    },
    close: () => synod.close(),
  };
}
