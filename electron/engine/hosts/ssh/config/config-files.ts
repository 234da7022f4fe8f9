/**
 * Reads ssh_config files into one list of lines, with included files in their place. A snapshot finds the lines that
 * can concern a host without visiting the blocks of other hosts, so that listing all hosts takes linear time.
 */
import { isAbsolute } from 'node:path';
import { systemSshDir } from '../../../state/computer/folders.ts';
import { ConfigError } from './config-error.ts';
import { expandSshConfigPath, type SshTokenValues } from './tokens.ts';
import { splitSshConfigArguments, type SshConfigLine, parseSshConfigLines } from './words.ts';
import type { SshConfigEnvironment } from './world.ts';

/** The same limit as in ssh. It also stops files that include themselves. */
const MAX_INCLUDE_DEPTH = 16;
/** A line takes up to a kilobyte of memory. */
const MAX_FILE_LINES = 200_000;

/** An Include with such a token names other files for each host. */
const TOKEN_OF_HOST = /%[Chjknpr]/;
const NO_HOST: SshTokenValues = {
  hostName: '',
  originalHost: '',
  hostKeyAlias: null,
  port: 22,
  user: '',
  jumpHost: '',
};

interface Source {
  readonly path: string;
  readonly kind: 'user' | 'system';
  readonly depth: number;
  /** The Host or Match line that must apply for this line to count. null: there is none. */
  readonly under: SshConfigFileLine | null;
}

export interface SshConfigFileLine extends SshConfigLine, Source {
  /** This line, or the Host blocks that enclose it, can match only hosts whose name has one of these prefixes. */
  prefixes: readonly string[];
}

/** The environment with a fixed snapshot of the configuration. It reads each file once. */
export interface SshConfigSnapshot extends SshConfigEnvironment {
  /** Names in the user's Host lines, without patterns, in file order. */
  readonly aliases: readonly string[];
  /** In file order. */
  readonly linesFor: (host: string) => SshConfigFileLine[];
}

/** Throws ConfigError. */
export async function sshConfigSnapshotOf(world: SshConfigEnvironment | SshConfigSnapshot): Promise<SshConfigSnapshot> {
  if ('linesFor' in world) return world;
  const lines: SshConfigFileLine[] = [];
  for (const file of world.files) await readLines({ ...file, depth: 0, under: null }, world, lines);
  const names = lines.flatMap((line) =>
    line.keyword === 'host' && line.kind === 'user' ? sshConfigArgumentsOf(line) : [],
  );
  const version = once(world.sshVersion);
  return {
    ...world,
    read: once(world.read),
    sshVersion: () => version(''),
    aliases: [...new Set(names)].filter((name) => !/[*?!]/.test(name)),
    linesFor: indexOf(lines),
  };
}

function once<T>(find: (key: string) => T): (key: string) => T {
  const found = new Map<string, T>();
  return (key) => found.getOrInsertComputed(key, find);
}

function indexOf(lines: readonly SshConfigFileLine[]): SshConfigSnapshot['linesFor'] {
  // Like ssh, heeds `Match final` even in a file that is included for other hosts.
  const prefixesOf = ({ keyword, prefixes }: SshConfigFileLine) =>
    keyword === 'match' || keyword === 'include' ? [''] : prefixes;
  const entries = lines.flatMap((line, at) => prefixesOf(line).map((prefix) => ({ prefix, line, at })));
  const byPrefix = Map.groupBy(entries, ({ prefix }) => prefix);
  return (host) => {
    const found = Array.from(
      { length: host.length + 1 },
      (_, length) => byPrefix.get(host.slice(0, length)) ?? [],
    ).flat();
    return [...new Set(found.sort((a, b) => a.at - b.at).map(({ line }) => line))];
  };
}

async function readLines(source: Source, world: SshConfigEnvironment, into: SshConfigFileLine[]): Promise<void> {
  const text = (await world.read(source.path)) ?? '';
  if (text.trimEnd().split('\n', MAX_FILE_LINES + 1).length > MAX_FILE_LINES)
    throw new ConfigError(`${source.path} has more than ${MAX_FILE_LINES.toLocaleString('en-US')} lines`);
  let block = source.under;
  for (const written of parseSshConfigLines(text)) {
    const beginsBlock = written.keyword === 'host' || written.keyword === 'match';
    const under: SshConfigFileLine | null = beginsBlock ? source.under : block;
    const line: SshConfigFileLine = { ...written, ...source, under, prefixes: under?.prefixes ?? [''] };
    if (line.keyword === 'host') {
      const own = sshConfigArgumentsOf(line).flatMap((word) => (word.startsWith('!') ? [] : word.split(/[*?]/, 1)));
      if (!own.includes('')) line.prefixes = own;
    }
    if (beginsBlock) block = line;
    if (line.keyword === 'include' && !TOKEN_OF_HOST.test(line.rest))
      await readIncludedSshConfig(line, NO_HOST, world, into);
    else into.push(line);
  }
}

/** Adds the lines of the files that an Include line names. Throws ConfigError. */
export async function readIncludedSshConfig(
  line: SshConfigFileLine,
  tokens: SshTokenValues,
  world: SshConfigEnvironment,
  into: SshConfigFileLine[],
) {
  const { kind, depth, under } = line;
  const folder = kind === 'user' ? `${world.home}/.ssh` : systemSshDir();
  for (const pattern of sshConfigArgumentsOf(line)) {
    let path: string;
    try {
      path = expandSshConfigPath(pattern, tokens, world);
    } catch (error) {
      // Like ssh, ignores a path with a variable that is not set.
      if (pattern.includes('${')) continue;
      throw ConfigError.at(line, error);
    }
    for (const found of await world.glob(isAbsolute(path) ? path : `${folder}/${path}`)) {
      if (depth === MAX_INCLUDE_DEPTH) throw new ConfigError(`too many nested Includes, more than ${depth}`, line);
      await readLines({ path: found, kind, depth: depth + 1, under }, world, into);
    }
  }
}

export function sshConfigArgumentsOf(line: SshConfigFileLine): string[] {
  const words = splitSshConfigArguments(line.rest);
  if (words === null) throw new ConfigError('a quote is not closed', line);
  return words;
}
