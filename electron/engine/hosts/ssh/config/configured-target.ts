/** Determines from the SSH configuration how Synod logs in to a host and its jump hosts. */
import { join } from 'node:path';
import { defaultSshAgent } from '../../../state/computer/programs.ts';
import { SshError } from '../basics/ssh-error.ts';
import {
  type AuthChoice,
  type LoginSecrets,
  type OpenSshLogin,
  type SshAuth,
  type SshTarget,
  type SshTransport,
  defaultKeyFiles,
  type SshProxy,
} from '../basics/target.ts';
import { ConfigError } from './config-error.ts';
import { formatJumpHosts } from './jumps.ts';
import { resolveSshSettings, type SshOverrides, type SshSettings } from './settings.ts';
import { expandTilde } from './tokens.ts';
import type { SshConfigEnvironment } from './world.ts';

const DEFAULT_SECURITY_KEYS = ['id_ecdsa_sk', 'id_ed25519_sk'];

export interface SshTargetRequest {
  /** The host's name for ssh: an alias in the configuration, or an address. */
  alias: string;
  /** Name in the fleet. */
  name?: string | undefined;
  overrides: SshOverrides;
  auth: AuthChoice;
  /** Default: `builtin`. */
  transport?: SshTransport | undefined;
}

/** Maximum number of jump hosts. Also ends a chain that leads back to itself. */
const MAX_HOPS = 8;

/** Throws SshError `badConfiguration`. */
export async function resolveSshTarget(
  request: SshTargetRequest,
  secrets: LoginSecrets,
  world: SshConfigEnvironment,
): Promise<SshTarget> {
  const { auth: given } = request;
  const auth = given.kind === 'key' ? { ...given, path: expandTilde(given.path, world) } : given;
  try {
    return await targetOf({ ...request, auth }, { secrets, world, hops: 0, transport: request.transport ?? 'builtin' });
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new SshError({
      kind: 'badConfiguration',
      host: request.name ?? request.alias,
      problem: `the SSH configuration of this computer cannot be used for this host: ${error.message}`,
      nextStep: `Correct the configuration (ssh -G '${request.alias}' shows what ssh reads) and check the host again; the host was not contacted.`,
      cause: error,
    });
  }
}

interface Deps {
  secrets: LoginSecrets;
  world: SshConfigEnvironment;
  /** Number of jump hosts between the requested host and this one. */
  hops: number;
  /** Transport of the requested host, which also applies to its jump hosts. */
  transport: SshTransport;
}

async function targetOf(request: SshTargetRequest, deps: Deps): Promise<SshTarget> {
  const settings = await resolveSshSettings(request.alias, request.overrides, deps.world);
  const { hostName, port, user, serverAliveIntervalS: aliveS, connectTimeoutS } = settings;
  return {
    name: request.name,
    address: hostName,
    port,
    user,
    auth: authOf(request.auth, settings, deps),
    via: await proxyOf(settings, deps),
    hostKeyAlias: settings.hostKeyAlias ?? undefined,
    knownHostsPaths: [...settings.userKnownHostsFiles, ...settings.globalKnownHostsFiles],
    revokedKeysPaths: settings.revokedHostKeysFiles,
    algorithms: settings.algorithms,
    minRsaBits: settings.requiredRsaSize ?? undefined,
    connectTimeoutMs: connectTimeoutS === null ? undefined : connectTimeoutS * 1000,
    // For ssh, 0 means never. The console must notice dead hosts, so it uses its own interval then.
    keepaliveIntervalMs: aliveS === null || aliveS === 0 ? undefined : aliveS * 1000,
    keepaliveCountMax: aliveS === null || aliveS === 0 ? undefined : Math.max(1, settings.serverAliveCountMax),
    addressFamily: settings.addressFamily ?? undefined,
    localAddress: settings.bindAddress ?? undefined,
    ...(deps.transport === 'openssh' ? { openSsh: openSshLogin(request, deps) } : {}),
    refusal: settings.refusal ?? undefined,
    passedOver: settings.unknownCriteria,
    unknownKeywords: settings.unknownKeywords,
    onlyOpenSsh: (await whyNeedsOpenSsh(request.auth, settings, deps.world)) ?? undefined,
  };
}

function openSshLogin(request: SshTargetRequest, { world, secrets }: Deps): OpenSshLogin {
  return { alias: request.alias, configPaths: world.files.map(({ path }) => path), auth: request.auth, secrets };
}

/** Like ssh: connects through the last jump host, which is reached through the others. */
async function proxyOf(settings: SshSettings, deps: Deps): Promise<SshProxy | undefined> {
  const { proxyJump, proxyCommand, proxyGateway: gateway } = settings;
  if (proxyCommand !== null) return { kind: 'command', command: proxyCommand, gateway };
  const last = proxyJump.at(-1);
  if (last === undefined) return undefined;
  if (deps.hops >= MAX_HOPS) throw new ConfigError(`ProxyJump: more than ${MAX_HOPS} jump hosts, or a loop`);
  const before = proxyJump.slice(0, -1);
  const overrides: SshOverrides = {
    user: last.user ?? undefined,
    port: last.port ?? undefined,
    proxyJump: before.length === 0 ? undefined : formatJumpHosts(before),
  };
  const request: SshTargetRequest = { alias: last.host, name: last.host, overrides, auth: { kind: 'default' } };
  return { kind: 'jump', hop: await targetOf(request, { ...deps, hops: deps.hops + 1 }) };
}

function authOf(choice: AuthChoice, settings: SshSettings, { secrets, world }: Deps): SshAuth[] {
  // With different jump hosts, the same address may be a different host.
  const { proxyJump, proxyCommand } = settings;
  const via =
    proxyJump.length > 0 ? ` via ${formatJumpHosts(proxyJump)}` : proxyCommand === null ? '' : ` by ${proxyCommand}`;
  const login = `${settings.user}@${settings.hostName}:${settings.port}${via}`;
  const key = (path: string): SshAuth => ({ kind: 'key', path, passphrase: secrets.passphrase(path) });
  const password: SshAuth = { kind: 'password', password: secrets.password(login) };
  const questions: SshAuth = { kind: 'interactive', answer: secrets.answer(login) };
  const socket = settings.identityAgent ?? defaultSshAgent(world.environment) ?? 'none';
  switch (choice.kind) {
    case 'key':
      return [key(choice.path)];
    case 'agent':
      return [{ kind: 'agent', socket: socket === 'none' ? '' : socket }];
    case 'password':
      return [password];
    case 'default': {
      const { methods, identitiesOnly } = settings;
      const files = settings.identityFiles ?? defaultKeyFiles(world.home);
      const agent: SshAuth[] = socket === 'none' ? [] : [{ kind: 'agent', socket, first: files, only: identitiesOnly }];
      return [
        ...(methods.publicKey ? [...agent, ...files.map(key)] : []),
        ...(methods.keyboardInteractive ? [questions] : []),
        ...(methods.password ? [password] : []),
      ];
    }
  }
}

/**
 * Finds configured login methods that Synod's own SSH does not support.
 * Describes them with their files. null: there are none.
 */
async function whyNeedsOpenSsh(
  choice: AuthChoice,
  settings: SshSettings,
  world: SshConfigEnvironment,
): Promise<string | null> {
  if (choice.kind === 'password') return null;
  const found: string[] = settings.pkcs11Provider === null ? [] : [`the smart card (${settings.pkcs11Provider})`];
  for (const file of settings.certificateFiles)
    if ((await textOf(file, world)) !== '') found.push(`the certificate ${file}`);
  for (const file of keyFiles(choice, settings, world)) {
    const certificate = `${file}-cert.pub`;
    if ((await textOf(certificate, world)) !== '') found.push(`the certificate ${certificate}`);
    const publicKey = await textOf(file.endsWith('.pub') ? file : `${file}.pub`, world);
    if (publicKey.startsWith('sk-')) found.push(`the hardware key ${file}`);
  }
  return found.length === 0 ? null : [...new Set(found)].join(', ');
}

function keyFiles(choice: AuthChoice, settings: SshSettings, world: SshConfigEnvironment): readonly string[] {
  if (choice.kind === 'key') return [choice.path];
  const usual = ['id_rsa', 'id_ecdsa', 'id_ed25519', ...DEFAULT_SECURITY_KEYS];
  return settings.identityFiles ?? usual.map((name) => join(world.home, '.ssh', name));
}

async function textOf(path: string, world: SshConfigEnvironment): Promise<string> {
  return (await world.read(path).catch(() => null)) ?? '';
}
