/** Determines how to log in to each host, from its record and the SSH configuration. */
import { join } from 'node:path';
import type { SshConfigHost } from '../../../contract/model/login.ts';
import { type EngineCaller, currentCaller } from '../../state/computer/caller.ts';
import { systemSshDir } from '../../state/computer/folders.ts';
import type { StoredHost } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { type KnownHostLine, knownHostName, knownKeysOf } from '../ssh/basics/known-hosts.ts';
import { type SshTarget, sshPoolKey, sshTargetLabel } from '../ssh/basics/target.ts';
import { type SshConfigSnapshot, sshConfigSnapshotOf } from '../ssh/config/config-files.ts';
import { resolveSshTarget, type SshTargetRequest } from '../ssh/config/configured-target.ts';
import type { SshConfigEnvironment } from '../ssh/config/world.ts';
import { addKnownHostKeys, readKnownHosts } from '../ssh/keys/host-keys.ts';
import { knownHostsPathsOf } from '../ssh/ssh2/connect.ts';
import { type ConfiguredHosts, configuredHostOf, resolveAllAliases } from './configured-hosts.ts';
import { loginSecrets, type SecretSources } from './login-secrets.ts';

export interface SshTargetResolverOptions {
  readonly store: FleetStore;
  readonly secretSources: SecretSources;
  /** See `HostRegistryOptions`. */
  readonly world: SshConfigEnvironment;
  readonly knownHostsPath: string;
  readonly labKnownHostsPath: string | null;
}

/** `name`: the name of the keys in known_hosts. */
export interface KnownHostKeys {
  readonly name: string;
  readonly lines: readonly KnownHostLine[];
}

export class SshTargetResolver {
  readonly #options: SshTargetResolverOptions;
  readonly #listedFor = new WeakMap<EngineCaller, SshConfigSnapshot>();
  /** Synod's own file comes first. */
  readonly knownHostsPaths: readonly string[];

  constructor(options: SshTargetResolverOptions) {
    this.#options = options;
    const { knownHostsPath, world } = options;
    this.knownHostsPaths = [
      knownHostsPath,
      join(world.home, '.ssh/known_hosts'),
      join(systemSshDir(), 'ssh_known_hosts'),
    ];
  }

  /** Only the address, without the login. */
  bare(host: StoredHost): SshTarget {
    const { name, address, port, user } = host;
    return { name, address, port, user, auth: [], ...this.#labKnownHosts(host) };
  }

  #labKnownHosts(host: StoredHost): Pick<SshTarget, 'knownHostsPath'> {
    const path = host.origin === 'lab' ? this.#options.labKnownHostsPath : null;
    return path === null ? {} : { knownHostsPath: path };
  }

  /**
   * The SSH configuration is reread for each login, so edits apply to the next login. Only a command that has listed
   * the hosts reuses what it read, because an import would otherwise reread all files for each host.
   */
  get #world(): SshConfigEnvironment {
    const caller = currentCaller();
    return (caller && this.#listedFor.get(caller)) ?? this.#options.world;
  }

  async #readForList(): Promise<SshConfigSnapshot> {
    const snapshot = await sshConfigSnapshotOf(this.#options.world);
    const caller = currentCaller();
    if (caller?.isConsole === false) this.#listedFor.set(caller, snapshot);
    return snapshot;
  }

  /** Combines the SSH configuration and the host's record. */
  async of(host: StoredHost, sources = this.#options.secretSources, world = this.#world): Promise<SshTarget> {
    const { address: hostName, port, user, name, auth, via, transport } = host;
    const secrets = loginSecrets(host, sources);
    const overrides = { hostName, port, user, proxyJump: via ?? undefined };
    const request = { alias: host.alias ?? host.address, name, overrides, auth, transport };
    // Lab hosts have addresses of this computer and keys that Synod created, so the SSH configuration is not for them.
    const isLab = host.origin === 'lab';
    const target = await resolveSshTarget(request, secrets, isLab ? { ...this.#options.world, files: [] } : world);
    // The address always comes from the record. A later change of the configuration must not connect to a different
    // host.
    return { ...target, address: host.address, ...this.#labKnownHosts(host), ...(await this.#ownName(host)) };
  }

  /** Synod's known_hosts file for this host. */
  ownKnownHosts(host: StoredHost): string {
    return this.#labKnownHosts(host).knownHostsPath ?? this.#options.knownHostsPath;
  }

  /**
   * After a host has moved, its keys are stored under its id, because its address may belong to another machine at
   * another time.
   */
  async #ownName(host: StoredHost): Promise<Pick<SshTarget, 'hostKeyAlias'>> {
    const known = await readKnownHosts([this.ownKnownHosts(host)]);
    const isKnown = knownKeysOf(known, { ...host, hostKeyAlias: host.hostId }).length > 0;
    return isKnown ? { hostKeyAlias: host.hostId } : {};
  }

  /**
   * The known keys of this host at its present address. Keys that Synod was told to trust come before those in other
   * files.
   */
  async knownKeys(host: StoredHost): Promise<KnownHostKeys> {
    // If the configuration cannot be read, uses only the host's address.
    const target = await this.of(host).catch(async () => ({ ...this.bare(host), ...(await this.#ownName(host)) }));
    const all = await readKnownHosts(knownHostsPathsOf(target, this.knownHostsPaths));
    const revoked = new Set(all.flatMap(({ marker, publicKey }) => (marker === 'revoked' ? [publicKey] : [])));
    const own = all.filter(({ path }) => path === this.ownKnownHosts(host));
    // Like ssh, also accepts keys that are stored without the port.
    const places = target.hostKeyAlias === undefined ? [target, { address: host.address, port: 22 }] : [target];
    for (const among of [own, all])
      for (const place of places) {
        const lines = knownKeysOf(among, place).filter(({ publicKey }) => !revoked.has(publicKey));
        if (lines.length > 0) return { name: knownHostName(place), lines };
      }
    return { name: knownHostName(target), lines: [] };
  }

  /** The known keys of each jump host on the route to this host. */
  async knownJumpKeys(host: StoredHost): Promise<KnownHostLine[][]> {
    const found: KnownHostLine[][] = [];
    for (let { via } = await this.of(host); via?.kind === 'jump'; via = via.hop.via)
      found.unshift(knownKeysOf(await readKnownHosts(knownHostsPathsOf(via.hop, this.knownHostsPaths)), via.hop));
    return found;
  }

  /** True if the hosts' known keys prove that they are different machines. */
  async areDifferent(one: StoredHost, other: StoredHost): Promise<boolean> {
    const [ones, others] = await Promise.all([this.knownKeys(one), this.knownKeys(other)]);
    const isShared = ones.lines.some((line) => others.lines.some(({ publicKey }) => publicKey === line.publicKey));
    return ones.lines.length > 0 && others.lines.length > 0 && !isShared;
  }

  /** Called before a move. From then on, the host's keys are stored under its id. */
  async keepKeys(host: StoredHost): Promise<void> {
    const { name, lines } = await this.knownKeys(host);
    if (name !== host.hostId && lines.length > 0) await addKnownHostKeys(this.ownKnownHosts(host), host.hostId, lines);
  }

  /** Reads the SSH configuration for a name. Throws SshError `badConfiguration`. */
  async resolve(alias: string): Promise<SshConfigHost> {
    return await this.#resolver(this.#world)(asConfigured(alias));
  }

  /** All names in the SSH configuration that stand for a single host. */
  async listConfigured(): Promise<ConfiguredHosts> {
    const snapshot = await this.#readForList();
    const resolve = this.#resolver(snapshot);
    return await resolveAllAliases(snapshot.aliases, (alias) => resolve(asConfigured(alias)));
  }

  /** Like `resolve`, for many hosts with settings of their own. Reads the SSH configuration once. */
  async describer(): Promise<(request: SshTargetRequest) => Promise<SshConfigHost>> {
    return this.#resolver(await this.#readForList());
  }

  #resolver(world: SshConfigEnvironment): (request: SshTargetRequest) => Promise<SshConfigHost> {
    const { store, secretSources } = this.#options;
    const hosts = store.listHosts();
    const byAlias = Map.groupBy(hosts, ({ alias }) => alias);
    const byLabel = Map.groupBy(hosts, (host) => sshTargetLabel(this.bare(host)));
    /** The fleet's host with the same login and jump hosts, under another alias. */
    const reachedBy = async (target: SshTarget): Promise<StoredHost | null> => {
      for (const host of byLabel.get(sshTargetLabel(target)) ?? []) {
        const known = await this.of(host, secretSources, world).catch(() => null);
        if (known !== null && sshPoolKey(known) === sshPoolKey(target)) return host;
      }
      return null;
    };
    return async (request) => {
      const { alias, overrides } = request;
      const secrets = loginSecrets({ hostId: '', name: alias }, secretSources);
      const target = await resolveSshTarget(request, secrets, world);
      // With another port, user or jump host, the same alias may be another host.
      const namesake = Object.values(overrides).some(Boolean) ? undefined : byAlias.get(alias)?.[0];
      return configuredHostOf({ alias, target, twin: namesake ?? (await reachedBy(target)) });
    };
  }
}

const asConfigured = (alias: string): SshTargetRequest => ({ alias, overrides: {}, auth: { kind: 'default' } });
