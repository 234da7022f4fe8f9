/** Opens streams to hosts that are not reached directly: through a jump host (ProxyJump) or a command (ProxyCommand). */
import { Duplex } from 'node:stream';
import { startInShell } from '../../state/computer/programs.ts';
import { jumpHostError } from './basics/hop-failure.ts';
import { SshError } from './basics/ssh-error.ts';
import { hostLabel, type SshTarget, sshPoolKey } from './basics/target.ts';
import type { HostConnection } from './connection.ts';
import { isLoginRefusal } from './openssh/client-failure.ts';
import { SharedFailure } from './shared-failure.ts';

const MAX_STDERR_CHARACTERS = 1000;

/** Includes the transport, because one SSH client may be able to log in where the other cannot. */
export function jumpHostKey(hop: SshTarget): string {
  return `${hop.openSsh === undefined ? 'builtin' : 'openssh'} ${sshPoolKey(hop)}`;
}

export class SshProxies {
  readonly #connectionTo: (hop: SshTarget) => HostConnection;
  /** Keyed by jump host or command. */
  readonly #failures = new Map<string, SharedFailure>();

  /** `connectionTo` returns the pool's connection to a jump host, which all hosts behind it share. */
  constructor(connectionTo: (hop: SshTarget) => HostConnection) {
    this.#connectionTo = connectionTo;
  }

  /** Throws SshError. */
  async open(target: SshTarget, signal: AbortSignal | undefined): Promise<Duplex> {
    const { via } = target;
    if (via === undefined) throw new TypeError(`${hostLabel(target)} is reached directly`);
    try {
      if (via.kind === 'jump') return endingAsOne(await this.#forward(target, via.hop, signal));
      this.#throwSharedFailure(via.gateway, target);
      return endingAsOne(commandStream(target, via.command, (error) => this.#share(via.gateway, target, error)));
    } catch (error) {
      throw error instanceof SshError ? jumpHostError(target, error) : error;
    }
  }

  forgetFailures(): void {
    this.#failures.clear();
  }

  async #forward(target: SshTarget, hop: SshTarget, signal: AbortSignal | undefined): Promise<Duplex> {
    const connection = this.#connectionTo(hop);
    const key = jumpHostKey(hop);
    if (connection.state.kind === 'lost') this.#throwSharedFailure(key, target);
    await connection.connect({ signal }).catch((error: unknown) => {
      if (error instanceof SshError && error.kind !== 'aborted') this.#share(key, target, error);
      throw error;
    });
    this.#failures.delete(key);
    return await connection.forward(target, { signal });
  }

  #throwSharedFailure(key: string, target: SshTarget): void {
    const failure = this.#failures.get(key);
    if (failure?.reportTo(target)) throw failure.error;
    // The attempt that follows decides for the next hosts.
    this.#failures.delete(key);
  }

  #share(key: string, target: SshTarget, error: SshError): void {
    // All hosts that waited for one attempt arrive with the same error.
    if (this.#failures.get(key)?.error !== error) this.#failures.set(key, new SharedFailure(error));
    this.#failures.get(key)?.reportTo(target);
  }
}

/**
 * Ends the stream when the other side has ended, like a TCP socket. Otherwise a dead host would seem to be listening.
 */
function endingAsOne(stream: Duplex): Duplex {
  return stream.on('end', () => stream.end());
}

/**
 * Like ssh, runs the command in the user's shell. Its input and output are the connection. `onRefusal`: the command is
 * an ssh whose login was refused.
 */
function commandStream(target: SshTarget, command: string, onRefusal: (error: SshError) => void): Duplex {
  const child = startInShell(command, { replacesShell: true });
  const stream = new Duplex({
    read: () => child.stdout.resume(),
    // Ignore write errors: the command's exit explains why it stopped reading.
    write: (chunk, _encoding, done) => void child.stdin.write(chunk, () => done()),
    final: (done) => void child.stdin.end(() => done()),
    destroy: (error, done) => {
      child.kill();
      done(error);
    },
  });
  child.stdin.on('error', () => {});
  child.stdout.on('data', (chunk) => stream.push(chunk) || child.stdout.pause());
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(-MAX_STDERR_CHARACTERS);
  });
  child.on('error', (cause) => stream.destroy(cause));
  child.on('close', (code) => {
    const last = stderr.trimEnd().split('\n').at(-1) ?? '';
    const ended = `the ProxyCommand of ${hostLabel(target)} exited with code ${code}${last === '' ? '' : `: ${last}`}`;
    if (isLoginRefusal(last)) {
      const error = commandRefusedError(last);
      onRefusal(error);
      stream.destroy(jumpHostError(target, error));
    }
    // Only ends the stream normally if the command did not report an error.
    else if (code === 0 && last === '') stream.push(null);
    else stream.destroy(new Error(ended));
  });
  // The user of the stream has its own listener. This one prevents errors before or after that from ending the process.
  return stream.on('error', () => {});
}

function commandRefusedError(said: string): SshError {
  return new SshError({
    kind: 'authFailed',
    host: 'ProxyCommand',
    isAtHop: true,
    problem: `the jump host of its ProxyCommand refused the login: ${said}`,
    nextStep: 'Check the user name and the key that the ProxyCommand uses for the jump host.',
  });
}
