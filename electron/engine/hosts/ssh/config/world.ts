/** The environment for evaluating ssh_config: this computer, its user and files. Tests use a different one. */
import { execFile } from 'node:child_process';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { lstat, readdir, readFile } from 'node:fs/promises';
import { homedir, hostname, networkInterfaces } from 'node:os';
import { join, parse, sep } from 'node:path';
import { decodeText } from '../../../../contract/basics/text-file.ts';
import { callerEnvironment } from '../../../state/computer/caller.ts';
import { systemSshDir } from '../../../state/computer/folders.ts';
import { currentOsUser } from '../../../state/computer/own-user.ts';
import { findProgram, startInShell } from '../../../state/computer/programs.ts';

export interface SshConfigEnvironment {
  /** Configuration files in the order in which they are read. The first value counts. */
  files: readonly { path: string; kind: 'user' | 'system' }[];
  home: string;
  /** Home folder of another user. null: unknown. */
  homeOf: (user: string) => string | null;
  localUser: string;
  uid: number;
  localHostname: string;
  environment: Readonly<Record<string, string | undefined>>;
  /** null: the file does not exist. */
  read: (path: string) => Promise<string | null>;
  /** Existing paths that match the pattern, sorted. */
  glob: (pattern: string) => Promise<string[]>;
  /** Runs the command of a `Match exec`. Returns true for exit code 0. */
  succeeds: (command: string) => Promise<boolean>;
  /** Addresses of this computer. */
  addresses: readonly string[];
  /** "OpenSSH_9.2p1". Empty: ssh is not installed. */
  sshVersion: () => Promise<string>;
  /** True if the name has an address. */
  resolves: (name: string) => Promise<boolean>;
}

/** This computer. `overrides` replaces parts of it. */
export function localSshConfigEnvironment(overrides: Partial<SshConfigEnvironment> = {}): SshConfigEnvironment {
  const home = overrides.home ?? homedir();
  const { username, uid } = currentOsUser();
  return {
    files: [
      { path: join(home, '.ssh/config'), kind: 'user' },
      { path: join(systemSshDir(), 'ssh_config'), kind: 'system' },
    ],
    home,
    homeOf: (user) => (user === username ? home : homeInPasswd(user)),
    localUser: username,
    uid,
    localHostname: hostname(),
    read: readIfPresent,
    glob: expandGlob,
    succeeds,
    addresses: Object.values(networkInterfaces()).flatMap((all) => all?.map(({ address }) => address) ?? []),
    sshVersion,
    resolves: async (name) =>
      await lookup(name).then(
        () => true,
        () => false,
      ),
    ...overrides,
    get environment() {
      return overrides.environment ?? callerEnvironment();
    },
  };
}

/** Does not find users of a directory service. */
function homeInPasswd(user: string): string | null {
  if (!existsSync('/etc/passwd')) return null;
  const lines = readFileSync('/etc/passwd', 'utf8').split('\n');
  return lines.find((line) => line.startsWith(`${user}:`))?.split(':')[5] ?? null;
}

export async function readIfPresent(path: string): Promise<string | null> {
  try {
    return decodeText(await readFile(path));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // Like ssh, ignores folders among included files.
    if (code === 'ENOENT' || code === 'ENOTDIR' || code === 'EISDIR') return null;
    throw error;
  }
}

async function succeeds(command: string): Promise<boolean> {
  const child = startInShell(command, { timeoutMs: 10_000 });
  child.stdin.end();
  for (const output of [child.stdout, child.stderr]) output.resume();
  try {
    const [code] = (await once(child, 'exit')) as [number | null];
    return code === 0;
  } catch {
    return false;
  } finally {
    // A program that the command left running would hold these pipes open, and keep this process from exiting.
    for (const output of [child.stdout, child.stderr]) output.destroy();
  }
}

async function sshVersion(): Promise<string> {
  const ssh = findProgram(['ssh']);
  if (ssh === null) return '';
  return new Promise((resolve) => {
    execFile(ssh, ['-V'], { timeout: 10_000, windowsHide: true }, (_error, _stdout, stderr) =>
      resolve(/^OpenSSH_[^\s,]+/.exec(stderr)?.[0] ?? ''),
    );
  });
}

/**
 * glob(3) for Include lines: `*`, `?` and `[a-c]` within one part of an absolute path. Hidden files only match if the
 * pattern starts with a dot.
 */
async function expandGlob(pattern: string): Promise<string[]> {
  const { root } = parse(pattern);
  const parts = pattern.slice(root.length).replaceAll(sep, '/').split('/');
  let found = [root || '.'];
  for (const part of parts.filter((name) => name !== '')) {
    const pattern = patternOf(part);
    const fits = (name: string) => pattern?.test(name) && (part.startsWith('.') || !name.startsWith('.'));
    // A plain name needs no listing, which would be repeated for each of many Include lines.
    const namesIn = (folder: string) =>
      pattern === null ? lstat(join(folder, part)).then(() => [part]) : readdir(folder).then((all) => all.filter(fits));
    const grown = await Promise.all(
      found.map(async (folder) => (await namesIn(folder).catch(() => [])).map((name) => join(folder, name))),
    );
    found = grown.flat();
  }
  return found.sort();
}

/** null: it contains no pattern. */
function patternOf(part: string): RegExp | null {
  if (!/[*?[]/.test(part)) return null;
  const source = part.replace(/\[(!?)([^\]]+)\]|[\s\S]/g, (one, not: string | undefined, set: string | undefined) => {
    if (set !== undefined) return `[${not === '!' ? '^' : ''}${set.replace(/[\\^[]/g, '\\$&')}]`;
    return one === '*' ? '.*' : one === '?' ? '.' : RegExp.escape(one);
  });
  return new RegExp(`^${source}$`, 'su');
}
