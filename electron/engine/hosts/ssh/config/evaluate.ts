/**
 * Evaluates ssh_config files for one host: which blocks apply (Host, Match), and which value comes first.
 * `settings.ts` interprets the values. Like OpenSSH, reads the files a second time if they contain `Match final`.
 *
 * Less strict than ssh in one point: only warns of unknown keywords, and does not check lines in blocks that do not
 * apply. So it accepts configurations for newer versions of OpenSSH.
 */
import { BlockList, isIP } from 'node:net';
import { encodingProblem } from '../../../../contract/basics/text-file.ts';
import { matchesSshPattern, matchesSshPatternList } from '../basics/patterns.ts';
import { ConfigError, withSourceLocation } from './config-error.ts';
import {
  type SshConfigSnapshot,
  type SshConfigFileLine,
  readIncludedSshConfig,
  sshConfigArgumentsOf,
} from './config-files.ts';
import { expandHostNameTokens, expandSshTokens } from './tokens.ts';

/** Keywords that Synod does not use: those of ssh_config(5), older ones that ssh still accepts, and those of vendors. */
const ignoredSshKeywords: ReadonlySet<string> = new Set(
  `addkeystoagent afstokenpassing applemultipath batchmode bindinterface canonicalizepermittedcnames
  casignaturealgorithms channeltimeout checkhostip cipher clearallforwardings compression compressionlevel
  connectionattempts controlmaster controlpath controlpersist dynamicforward enableescapecommandline enablesshkeysign
  escapechar exitonforwardfailure fallbacktorsh fingerprinthash forkafterauthentication forwardagent forwardx11
  forwardx11timeout forwardx11trusted gatewayports globalknownhostsfile2 gssapiauthentication gssapiclientidentity
  gssapidelegatecredentials gssapikexalgorithms gssapikeyexchange gssapirenewalforcesrekey gssapiserveridentity
  gssapitrustdns hashknownhosts hostbasedacceptedalgorithms hostbasedauthentication hostbasedkeytypes identityfile2
  ipqos kbdinteractivedevices keepalive kerberosauthentication kerberostgtpassing knownhostscommand localcommand
  localforward loglevel logverbose nohostauthenticationforlocalhost numberofpasswordprompts obscurekeystroketiming
  permitlocalcommand permitremoteopen preferredauthentications protocol protocolkeepalives proxyusefdpass rekeylimit
  remotecommand remoteforward requesttty rhostsauthentication rhostsrsaauthentication rsaauthentication
  securitykeyprovider sendenv sessiontype setenv setuptimeout stdinnull streamlocalbindmask streamlocalbindunlink
  syslogfacility tcpkeepalive tunnel tunneldevice updatehostkeys useblacklistedkeys usekeychain useprivilegedport
  userknownhostsfile2 useroaming usersh verifyhostkeydns versionaddendum visualhostkey warnweakcrypto xauthlocation`.split(
    /\s+/,
  ),
);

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
  ciphers: 'word',
  connecttimeout: 'word',
  globalknownhostsfile: 'words',
  hostkeyalgorithms: 'word',
  hostkeyalias: 'word',
  hostname: 'word',
  identitiesonly: 'word',
  identityagent: 'word',
  identityfile: 'each',
  ignoreunknown: 'word',
  kbdinteractiveauthentication: 'word',
  kexalgorithms: 'word',
  macs: 'word',
  passwordauthentication: 'word',
  pkcs11provider: 'word',
  port: 'word',
  proxycommand: 'rest',
  proxyjump: 'rest',
  pubkeyacceptedalgorithms: 'word',
  pubkeyauthentication: 'word',
  refuseconnection: 'word',
  requiredrsasize: 'word',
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
  pubkeyacceptedkeytypes: 'pubkeyacceptedalgorithms',
  smartcarddevice: 'pkcs11provider',
};

/** Match criteria that may have an empty value. */
const MAY_BE_EMPTY = new Set(['tagged', 'command']);

/** Values by keyword (lower case), in file order. Except for `each`, only the words of the first line that applies. */
export type RawSshSettings = Map<string, string[]>;

export class SshConfigEvaluation {
  readonly settings: RawSshSettings;
  /** The files contain `Match final`, so they must be read again with the final host name. */
  wantsFinalPass = false;
  /** Criteria of newer OpenSSH versions, with file and line. Their blocks were ignored. */
  readonly unknownCriteria = new Set<string>();
  /** Lines for this host whose keyword ssh does not know. They were ignored. */
  readonly unknownKeywords = new Set<string>();
  /** The Host and Match lines that apply. */
  readonly #applying = new Set<SshConfigFileLine>();
  readonly #originalHost: string;
  readonly #world: SshConfigSnapshot;
  /** The final host name. null: in the first pass. */
  readonly #finalHost: string | null;

  /** `settings`: values from the command line or the first pass, which take precedence. */
  constructor(asked: { host: string; settings: RawSshSettings; finalHost: string | null }, world: SshConfigSnapshot) {
    this.#originalHost = asked.host;
    this.settings = asked.settings;
    this.#finalHost = asked.finalHost;
    this.#world = world;
  }

  async run(lines = this.#world.linesFor(this.#finalHost ?? this.#originalHost)): Promise<void> {
    for (const line of lines) {
      try {
        await this.#heed(line, line.under === null || this.#applying.has(line.under));
      } catch (error) {
        throw ConfigError.at(line, error);
      }
    }
  }

  async #heed(line: SshConfigFileLine, mayApply: boolean): Promise<void> {
    if (line.keyword === 'host' || line.keyword === 'match') {
      const holds =
        line.keyword === 'host' ? this.#isHost(sshConfigArgumentsOf(line)) : await this.#matches(line, mayApply);
      if (holds && mayApply) this.#applying.add(line);
    } else if (line.keyword === 'include') {
      const included: SshConfigFileLine[] = [];
      await readIncludedSshConfig(line, this.#tokens(), this.#world, included);
      await this.run(included);
    } else if (mayApply) this.#set(line);
  }

  /** Compares the requested name, or the final one in the last pass. */
  #isHost(patterns: readonly string[]): boolean {
    const name = this.#finalHost ?? this.#originalHost;
    if (patterns.some((one) => one.startsWith('!') && matchesSshPattern(one.slice(1), name))) return false;
    const matching = patterns.filter((one) => !one.startsWith('!') && matchesSshPattern(one, name));
    assertDecoded(matching);
    return matching.length > 0;
  }

  #set(line: SshConfigFileLine): void {
    const name = olderNames[line.keyword] ?? line.keyword;
    const kind = keywords[name];
    if (kind === undefined) return this.#passOver(line);
    const words = sshConfigArgumentsOf(line);
    assertDecoded(words);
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

  #passOver(line: SshConfigFileLine): void {
    const ignored = this.settings.get('ignoreunknown')?.[0]?.toLowerCase() ?? '';
    if (ignoredSshKeywords.has(line.keyword) || matchesSshPatternList(ignored, line.keyword)) return;
    this.unknownKeywords.add(
      withSourceLocation(line, `"${line.written}" is not an ssh_config keyword, so the line is ignored`),
    );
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

  async #matches(line: SshConfigFileLine, mayApply: boolean): Promise<boolean> {
    const words = sshConfigArgumentsOf(line);
    let holds = mayApply;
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
      if (held === null && holds) this.unknownCriteria.add(withSourceLocation(line, `Match ${criterion}`));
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
        return matchesSshPatternList(argument.toLowerCase(), tokens.hostName.toLowerCase());
      case 'originalhost':
        return matchesSshPatternList(argument.toLowerCase(), this.#originalHost.toLowerCase());
      case 'user':
        return matchesSshPatternList(argument, tokens.user);
      case 'localuser':
        return matchesSshPatternList(argument, localUser);
      case 'exec':
        return await this.#world.succeeds(expandSshTokens(argument, tokens, this.#world));
      case 'tagged':
        return matchesOrEmpty(argument, this.settings.get('tag')?.[0] ?? '');
      case 'localnetwork':
        return isOnNetwork(argument, this.#world.addresses);
      // Synod only runs its own commands, which no configuration mentions.
      case 'sessiontype':
        return matchesSshPatternList(argument, 'exec');
      case 'command':
        return false;
      case 'version':
        return matchesSshPatternList(argument, await this.#world.sshVersion());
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
        this.#finalHost ?? (named === undefined ? this.#originalHost : expandHostNameTokens(named, this.#originalHost)),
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
  return text === '' ? pattern === '' : matchesSshPatternList(pattern, text);
}

function assertDecoded(words: readonly string[]): void {
  const problem = encodingProblem(words.join(''));
  if (problem !== null) throw new ConfigError(problem);
}

/**
 * `Match localnetwork`: tests whether this computer has an address in one of the networks. Pure.
 * `list`: comma-separated networks such as 10.0.0.0/8. `!` excludes a network. Throws ConfigError.
 */
function isOnNetwork(list: string, addresses: readonly string[]): boolean {
  const networks = list.split(',').map((text) => ({ isNegated: text.startsWith('!'), has: membersOf(text) }));
  const has = (network: { has: (address: string) => boolean }) => addresses.some(network.has);
  if (networks.some((network) => network.isNegated && has(network))) return false;
  return networks.some((network) => !network.isNegated && has(network));
}

function membersOf(text: string): (address: string) => boolean {
  const [address = '', bits] = text.replace(/^!/, '').split('/');
  const family = isIP(address);
  const prefix = bits === undefined ? (family === 6 ? 128 : 32) : Number(bits);
  if (family === 0 || !Number.isInteger(prefix) || prefix < 0 || prefix > (family === 6 ? 128 : 32))
    throw new ConfigError(`"${text}" is not a network`);
  const type = family === 6 ? 'ipv6' : 'ipv4';
  const network = new BlockList();
  network.addSubnet(address, prefix, type);
  return (one) => isIP(one) === family && network.check(one, type);
}
