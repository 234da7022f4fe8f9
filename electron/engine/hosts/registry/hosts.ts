/**
 * The hosts of the fleet: their records, logins, reachability and facts. Each host has one shared connection, whose
 * state is shown as reachability. A host is only contacted when something needs it.
 */
import type { Logger } from 'pino';
import { nodeAddressesOf } from '../../../contract/model/host-network.ts';
import { type HostAddress, type HostView, hostAddressSchema, type NewHost } from '../../../contract/model/model.ts';
import { Listeners } from '../../state/basics/listeners.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { newId } from '../../state/store/ids.ts';
import type { StoredHost } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { runRemoteScript } from '../ssh/run-script.ts';
import { SshError } from '../ssh/basics/ssh-error.ts';
import type { SshConfigEnvironment } from '../ssh/config/world.ts';
import type { HostConnection, HostConnectionState } from '../ssh/connection.ts';
import { trustHostKey } from '../ssh/keys/host-keys.ts';
import { SshPool } from '../ssh/pool.ts';
import { duplicateHostError, hasSameAddress, duplicateHostsOf } from './duplicate-host.ts';
import { checkExpectedHostKey } from './expected-key.ts';
import { hostFactsScript, type GatheredHostFacts, parseHostFacts } from './facts.ts';
import { hostInUseError } from './host-in-use.ts';
import type { HostConnector } from './host-link.ts';
import { SshTargetResolver } from './host-targets.ts';
import { type SecretSources, provisionalSecrets } from './login-secrets.ts';
import { tryHostLoginChange, type HostLoginChange } from './new-login.ts';
import type { PromptQueue } from './prompts.ts';
import {
  nextReachability,
  type Reachability,
  reachabilityOf,
  unknownReachability,
  unusableReachability,
} from './reachability.ts';
import type { SecretStore } from './secrets.ts';

export interface HostRegistryOptions {
  readonly store: FleetStore;
  readonly secrets: SecretStore;
  readonly prompts: PromptQueue;
  /** Where the SSH configuration is read from. */
  readonly world: SshConfigEnvironment;
  /** Synod's known_hosts file in the state folder. */
  readonly knownHostsPath: string;
  /** The lab's known_hosts file. New labs have the same addresses with new keys. null: there is no lab. */
  readonly labKnownHostsPath: string | null;
  /** Path of the Node executable. */
  readonly nodePath: string;
  /** Whether sudo accepts a password that the operator has given or saved. */
  readonly hasSudoPassword?: (hostId: string) => Promise<boolean>;
  /** Default: the SSH connections. */
  readonly link?: HostConnector | undefined;
  readonly log: Logger;
  readonly clock: () => number;
}

const KNOWN_FOR_MS = 5 * 60_000;

interface LiveHost {
  reachability: Reachability;
  gathered: GatheredHostFacts | null;
  askedAllAtUnixMs: number;
  clockOffsetMs: number | null;
  unsubscribe: () => void;
}

export class HostRegistry {
  readonly #options: HostRegistryOptions;
  readonly #pool: SshPool;
  readonly #link: HostConnector;
  readonly #secretSources: SecretSources;
  /** How to log in to each host. */
  readonly targets: SshTargetResolver;
  readonly world: SshConfigEnvironment;
  readonly #live = new Map<string, LiveHost>();
  readonly #listeners = new Listeners<string>();
  /** Calls the listener with a host's id when its reachability or facts change. */
  readonly onChange = this.#listeners.add;
  /** Counts login trials. Each uses its own connection, which it closes at the end. */
  #trials = 0;

  constructor(options: HostRegistryOptions) {
    this.#options = options;
    this.#secretSources = { secrets: options.secrets, prompts: options.prompts, answered: new Map() };
    this.world = options.world;
    this.targets = new SshTargetResolver({ ...options, secretSources: this.#secretSources });
    this.#pool = new SshPool({ knownHostsPaths: this.targets.knownHostsPaths, nodePath: options.nodePath });
    this.#link = options.link ?? this.#sshLink();
    for (const host of options.store.listHosts()) this.#observe(host);
  }

  #sshLink(): HostConnector {
    return {
      watch: (host, listener) => this.#pool.known(this.targets.bare(host), host.hostId).onState(listener),
      reach: async (host, signal) => {
        const connection = await this.connection(host.hostId, signal);
        return {
          state: () => connection.state,
          facts: async (known) => {
            const shell = hostFactsScript(nodeAddressesOf(host), known);
            const stdout = await runRemoteScript(connection, { name: 'facts', effect: 'reads', shell }, { signal });
            return parseHostFacts(stdout, { host: host.name, nowUnixMs: this.#options.clock() });
          },
        };
      },
      tryOut: async (login) => {
        const { wanted, secret } = login;
        const key = `${wanted.hostId}, trial ${++this.#trials}`;
        const secrets = provisionalSecrets(this.#secretSources.secrets, { hostId: wanted.hostId, secret });
        return tryHostLoginChange(login, {
          target: await this.targets.of(wanted, { ...this.#secretSources, secrets }),
          connect: (to) => this.#pool.connection(to, { key }),
          targets: this.targets,
          clock: this.#options.clock,
        }).finally(() => this.#pool.remove(key));
      },
    };
  }

  /** Throws FailureError `notFound`. */
  get(hostId: string): StoredHost {
    const host = this.#options.store.getHost(hostId);
    if (host) return host;
    throw new FailureError({
      kind: 'notFound',
      message: `There is no host ${hostId}.`,
      nextStep: 'List the hosts again; it may have been removed.',
    });
  }

  /** What is known without contacting the host. Does not include samples. */
  view(hostId: string): HostView {
    const { place: _place, addedAtUnixMs: _added, ...host } = this.get(hostId);
    const live = this.#live.get(hostId);
    return {
      ...host,
      reachability: live?.reachability ?? unknownReachability(this.#options.clock()),
      sample: null,
      sampledAtUnixMs: null,
      lastKnown: null,
      clockOffsetMs: live?.clockOffsetMs ?? null,
      nodeIds: this.#options.store.listMembersOnHost(hostId).map((member) => member.nodeId),
    };
  }

  /** The last known reachability. Does not contact the host. */
  isReachable(hostId: string): boolean {
    return this.#live.get(hostId)?.reachability.state === 'reachable';
  }

  /** Clears a refused login, and returns true if the last login was refused. Call it before retrying the login. */
  forgetRefusal(hostId: string): boolean {
    const live = this.#live.get(hostId);
    if (live?.reachability.state !== 'authFailed') return false;
    if (this.#pool.known(this.targets.bare(this.get(hostId)), hostId).state.kind === 'connected') return false;
    live.reachability = unknownReachability(this.#options.clock());
    return true;
  }

  /** Adds the host and tries to connect. It is added even if that fails. Throws FailureError `duplicateHost`. */
  async add(given: NewHost, origin: StoredHost['origin'] = 'operator'): Promise<HostView> {
    const address = hostAddressSchema.parse(given);
    const [twin] = duplicateHostsOf(address, this.#options.store.listHosts());
    if (twin !== undefined) throw duplicateHostError(address, twin);
    const host: StoredHost = {
      ...address,
      hostId: newId('h'),
      origin,
      addedAtUnixMs: this.#options.clock(),
      facts: null,
      place: null,
    };
    this.#options.store.putHost(host);
    this.#observe(host);
    await this.#tryGather(host.hostId);
    return this.view(host.hostId);
  }

  /**
   * Refuses a new address that another host already has. Allows it if their host keys differ, because that host may
   * have moved away while its record still has the address.
   */
  async #refuseOthersAt(wanted: HostAddress, host: StoredHost): Promise<void> {
    for (const other of duplicateHostsOf(wanted, this.#othersThan(host)))
      if (other.name === wanted.name || !(await this.targets.areDifferent(host, other)))
        throw duplicateHostError(wanted, other);
  }

  #othersThan({ hostId }: StoredHost): StoredHost[] {
    return this.#options.store.listHosts().filter((other) => other.hostId !== hostId);
  }

  /**
   * Changes address, port, user, jump hosts or transport, and connects. Throws FailureError `notFound`, and
   * `duplicateHost` if the fleet has that host already. `secret`: password or passphrase for the new login. null:
   * delete the stored one. `also`: further changes in the same transaction.
   */
  async move(
    hostId: string,
    given: NewHost,
    { secret, also }: { secret?: string | null; also?: () => void } = {},
  ): Promise<void> {
    const host = this.get(hostId);
    const moved = { ...host, ...hostAddressSchema.parse(given) };
    await this.#refuseOthersAt(moved, host);
    if (secret === null) await this.#options.secrets.delete(hostId);
    else if (secret !== undefined) await this.#options.secrets.set(hostId, secret);
    if (!hasSameAddress(moved, host) || moved.alias !== host.alias) {
      const others = this.#othersThan(host).filter((other) => hasSameAddress(moved, other));
      for (const one of [host, ...others]) await this.targets.keepKeys(one);
    }
    this.#options.store.transaction(() => {
      this.#options.store.putHost(moved);
      also?.();
    });
    // Do not `await` between the store update and these lines, or a caller could put the old address back into the pool.
    this.#live.get(hostId)?.unsubscribe();
    this.#pool.remove(hostId);
    this.#observe(moved);
    await this.#tryGather(hostId);
  }

  /** Like `tryHostLoginChange`, while the present connection stays open. Also throws FailureError `duplicateHost`. */
  async tryOut(login: Omit<HostLoginChange, 'before'>): Promise<GatheredHostFacts> {
    const { wanted } = login;
    const before = this.get(wanted.hostId);
    await this.#refuseOthersAt(wanted, before);
    try {
      return await this.#link.tryOut({ ...login, before });
    } catch (error) {
      const [twin] = duplicateHostsOf(wanted, this.#othersThan(before));
      throw twin !== undefined && failureOf(error).kind === 'otherMachine' ? duplicateHostError(wanted, twin) : error;
    }
  }

  /**
   * Trusts the last offered host key, if it has this fingerprint. A reachable host's key is only compared. Throws
   * FailureError `noOfferedKey`, `hostKeyMismatch`, SshError.
   */
  async trustKey(hostId: string, fingerprint: string): Promise<HostView> {
    const host = this.get(hostId);
    if (this.isReachable(hostId)) {
      const [known, connection] = await Promise.all([this.targets.knownKeys(host), this.connection(hostId)]);
      await checkExpectedHostKey({ name: host.name, known, connection }, fingerprint);
      return this.view(hostId);
    }
    const state = this.#pool.known(this.targets.bare(host), hostId).state;
    const offered = state.kind === 'lost' && state.error.kind === 'hostKeyUnknown' ? state.error.offeredKey : null;
    if (!offered)
      throw new FailureError({
        kind: 'noOfferedKey',
        host: host.name,
        message: 'The host is not waiting for its key to be trusted.',
        nextStep: 'Check the host. If its key is unknown, the check shows the key.',
      });
    await trustHostKey({ path: this.#options.knownHostsPath, offered, confirmedFingerprint: fingerprint });
    await this.#tryGather(hostId);
    return this.view(hostId);
  }

  async provideSecret(hostId: string, secret: string): Promise<void> {
    this.get(hostId);
    await this.#options.secrets.set(hostId, secret);
    await this.#tryGather(hostId);
  }

  /** Connects if necessary. Throws SshError. */
  async connection(hostId: string, signal?: AbortSignal): Promise<HostConnection> {
    const host = this.get(hostId);
    const live = this.#live.get(hostId);
    const target = await this.targets.of(host).catch((error: unknown) => {
      if (error instanceof SshError) this.#sees(host, { kind: 'lost', error, retryAtUnixMs: null });
      throw error;
    });
    const hasMoved = this.#live.get(hostId) !== live;
    return hasMoved ? this.connection(hostId, signal) : this.#pool.connection(target, { signal, key: hostId });
  }

  /**
   * Collects the current facts and stores them. `again`: does not ask for user and rights again if they were read a
   * moment ago, because hosts log each refusal of sudo. Throws SshError, FailureError `badFacts`.
   */
  async gather(hostId: string, signal?: AbortSignal, options: { again?: boolean } = {}): Promise<GatheredHostFacts> {
    try {
      return await this.#ask(hostId, signal, options);
    } catch (error) {
      const live = this.#live.get(hostId);
      if (live) live.reachability = unusableReachability(live.reachability, failureOf(error), this.#options.clock());
      this.#listeners.tell(hostId);
      throw error;
    }
  }

  async #ask(hostId: string, signal?: AbortSignal, { again = false } = {}): Promise<GatheredHostFacts> {
    const { gathered: before = null, askedAllAtUnixMs = 0 } = this.#live.get(hostId) ?? {};
    const isKnown = again && this.#options.clock() < askedAllAtUnixMs + KNOWN_FOR_MS;
    const known = isKnown ? (before?.facts ?? null) : null;
    const host = this.get(hostId);
    const reached = await this.#link.reach(host, signal);
    const askedAt = this.#options.clock();
    const found = await reached.facts(known);
    const canSudo = found.life.lingering === 'needsPassword' && (await this.#options.hasSudoPassword?.(hostId));
    const gathered = canSudo ? { ...found, life: { ...found.life, lingering: 'byPassword' as const } } : found;
    const answeredAt = gathered.facts.gatheredAtUnixMs;
    const live = this.#live.get(hostId);
    if (live) {
      if (live.reachability.state !== 'reachable') this.#sees(host, reached.state());
      live.gathered = gathered;
      if (known === null) live.askedAllAtUnixMs = answeredAt;
      // The script reads the clock last, so `hostUnixMs` is closer to `answeredAt` than to `askedAt`.
      live.clockOffsetMs = gathered.hostUnixMs === null ? null : offset(gathered.hostUnixMs, askedAt, answeredAt);
    }
    this.#options.store.putHost({ ...this.get(hostId), facts: gathered.facts, place: gathered.place });
    this.#listeners.tell(hostId);
    return gathered;
  }

  /** The last facts since the engine started. null: none. */
  gathered(hostId: string): GatheredHostFacts | null {
    return this.#live.get(hostId)?.gathered ?? null;
  }

  /** Throws FailureError `hostInUse` if the host has a node. */
  async remove(hostId: string): Promise<void> {
    const host = this.get(hostId);
    const [member] = this.#options.store.listMembersOnHost(hostId);
    if (member !== undefined) throw hostInUseError(this.#options.store, host, member);
    this.#live.get(hostId)?.unsubscribe();
    this.#live.delete(hostId);
    this.#pool.remove(hostId);
    this.#options.store.removeHost(hostId);
    await this.#options.secrets.delete(hostId);
  }

  close(): void {
    for (const live of this.#live.values()) live.unsubscribe();
    this.#pool.end();
  }

  /** Connects and collects facts. The host's reachability shows a failure. */
  async #tryGather(hostId: string): Promise<void> {
    try {
      await this.gather(hostId);
    } catch (error) {
      this.#options.log.info({ host: hostId, failure: failureOf(error).message }, 'host not usable yet');
    }
  }

  #observe(host: StoredHost): void {
    const live: LiveHost = {
      reachability: unknownReachability(this.#options.clock()),
      gathered: null,
      askedAllAtUnixMs: 0,
      clockOffsetMs: null,
      unsubscribe: () => undefined,
    };
    this.#live.set(host.hostId, live);
    live.unsubscribe = this.#link.watch(host, (state) => this.#sees(host, state));
  }

  #sees(host: StoredHost, state: HostConnectionState): void {
    const live = this.#live.get(host.hostId);
    if (live === undefined) return;
    const next = reachabilityOf(state, host.name, this.#options.clock());
    live.reachability = nextReachability(live.reachability, next);
    this.#listeners.tell(host.hostId);
  }
}

function offset(hostUnixMs: number, askedAtUnixMs: number, answeredAtUnixMs: number): number {
  return Math.round(hostUnixMs - (askedAtUnixMs + 3 * answeredAtUnixMs) / 4);
}
