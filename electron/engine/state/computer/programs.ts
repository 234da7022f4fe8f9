/** Finds and starts the other programs of this computer: the shell, the SSH agent and client, a browser. */
import { type ChildProcessWithoutNullStreams, execFile, spawn } from 'node:child_process';
import { accessSync, constants, readdirSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, isAbsolute, join } from 'node:path';
import { tryOrNull } from '../basics/attempt.ts';
import { callerEnvironment } from './caller.ts';
import { folderFromEnv } from './folders.ts';
import { currentOsUser } from './own-user.ts';
import { currentOs } from './system.ts';

/** The name of a program's file. */
export const executableName = (name: string): string => (currentOs === 'windows' ? `${name}.exe` : name);

/** The OpenSSH client of Windows cannot share one connection between commands. */
export const canShareSshConnections = currentOs !== 'windows';

const userShell = () => callerEnvironment()['SHELL'] ?? '/bin/sh';

/**
 * Starts a command line of ssh_config in the user's shell, on Windows in `cmd`. `replacesShell`: it is one program,
 * which a signal should reach.
 */
export function startInShell(
  command: string,
  { replacesShell = false, timeoutMs = 0 } = {},
): ChildProcessWithoutNullStreams {
  const options = { env: callerEnvironment(), timeout: timeoutMs, windowsHide: true };
  if (currentOs === 'windows') return spawn(command, { ...options, shell: true });
  return spawn(userShell(), ['-c', replacesShell ? `exec ${command}` : command], options);
}

/** Windows spells it `Path`. `process.env` ignores case there, but the copy that a command sends does not. */
const callerPath = () => callerEnvironment()['PATH'] ?? callerEnvironment()['Path'] ?? '';

/** The first of these programs in PATH. Ignores relative folders, and the current one, where Windows would look first. */
export function findProgram(names: readonly string[], searchPath = callerPath()): string | null {
  const folders = searchPath.split(delimiter).filter(isAbsolute);
  return (
    folders.flatMap((folder) => names.map((name) => join(folder, executableName(name)))).find(isExecutable) ?? null
  );
}

function isExecutable(path: string): boolean {
  return tryOrNull(() => accessSync(path, constants.X_OK)) !== null;
}

const BROWSERS = {
  inPath: ['chromium', 'chromium-browser', 'google-chrome-stable', 'google-chrome', 'microsoft-edge', 'brave-browser'],
  mac: ['Google Chrome', 'Chromium', 'Microsoft Edge', 'Brave Browser'],
  windows: [
    'Google/Chrome/Application/chrome.exe',
    'Microsoft/Edge/Application/msedge.exe',
    'BraveSoftware/Brave-Browser/Application/brave.exe',
    'Chromium/Application/chrome.exe',
  ],
};

/** A browser of Chromium's family. */
export function findBrowser(): string | null {
  return findProgram(BROWSERS.inPath) ?? installedBrowsers().find(isExecutable) ?? null;
}

function installedBrowsers(): string[] {
  if (currentOs === 'linux') return [];
  if (currentOs === 'mac')
    return BROWSERS.mac.flatMap((name) =>
      ['/', homedir()].map((top) => join(top, `Applications/${name}.app/Contents/MacOS/${name}`)),
    );
  const folders = ['ProgramFiles', 'ProgramFiles(x86)', 'LOCALAPPDATA'].flatMap((name) => folderFromEnv(name) ?? []);
  return BROWSERS.windows.flatMap((path) => folders.map((folder) => join(folder, path)));
}

const PIPES = '\\\\.\\pipe\\';

/** The socket of the SSH agent that ssh would ask. On Windows that is OpenSSH's service, or else Pageant. */
export function defaultSshAgent(environment = callerEnvironment()): string | null {
  const named = environment['SSH_AUTH_SOCK'];
  if (named || currentOs !== 'windows') return named || null;
  const pipes = tryOrNull(() => readdirSync(PIPES)) ?? [];
  const name =
    pipes.find((pipe) => pipe === 'openssh-ssh-agent') ??
    pipes.find((pipe) => pipe.startsWith(`pageant.${currentOsUser().username}.`));
  return name === undefined ? null : `${PIPES}${name}`;
}

const LOGIN_SHELL_WITHIN_MS = 5000;

/**
 * An application that was started from a Mac's Dock has only the system's folders in PATH, so a ProxyCommand would not
 * find the user's programs. This takes PATH from a login shell, or leaves it if that does not answer.
 */
export async function adoptLoginPath(): Promise<void> {
  if (currentOs !== 'mac') return;
  const printed = await new Promise<string>((resolve) => {
    const options = { timeout: LOGIN_SHELL_WITHIN_MS, killSignal: 'SIGKILL' } as const;
    // Start-up files may print anything before it.
    const asked = execFile(userShell(), ['-ilc', 'echo; /usr/bin/env'], options, (_error, stdout) => resolve(stdout));
    asked.stdin?.end();
  });
  const path = printed.split('\n').findLast((line) => line.startsWith('PATH='));
  if (path !== undefined) process.env['PATH'] = path.slice('PATH='.length);
}

/** This process as a job of the shell. null: this system does not tell. `foreground`: -1 without a terminal. */
export function ownShellJob(): Record<'parent' | 'group' | 'foreground', number> | null {
  if (process.platform !== 'linux') return null;
  // Fields after the name (proc_pid_stat(5)): state, parent, group, session, terminal, foreground group.
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const [, parent, group, , , foreground] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return { parent: Number(parent), group: Number(group), foreground: Number(foreground) };
}

/** The window's program in a package, whose command line is in `distDir`. */
export function desktopExecutablePath(distDir: string): string {
  return join(distDir, '../..', { linux: 'synod', mac: 'MacOS/Synod', windows: 'Synod.exe' }[currentOs]);
}
