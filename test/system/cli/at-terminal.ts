/** The built `synod` at a terminal of its own, which util-linux's `script` makes, and a person who reads and types. */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { synodArguments } from '../../fixtures/built.ts';
import { until } from '../../fixtures/until.ts';
import { isBuilt, root } from '../../fixtures/cli/synod.ts';

const SCRIPT = '/usr/bin/script';
/** Empty: they can be had. */
export const noTerminals = !isBuilt ? 'needs a build (npm run build)' : existsSync(SCRIPT) ? '' : `needs ${SCRIPT}`;

export const CTRL_C = '\x03';
export const CTRL_D = '\x04';
export const CTRL_Z = '\x1a';

export interface Ended {
  /** As a shell sees it: 130 for one that Ctrl-C ended. */
  readonly code: number;
  readonly shown: string;
  readonly settingsBefore: string;
  readonly settingsAfter: string;
}

export interface AtTerminal {
  /** Waits until `question` is shown, after the last one, then types. */
  answer(question: string, typed: string | Buffer): Promise<void>;
  readonly ended: Promise<Ended>;
}

/**
 * `program`: what to run in its place, with its first arguments. `COLUMNS` in `env` sets the terminal's width; by default,
 * it is wide enough that no sentence is wrapped.
 */
export function synodAtTerminal(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  program: readonly string[] = [process.execPath, ...synodArguments()],
): AtTerminal {
  // The shell outlives a Ctrl-C that the terminal sends to all who are at it, to say how the command ended.
  const session = `trap : INT; stty cols ${env['COLUMNS'] ?? 400} rows 50; stty -g; "$@"; code=$?; echo; echo "ended $code"; stty -g`;
  const words = ['sh', '-c', session, 'sh', ...program, ...args].map((word) => `'${word.replaceAll("'", `'\\''`)}'`);
  const child = spawn(SCRIPT, ['-qfc', words.join(' '), '-E', 'always', '/dev/null'], {
    cwd: root,
    env: { ...process.env, TERM: 'xterm', ...env },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  let shown = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (shown += text));
  const closed = new Promise<void>((resolve) => child.on('close', () => resolve()));
  let readUpTo = 0;
  return {
    answer: async (question, typed) => {
      const at = () => shown.indexOf(question, readUpTo);
      await until(`"${question}" on the screen`, () => at() !== -1, 30_000).catch((error: Error) => {
        child.kill();
        throw new Error(`${error.message}. It shows:\n${shown}`);
      });
      readUpTo = at() + question.length;
      child.stdin.write(typed);
    },
    ended: closed.then(() => {
      const lines = shown.trim().split(/\r?\n/);
      const code = Number(/^ended (\d+)$/.exec(lines.at(-2) ?? '')?.[1]);
      return { code, shown, settingsBefore: lines[0] ?? '', settingsAfter: lines.at(-1) ?? '' };
    }),
  };
}
