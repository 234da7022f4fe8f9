import { execFile } from 'node:child_process';

const TIMEOUT_MS = 60 * 60_000;
const SHOWN_LINES = 8;

/** Returns what an installer has printed. A failure names the command, and has the end of its output. */
export function run(program: string, args: readonly string[], { cwd = '.', env = process.env } = {}): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { cwd, env, timeout: TIMEOUT_MS, maxBuffer: 2 ** 26 };
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      const said = `${stdout}${stderr}`.trim().split('\n').slice(-SHOWN_LINES).join('\n');
      const cause = error.code === 'ENOENT' ? 'is not installed' : `ended with ${error.code ?? error.signal}:\n${said}`;
      reject(new Error(`${program} ${cause}`, { cause: error }));
    });
    child.stdin?.end();
  });
}
