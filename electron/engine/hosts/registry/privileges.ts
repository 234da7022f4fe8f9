/** Gets root rights on hosts. Finds out once per host how, and asks for a password if sudo needs one. */
import { raceWithAbort } from '../../../shared/or-aborted.ts';
import type { ShellCommand } from '../ssh/basics/shell-command.ts';
import { SshError } from '../ssh/basics/ssh-error.ts';
import {
  type PrivilegeElevation,
  type CommandExecutor,
  elevatedExecutor,
  elevatedCommand,
  findLoginRights,
  trySudoPassword,
} from '../ssh/elevation.ts';
import type { HostChannel } from '../ssh/host-channel.ts';
import type { HostRegistry } from './hosts.ts';
import type { PromptQueue } from './prompts.ts';
import type { SecretStore } from './secrets.ts';

/** Number of attempts. Failed ones may lock the login. */
const MAX_TRIES = 3;

/** A password to try with sudo, and what to do if it is right. */
interface Found {
  readonly password: string;
  readonly serves: () => Promise<void>;
}

/** Name of the secret for a password that is only used until the engine ends. */
function sudoSecretOf(hostId: string): string {
  return `${hostId}/sudo`;
}

/**
 * Name of the secret for a password that the operator wants to keep. Belongs to exactly this host, because the same
 * address may be another host behind different jump hosts.
 */
function keptSecretOf(hostId: string): string {
  return `sudo:${hostId}`;
}

export class HostPrivileges {
  readonly #hosts: Pick<HostRegistry, 'connection' | 'get'>;
  readonly #secrets: SecretStore;
  readonly #prompts: PromptQueue;
  /** Keyed by host id. Several callers wait for the same result, so that nobody is asked twice. */
  readonly #known = new Map<string, Promise<PrivilegeElevation>>();
  /** Why sudo refused the password in `hasPassword`. The next caller gets this error, because a retry may lock the account. */
  readonly #unreported = new Map<string, unknown>();

  constructor(deps: { hosts: Pick<HostRegistry, 'connection' | 'get'>; secrets: SecretStore; prompts: PromptQueue }) {
    this.#hosts = deps.hosts;
    this.#secrets = deps.secrets;
    this.#prompts = deps.prompts;
  }

  /** Runs commands on the host as root. Throws SshError, also `sudoRefused` and `sudoPasswordNeeded`. */
  async root(hostId: string, signal?: AbortSignal): Promise<CommandExecutor> {
    const connection = await this.#hosts.connection(hostId, signal);
    const elevation = await this.elevation(hostId, signal);
    const root = elevatedExecutor(connection, elevation);
    if (elevation.kind === 'root') return root;
    return {
      label: root.label,
      exec: (command, options) =>
        root.exec(command, options).catch(async (error: unknown) => {
          if (isOfSudo(error)) await this.#findAnew(hostId, signal);
          throw error;
        }),
    };
  }

  /** Starts a long-lived command, as root or as the login. Throws SshError. */
  async channel(
    hostId: string,
    { command, asRoot }: { readonly command: ShellCommand; readonly asRoot: boolean },
    signal: AbortSignal,
  ): Promise<HostChannel> {
    const connection = await this.#hosts.connection(hostId, signal);
    if (!asRoot) return connection.channel(command, { signal });
    const as = elevatedCommand(command, await this.elevation(hostId, signal));
    const channel = await connection.channel(as.command, { signal });
    if (as.prelude !== '') channel.stdin.write(as.prelude);
    return channel;
  }

  /** Checks again whether sudo still works. Throws SshError if not. */
  async #findAnew(hostId: string, signal: AbortSignal | undefined): Promise<void> {
    this.#known.delete(hostId);
    await this.elevation(hostId, signal);
  }

  /** How commands get root rights. Otherwise like `root`. */
  async elevation(hostId: string, signal?: AbortSignal): Promise<PrivilegeElevation> {
    const refusal = this.#unreported.get(hostId);
    if (this.#unreported.delete(hostId)) throw refusal;
    const found = this.#known.get(hostId) ?? this.#begin(hostId);
    return await raceWithAbort(found, signal);
  }

  #begin(hostId: string): Promise<PrivilegeElevation> {
    const found = this.#find(hostId);
    this.#known.set(hostId, found);
    found.catch(() => this.#known.get(hostId) === found && this.#known.delete(hostId));
    return found;
  }

  /** Sets sudo's password until the engine ends. */
  async provide(hostId: string, password: string): Promise<void> {
    await this.#secrets.set(sudoSecretOf(hostId), password);
    this.#known.delete(hostId);
    this.#unreported.delete(hostId);
  }

  /** Whether sudo accepts a password that was given or saved for it. Without one, neither sudo nor a person is asked. */
  async hasPassword(hostId: string): Promise<boolean> {
    if ((await this.#stored(hostId)) === null) return false;
    try {
      await this.elevation(hostId);
      return true;
    } catch (error) {
      if ((await this.#stored(hostId)) === null) this.#unreported.set(hostId, error);
      return false;
    }
  }

  async #stored(hostId: string): Promise<string | null> {
    return (await this.#secrets.get(sudoSecretOf(hostId))) ?? (await this.#secrets.get(keptSecretOf(hostId)));
  }

  async #find(hostId: string): Promise<PrivilegeElevation> {
    const connection = await this.#hosts.connection(hostId);
    const rights = await findLoginRights(connection);
    if (rights.kind === 'root') return rights;
    if (rights.kind === 'none') throw this.#refused(hostId, rights.said);
    if (rights.kind === 'sudo') return { kind: 'sudo', password: null, needsTerminal: rights.needsTerminal };
    let wasWrong = false;
    for (let triesLeft = MAX_TRIES; triesLeft > 0; triesLeft -= 1) {
      const found = (wasWrong ? null : await this.#given(hostId)) ?? (await this.#asked(hostId, wasWrong));
      if (found === null) break;
      const elevation = { kind: 'sudo', password: found.password, needsTerminal: rights.needsTerminal } as const;
      const answer = await trySudoPassword(connection, elevation);
      if (answer === 'taken') {
        await found.serves();
        return elevation;
      }
      await this.forget(hostId);
      if (answer !== 'wrong') throw this.#refused(hostId, answer.refusal);
      wasWrong = true;
    }
    throw this.#needed(hostId, wasWrong ? 'sudo rejected the password' : 'sudo requires a password');
  }

  /** The known password, without asking. */
  async #given(hostId: string): Promise<Found | null> {
    const host = this.#hosts.get(hostId);
    const known = await this.#stored(hostId);
    const password = known ?? (host.auth.kind === 'password' ? await this.#secrets.get(hostId) : null);
    return password === null ? null : { password, serves: async () => undefined };
  }

  async #asked(hostId: string, wasWrong: boolean): Promise<Found | null> {
    const host = this.#hosts.get(hostId);
    const answer = await this.#prompts.ask({
      kind: 'sudo',
      about: `${host.user} on ${host.name}`,
      host: host.name,
      title: '',
      fields: [{ text: 'Password', echo: false }],
      wasWrong,
      canKeep: this.#secrets.persistent,
    });
    const password = answer?.answers[0] ?? '';
    if (answer === null || password === '') return null;
    const key = answer.keep ? keptSecretOf(hostId) : sudoSecretOf(hostId);
    return { password, serves: () => this.#secrets.set(key, password) };
  }

  /** Called when the host has changed or is reached in another way. Its secrets must not be sent elsewhere. */
  async forget(hostId: string): Promise<void> {
    this.#known.delete(hostId);
    this.#unreported.delete(hostId);
    await this.#secrets.delete(sudoSecretOf(hostId));
    await this.#secrets.delete(keptSecretOf(hostId));
  }

  #refused(hostId: string, said: string): SshError {
    const { name, user } = this.#hosts.get(hostId);
    return new SshError({
      kind: 'sudoRefused',
      host: name,
      command: 'sudo -n true',
      stderr: said,
      problem: `${user} is not allowed to become root on ${name}: ${said}.`,
      nextStep: `Allow ${user} to run commands with sudo on the host (see \`sudo -l\`), log in as root, or use the home installation mode, which needs no privileges.`,
    });
  }

  #needed(hostId: string, what: string): SshError {
    const { name, user } = this.#hosts.get(hostId);
    return new SshError({
      kind: 'sudoPasswordNeeded',
      host: name,
      problem: `On ${name}, ${what} from ${user}.`,
      nextStep:
        "Enter the password when asked. Some systems, such as SLES, want root's. It is kept in memory only, unless you save it.",
    });
  }
}

/** True if sudo itself failed, so the command was not started. */
function isOfSudo(error: unknown): boolean {
  return error instanceof SshError && error.kind === 'commandFailed' && /(^|\s)sudo(-rs)?: /.test(error.stderr ?? '');
}
