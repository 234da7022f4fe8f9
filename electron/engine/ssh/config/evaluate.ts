/**
 * Evaluates ssh_config files for one host: which blocks apply (Host, Match), which files are included, and which
 * value comes first. `settings.ts` interprets the values. Like OpenSSH, reads the files a second time if they contain
 * `Match final`.
 *
 * Less strict than ssh in one point: does not check keywords that Synod does not use, and lines in blocks that do not
 * apply. So it accepts configurations for newer versions of OpenSSH.
 */
import { matchesPattern, matchesPatternList } from '../basics/patterns.ts';
import { ConfigError } from './config-error.ts';
import { isOnNetwork } from './networks.ts';
import { expandHostName, expandPath, expandTokens } from './tokens.ts';
import { argumentsOf, type ConfigLine, configLines } from './words.ts';
import type { ConfigWorld } from './world.ts';

/**
 * `word`: one word. `words`: several words on one line. `each`: one word on each of several lines. `rest`: the whole
 * rest of the line.
 */
const keywords: Readonly<Record<string, 'word' | 'words' | 'each' | 'rest'>> = {
  addressfamily: 'word',
  bindaddress: 'word',
  canonicaldomains: 'words',
  canonicalizefallbacklocal: 'word',
  canonicalizehostname: 'word',
  canonicalizemaxdots: 'word',
  certificatefile: 'each',
  connecttimeout: 'word',
  globalknownhostsfile: 'words',
  hostkeyalgorithms: 'word',
  hostkeyalias: 'word',
  hostname: 'word',
  identitiesonly: 'word',
  identityagent: 'word',
  identityfile: 'each',
  kbdinteractiveauthentication: 'word',
  passwordauthentication: 'word',
  pkcs11provider: 'word',
  port: 'word',
  proxycommand: 'rest',
  proxyjump: 'rest',
  pubkeyauthentication: 'word',
  refuseconnection: 'word',
  revokedhostkeys: 'words',
  serveralivecountmax: 'word',
  serveraliveinterval: 'word',
  stricthostkeychecking: 'word',
  tag: 'word',
  user: 'word',
  userknownhostsfile: 'words',
};

const olderNames: Readonly<Record<string, string>> = {
  challengeresponseauthentication: 'kbdinteractiveauthentication',
  skeyauthentication: 'kbdinteractiveauthentication',
  tisauthentication: 'kbdinteractiveauthentication',
  dsaauthentication: 'pubkeyauthentication',
  smartcarddevice: 'pkcs11provider',
};

/** Match criteria that may have an empty value. */
const MAY_BE_EMPTY = new Set(['tagged', 'command']);

/** Like ssh. Also ends files that include themselves. */
const MAX_INCLUDE_DEPTH = 16;

/** Values by keyword (lower case), in file order. Except for `each`, only the words of the first line that applies. */
export type RawSettings = Map<string, string[]>;

interface FileContext {
  path: string;
  kind: 'user' | 'system';
  depth: number;
  /** false in a block that does not apply. Then nothing in an included file applies either. */
  mayApply: boolean;
}

export class Evaluation {
  readonly settings: RawSettings;
  /** The files contain `Match final`, so they must be read again with the final host name. */
  wantsFinalPass = false;
  /** Criteria of newer OpenSSH versions, with file and line. Their blocks were ignored. */
  readonly unknownCriteria = new Set<string>();
  readonly #originalHost: string;
  readonly #world: ConfigWorld;
  /** The final host name. null: in the first pass. */
  readonly #finalHost: string | null;

  readonly #onHostNames: (names: readonly string[]) => void;

  /**
   * `settings`: values from the command line or the first pass, which take precedence. `onHostNames` is called with
   * the names in each Host line, even if it does not apply.
   */
  constructor(
    asked: {
      host: string;
      settings: RawSettings;
      finalHost: string | null;
      onHostNames?: (names: readonly string[]) => void;
    },
    world: ConfigWorld,
  ) {
    this.#onHostNames = asked.onHostNames ?? (() => {});
    this.#originalHost = asked.host;
    this.settings = asked.settings;
    this.#finalHost = asked.finalHost;
    this.#world = world;
  }

  async run(): Promise<void> {
    for (const file of this.#world.files) await this.#readFile({ ...file, depth: 0, mayApply: true });
  }

  async #readFile(place: FileContext): Promise<void> {
    if (place.depth > MAX_INCLUDE_DEPTH) throw new ConfigError(`${place.path}: too many nested Includes`);
    const text = await this.#world.read(place.path);
    if (text === null) return;
    let applies = place.mayApply;
    for (const line of configLines(text)) {
      try {
        if (line.keyword === 'host') applies = this.#isHost(wordsOf(line)) && place.mayApply;
        else if (line.keyword === 'match') applies = await this.#matches(line, place);
        else if (line.keyword === 'include') await this.#include(wordsOf(line), { ...place, mayApply: applies });
        else if (applies) this.#set(line);
      } catch (error) {
        if (!(error instanceof ConfigError) || error.message.includes(' line ')) throw error;
        throw new ConfigError(`${place.path} line ${line.number}: ${error.message}`, { cause: error });
      }
    }
  }

  /** Compares the requested name, or the final one in the last pass. */
  #isHost(patterns: readonly string[]): boolean {
    this.#onHostNames(patterns);
    const name = this.#finalHost ?? this.#originalHost;
    if (patterns.some((one) => one.startsWith('!') && matchesPattern(one.slice(1), name))) return false;
    return patterns.some((one) => !one.startsWith('!') && matchesPattern(one, name));
  }

  async #include(patterns: readonly string[], place: FileContext): Promise<void> {
    const folder = place.kind === 'user' ? `${this.#world.home}/.ssh` : '/etc/ssh';
    for (const pattern of patterns) {
      const path = this.#includedPath(pattern);
      if (path === null) continue;
      const found = await this.#world.glob(path.startsWith('/') ? path : `${folder}/${path}`);
      for (const one of found) await this.#readFile({ ...place, path: one, depth: place.depth + 1 });
    }
  }

  /** null: it contains a variable that is not set. Like ssh, ignores the line. */
  #includedPath(pattern: string): string | null {
    try {
      return expandPath(pattern, this.#tokens(), this.#world);
    } catch (error) {
      if (error instanceof ConfigError && /\$\{/.test(pattern)) return null;
      throw error;
    }
  }

  #set(line: ConfigLine): void {
    const name = olderNames[line.keyword] ?? line.keyword;
    const kind = keywords[name];
    if (kind === undefined) return;
    const words = wordsOf(line);
    if (kind === 'rest') {
      this.#setProxy(name, line.rest.replace(/^[ \t=]+/, ''));
      return;
    }
    const [first] = words;
    if (first === undefined || first === '') throw new ConfigError(`${line.keyword} has no value`);
    if (kind !== 'words' && words.length > 1) throw new ConfigError(`${line.keyword} takes one value`);
    const present = this.settings.get(name);
    if (present === undefined) this.settings.set(name, kind === 'words' ? words : [first]);
    else if (kind === 'each' && !present.includes(first)) present.push(first);
  }

  /**
   * ProxyJump and ProxyCommand exclude each other, so the first one counts. But after `ProxyJump none`, a
   * ProxyCommand still applies.
   */
  #setProxy(name: string, value: string): void {
    const jump = this.settings.get('proxyjump')?.[0];
    const isOpen = jump === undefined || (name === 'proxycommand' && jump.toLowerCase() === 'none');
    if (this.settings.has('proxycommand') || !isOpen) return;
    this.settings.set(name, [name === 'proxyjump' ? value.replace(/#.*$/, '').trimEnd() : value]);
  }

  async #matches(line: ConfigLine, place: FileContext): Promise<boolean> {
    const words = wordsOf(line);
    let holds = place.mayApply;
    let count = 0;
    for (let at = 0; at < words.length; at++) {
      // `host db1`, `host=db1` and `host = db1` mean the same.
      const [, not, name = '', value] = /^(!?)([^=]*)(?:=([\s\S]*))?$/.exec(words[at] ?? '') ?? [];
      const criterion = name.toLowerCase();
      const negated = not === '!';
      if (criterion === 'all') {
        if (count > 1 || at + 1 < words.length) throw new ConfigError('"all" cannot be combined with other criteria');
        return holds && !negated;
      }
      count += 1;
      if (criterion === 'final' || criterion === 'canonical') {
        this.wantsFinalPass ||= criterion === 'final' && !negated;
        if ((this.#finalHost !== null) === negated) holds = false;
        continue;
      }
      if (value === undefined && words[at + 1] === '=') at += 1;
      const argument = value ?? words[++at];
      if (argument === undefined || (argument === '' && !MAY_BE_EMPTY.has(criterion)))
        throw new ConfigError(`Match ${criterion} has no value`);
      // Like ssh, does not run the command if the result is already known.
      if (criterion === 'exec' && !holds) continue;
      const held = await this.#holds(criterion, argument);
      if (held === null && holds) this.unknownCriteria.add(`${place.path} line ${line.number}: Match ${criterion}`);
      if (held === null || held === negated) holds = false;
    }
    if (words.length === 0) throw new ConfigError('Match has no criteria');
    return holds;
  }

  /** null: unknown criterion. */
  async #holds(criterion: string, argument: string): Promise<boolean | null> {
    const { localUser } = this.#world;
    const tokens = this.#tokens();
    switch (criterion) {
      case 'host':
        return matchesPatternList(argument.toLowerCase(), tokens.hostName.toLowerCase());
      case 'originalhost':
        return matchesPatternList(argument.toLowerCase(), this.#originalHost.toLowerCase());
      case 'user':
        return matchesPatternList(argument, tokens.user);
      case 'localuser':
        return matchesPatternList(argument, localUser);
      case 'exec':
        return await this.#world.succeeds(expandTokens(argument, tokens, this.#world));
      case 'tagged':
        return matchesOrEmpty(argument, this.settings.get('tag')?.[0] ?? '');
      case 'localnetwork':
        return isOnNetwork(argument, this.#world.addresses);
      // Synod only runs its own commands, which no configuration mentions.
      case 'sessiontype':
        return matchesPatternList(argument, 'exec');
      case 'command':
        return false;
      case 'version':
        return matchesPatternList(argument, await this.#world.sshVersion());
      default:
        return null;
    }
  }

  /** Token values from the settings read so far. */
  #tokens() {
    const first = (name: string): string | undefined => this.settings.get(name)?.[0];
    const named = first('hostname');
    return {
      hostName:
        this.#finalHost ?? (named === undefined ? this.#originalHost : expandHostName(named, this.#originalHost)),
      originalHost: this.#originalHost,
      hostKeyAlias: first('hostkeyalias') ?? null,
      port: Number(first('port') ?? 22),
      user: first('user') ?? this.#world.localUser,
      jumpHost: '',
    };
  }
}

/** An empty text only matches an empty pattern. */
function matchesOrEmpty(pattern: string, text: string): boolean {
  return text === '' ? pattern === '' : matchesPatternList(pattern, text);
}

function wordsOf(line: ConfigLine): string[] {
  const words = argumentsOf(line.rest);
  if (words === null) throw new ConfigError('a quote is not closed');
  return words;
}
