/** Compares our evaluation of ssh_config with `ssh -G`, for random configurations and for typical mistakes. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';
import { formatJumpHosts } from '../../../../electron/engine/hosts/ssh/config/jumps.ts';
import { resolveSshSettings, type SshSettings } from '../../../../electron/engine/hosts/ssh/config/settings.ts';
import {
  type SshConfigEnvironment,
  localSshConfigEnvironment,
} from '../../../../electron/engine/hosts/ssh/config/world.ts';

/** Each seed starts five processes. */
const SEEDS = Number(process.env['SYNOD_CONFIG_SEEDS'] ?? 15);
/** Path of a different OpenSSH to compare with. */
const SSH = process.env['SYNOD_CONFIG_SSH'] ?? '/usr/bin/ssh';
const hasSsh = existsSync(SSH);
const version = hasSsh ? (/OpenSSH_([\d.]+)/.exec(spawnSync(SSH, ['-V'], { encoding: 'utf8' }).stderr)?.[1] ?? '') : '';
/** This version supports everything that Synod reads. Older ones refuse some of it or treat it differently. */
const isNewest = version.localeCompare('10.3', 'en', { numeric: true }) >= 0;
const folder = mkdtempSync(join(tmpdir(), 'synod-config-'));
afterAll(() => rmSync(folder, { recursive: true }));
const path = join(folder, 'config');
const environment = {
  ...process.env,
  SYNOD_TEST: '/from/environment',
  USER_OF_TEST: 'kim',
  EXTRA: join(folder, 'extra'),
};
const world: SshConfigEnvironment = localSshConfigEnvironment({
  files: [{ path, kind: 'user' }],
  home: userInfo().homedir,
  environment,
  sshVersion: async () => `OpenSSH_${version}p1`,
});

/** The lines of `ssh -G` that Synod uses. null: ssh refused the configuration. */
function oracle(host: string): Record<string, string[]> | null {
  const { status, stdout } = spawnSync(SSH, ['-G', '-F', path, host], { encoding: 'utf8', env: environment });
  if (status !== 0) return null;
  const said: Record<string, string[]> = {};
  // The default paths of this OpenSSH are not compared.
  const usual = stdout
    .trim()
    .replace(/ \S+\/(ssh_known_hosts2?)\b/g, ' /etc/ssh/$1')
    .split('\n');
  for (const line of usual) {
    const [keyword = '', ...words] = line.split(' ');
    (said[keyword] ??= []).push(words.join(' '));
  }
  return said;
}

/** Our result in the same format. IdentityFile is compared separately, because ssh prints it without expanding it. */
function printed(settings: SshSettings): Record<string, string[]> {
  const one = (keyword: string, value: string | number | null) =>
    value === null ? {} : { [keyword]: [String(value)] };
  const files = (names: readonly string[]) => (names.length === 0 ? 'none' : names.join(' '));
  return {
    ...one('hostname', settings.hostName),
    ...one('user', settings.user),
    ...one('port', settings.port),
    ...one('identitiesonly', settings.identitiesOnly ? 'yes' : 'no'),
    ...one('hostkeyalias', settings.hostKeyAlias),
    ...one('userknownhostsfile', files(settings.userKnownHostsFiles)),
    ...one('globalknownhostsfile', files(settings.globalKnownHostsFiles)),
    ...one('proxyjump', settings.proxyJump.length === 0 ? null : formatJumpHosts(settings.proxyJump)),
    ...one('connecttimeout', settings.connectTimeoutS),
    ...one('serveraliveinterval', settings.serverAliveIntervalS ?? 0),
    ...one('serveralivecountmax', settings.serverAliveCountMax),
  };
}

function compared(said: Record<string, string[]>): Record<string, string[]> {
  const names = [
    'hostname',
    'user',
    'port',
    'identitiesonly',
    'hostkeyalias',
    'userknownhostsfile',
    'globalknownhostsfile',
  ];
  const more = ['proxyjump', 'connecttimeout', 'serveraliveinterval', 'serveralivecountmax'];
  const isDefault = (name: string): boolean => name === 'connecttimeout' && said[name]?.[0] === 'none';
  return Object.fromEntries(
    [...names, ...more].flatMap((name) => (said[name] && !isDefault(name) ? [[name, said[name]]] : [])),
  );
}

/** mulberry32: the same seed gives the same configuration. */
function randomOf(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

const hosts = ['db1', 'db2.lan', 'DB1', 'gate', '10.0.0.7'];
const patterns = ['db1', 'db?', 'db*', '*', '!db2.lan', '*.lan', '10.0.0.*', 'gate', '!gate', 'DB1', '"db1"'];
const matches = [
  'all',
  'final all',
  'canonical',
  'final host db*',
  'host db*,!db1',
  '!host gate',
  'originalhost db1,gate',
];
const moreMatches = [
  'user ops',
  `localuser ${userInfo().username}`,
  'exec "test %n = db1"',
  'host=*.internal user root',
];
const newestMatches = [
  'localnetwork 127.0.0.0/8',
  '!localnetwork 192.0.2.0/24,127.0.0.0/8',
  'tagged prod',
  'tagged ""',
  'command "rsync *"',
  `version "OpenSSH_${version}*"`,
  'version OpenSSH_7*',
  'exec \'test "%n" = "db1"\'',
  'exec "test \\"a b\\" = \\"a b\\""',
  'host=db1 !user=ops',
];
const newestLines = [
  'User adm-%n',
  'User ${USER_OF_TEST}',
  'Tag prod',
  'Include %d/none ${EXTRA}/2.conf',
  'RefuseConnection no',
];
const lines = [
  'HostName %h.internal',
  'hostname = gate.example',
  'User ops',
  'User=root # why',
  'Port 2200',
  'Port = "2201"',
];
const files = ['IdentityFile ~/.ssh/id_%r', 'IdentityFile "~/a b"', 'identityfile ~/.ssh/%h', 'IdentityFile none'];
const others = ['IdentitiesOnly yes', 'IdentitiesOnly no', 'HostKeyAlias Alias-%h', 'UserKnownHostsFile ~/k1 "%d/k 2"'];
const proxies = [
  'ProxyJump ops@gate:2222',
  'ProxyJump none',
  'ProxyJump a,b:22 # x',
  'ProxyJump %r@gate-%n:2222',
  'ProxyCommand none',
  'ProxyCommand nc %h',
];
const rest = [
  'GlobalKnownHostsFile none',
  'ConnectTimeout 1m30s',
  'ServerAliveInterval 7',
  'ServerAliveCountMax 9',
  '',
];
const odd = [
  '\tUser\tlee',
  'UserKnownHostsFile=none',
  '# User nobody',
  'User "li"',
  '  Include extra/*.conf',
  'Include none-there',
];

const newest = isNewest ? newestLines : [];

function randomConfig(random: () => number, depth = 0): string {
  const pick = (from: readonly string[]): string => from[Math.floor(random() * from.length)] ?? '';
  const block = (): string => {
    const body = Array.from({ length: 1 + Math.floor(random() * 4) }, () =>
      pick([...lines, ...files, ...others, ...proxies, ...rest, ...(depth === 0 ? [...odd, ...newest] : [])]),
    );
    const names = Array.from({ length: 1 + Math.floor(random() * 3) }, () => pick(patterns));
    const head =
      random() < 0.6
        ? `Host ${names.join(' ')}`
        : `Match ${pick([...matches, ...moreMatches, ...(isNewest ? newestMatches : [])])}`;
    return `${random() < 0.15 ? '' : head}\n${body.map((line) => `  ${line}`).join('\n')}\n`;
  };
  return Array.from({ length: 1 + Math.floor(random() * 6) }, block).join('');
}

let compares = 0;

async function differenceOf(seed: number): Promise<unknown> {
  const random = randomOf(seed);
  mkdirSync(join(folder, 'extra'), { recursive: true });
  writeFileSync(path, randomConfig(random).replaceAll('extra/', `${folder}/extra/`));
  for (const name of ['1.conf', '2.conf', 'no']) writeFileSync(join(folder, 'extra', name), randomConfig(random, 1));
  for (const host of hosts) {
    const said = oracle(host);
    const ours = await resolveSshSettings(host, {}, world).catch((error: Error) => error);
    if (said === null) continue;
    compares += 1;
    if (!(ours instanceof Error) && ours.refusal !== null) return { seed, host, refusal: ours.refusal };
    if (ours instanceof Error) return { seed, host, error: ours.message };
    const tokens = { '%r': ours.user, '%h': ours.hostName, '%n': host, '~': world.home };
    const expand = (text: string): string => text.replace(/%[rhn]|~/g, (token) => tokens[token as '~']);
    const [expected, got] = [compared(said), printed(ours)];
    if (expected['proxyjump']) expected['proxyjump'] = expected['proxyjump'].map(expand);
    if (!isDeepStrictEqual(expected, got)) return { seed, host, expected, got };
    const expanded = said['identityfile']?.filter((file) => file !== 'none').map(expand);
    const isUsual = ours.identityFiles === null;
    if (!isUsual && JSON.stringify(expanded ?? []) !== JSON.stringify(ours.identityFiles))
      return { seed, host, expected: expanded, got: ours.identityFiles };
  }
  return null;
}

async function resolved(config: string, host: string): Promise<SshSettings> {
  writeFileSync(path, config);
  return await resolveSshSettings(host, {}, world);
}

describe('the ssh_config parser', () => {
  it(`agrees with ssh -G on ${SEEDS} random configurations`, async ({ skip }) => {
    if (!hasSsh) return skip('skipped: no ssh here to compare with');
    for (let seed = 1; seed <= SEEDS; seed++) expect(await differenceOf(seed)).toBeNull();
    // Configurations that ssh refuses are not compared. Most must not be refused.
    expect(compares).toBeGreaterThan(SEEDS * hosts.length * 0.7);
  }, 600_000);

  it('is compared with ssh -G by a check that detects a wrong result', async ({ skip }) => {
    if (!hasSsh) return skip('skipped: no ssh here to compare with');
    // Negative control: an evaluation in which the last value counts.
    writeFileSync(path, 'Host db1\n User ops\nHost *\n User root\n');
    const said = oracle('db1');
    writeFileSync(path, 'Host *\n User root\nHost db1\n User ops\n');
    expect(compared(said ?? {})).not.toEqual(printed(await resolveSshSettings('db1', {}, world)));
  });

  it('expands the paths of keys and agents as ssh does', async ({ skip }) => {
    if (!hasSsh) return skip('skipped: no ssh here to compare with');
    const config = `Host db1
  HostName db1.example
  User ops
  Port 2200
  HostKeyAlias Alias
  ProxyCommand false
  IdentityFile ~/%r@%h-%n:%p
  IdentityFile %d/%u-%i-%L-%l-%k-%%
  IdentityFile \${SYNOD_TEST}/key
  IdentityFile /%C`;
    const { identityFiles } = await resolved(config, 'db1');
    const { stderr } = spawnSync(SSH, ['-v', '-F', path, 'db1', 'true'], { encoding: 'utf8', env: environment });
    const tried = [...stderr.matchAll(/identity file (.*) type -?\d+/g)].map(([, file]) => file ?? '');
    expect(identityFiles).toEqual(tried.filter((file) => !file.endsWith('-cert')));
    expect(identityFiles?.[1]).toContain(hostname().split('.')[0]);
  });

  it('resolves IdentityAgent, including environment variables and tokens', async () => {
    const agentOf = async (value: string) => (await resolved(`IdentityAgent ${value}`, 'x')).identityAgent;
    expect(await agentOf('SSH_AUTH_SOCK')).toBeNull();
    expect(await agentOf('none')).toBe('none');
    expect(await agentOf('$SYNOD_TEST')).toBe('/from/environment');
    expect(await agentOf('${SYNOD_TEST}/%r')).toBe(`/from/environment/${userInfo().username}`);
    expect(await agentOf('"~/my agent.sock"')).toBe(`${world.home}/my agent.sock`);
  });

  it('expands the tokens of a ProxyCommand, and leaves shell syntax alone', async () => {
    const { proxyCommand } = await resolved('ProxyCommand nc -X "5" %h %p # $HOME %%', 'db1');
    expect(proxyCommand).toBe('nc -X "5" db1 22 # $HOME %');
  });

  it("lets the operator's explicit options override the file", async () => {
    writeFileSync(path, 'User ops\nPort 2200\nProxyJump gate\nHostName other\n');
    const overrides = { user: 'me', port: 22, proxyJump: 'none', hostName: 'fe80::1%eth0' };
    const settings = await resolveSshSettings('db1', overrides, world);
    expect(settings).toMatchObject({ user: 'me', port: 22, proxyJump: [], hostName: 'fe80::1%eth0' });
  });

  it('canonicalizes a short host name, and matches later blocks against the full one', async () => {
    const config =
      'CanonicalizeHostname yes\nCanonicalDomains a.example b.example\nMatch final host *.b.example\n User ops\n';
    writeFileSync(path, config);
    const resolves = async (name: string) => name === 'db1.b.example';
    expect(await resolveSshSettings('db1', {}, { ...world, resolves })).toMatchObject({
      hostName: 'db1.b.example',
      user: 'ops',
    });
    expect(await resolveSshSettings('db2', {}, { ...world, resolves })).toMatchObject({
      hostName: 'db2',
      user: world.localUser,
    });
  });

  it('supports the Match criteria of newer OpenSSH, and wildcards in Include', async () => {
    const here = { ...world, addresses: ['10.1.2.3', 'fe80::1'], sshVersion: async () => 'OpenSSH_10.0p2' };
    const userOf = async (config: string) => {
      writeFileSync(path, `${config}\n User it\nMatch all\n User other\n`);
      return (await resolveSshSettings('db1', {}, here)).user;
    };
    const holds = ['localnetwork 10.0.0.0/8', 'localnetwork fe80::/10', 'version OpenSSH_10*', 'sessiontype exec'];
    for (const criterion of holds) expect([criterion, await userOf(`Match ${criterion}`)]).toEqual([criterion, 'it']);
    const fails = [
      'localnetwork 192.168.0.0/16',
      'localnetwork !10.1.0.0/16,10.0.0.0/8',
      'command "rsync *"',
      'tagged x',
    ];
    for (const criterion of fails)
      expect([criterion, await userOf(`Match ${criterion}`)]).toEqual([criterion, 'other']);
    expect(await userOf('Host db1\n Tag prod\nMatch tagged prod')).toBe('it');
    await expect(userOf('Match localnetwork office')).rejects.toThrow('"office" is not a network');
    mkdirSync(join(folder, 'd/folder'), { recursive: true });
    for (const name of ['a1', 'b1', '[x]']) writeFileSync(join(folder, 'd', name), `User ${name}\n`);
    expect(await resolved(`Include ${folder}/d/[!a]?\nInclude ${folder}/d/*`, 'db1')).toMatchObject({ user: 'b1' });
    expect(await resolved(`Include ${folder}/d/[a-c]*`, 'db1')).toMatchObject({ user: 'a1' });
  });

  it('uses a ProxyCommand after "ProxyJump none", unless the operator asks for a direct connection', async () => {
    const config = 'Host db1\n ProxyJump none\nHost *\n ProxyCommand nc %h %p\n';
    expect(await resolved(config, 'db1')).toMatchObject({ proxyJump: [], proxyCommand: 'nc db1 22' });
    expect(await resolveSshSettings('db1', { proxyJump: 'none' }, world)).toMatchObject({ proxyCommand: null });
  });

  it('treats ConnectTimeout 0 as no timeout', async () => {
    expect(await resolved('ConnectTimeout 0', 'db1')).toMatchObject({ connectTimeoutS: null });
  });

  it('names the file and line of an error', async () => {
    for (const [line, what] of [
      ['User', 'user has no value'],
      ['User a b', 'user takes one value'],
      ['User "a', 'a quote is not closed'],
      ['Match user', 'Match user has no value'],
      ['Match host a all host b', '"all"'],
    ] as const)
      await expect(resolved(`Host *\n ${line}\n`, 'db1')).rejects.toThrow(new RegExp(`config line 2: ${what}`));
    await expect(resolved('Port 70000', 'db1')).rejects.toThrow('Port "70000"');
    await expect(resolved('IdentityFile ${NO_SUCH_VARIABLE}/x', 'db1')).rejects.toThrow('NO_SUCH_VARIABLE');
    await expect(resolved(`Include ${path}`, 'db1')).rejects.toThrow('too many nested Includes');
  });

  it('skips keywords and Match criteria that it does not know, and lists the skipped blocks', async () => {
    const config = 'WarnWeakCrypto no\nMatch host db* !tomorrow x\n User later\nMatch all\n User ops\n';
    expect(await resolved(config, 'db1')).toMatchObject({
      user: 'ops',
      unknownCriteria: [`${path} line 2: Match tomorrow`],
    });
    expect(await resolved(config, 'web')).toMatchObject({ user: 'ops', unknownCriteria: [] });
  });

  it('does not run a Match exec command if an earlier criterion has failed', async () => {
    const marker = join(folder, 'ran');
    await resolved(`Match host other exec "touch ${marker}"\n User x\n`, 'db1');
    expect(existsSync(marker)).toBe(false);
  });
});
