/** A connection of Synod's own SSH after the login. */
import type { Duplex } from 'node:stream';
import type { Client, ClientCallback, ClientChannel } from 'ssh2';
import ssh2Constants from 'ssh2/lib/protocol/constants.js';
import { keyTypeOf } from '../basics/key-types.ts';
import {
  type SshLink,
  LOGIN_SHELL,
  commandNotStartedError,
  type RunningCommand,
  TERMINAL_TYPE,
  type TerminalSize,
} from '../basics/link.ts';
import { wrapForLoginShell } from '../basics/shell-command.ts';
import { SshError } from '../basics/ssh-error.ts';

/** A dead host never closes the connection, and the open socket would keep this process running. */
const MAX_GOODBYE_MS = 2000;

/**
 * Must be called immediately after the login. A host may end the connection in the same packet, and this adds the
 * listeners.
 */
export function ssh2Link(client: Client, host: string): SshLink {
  let ending: { cause: Error | undefined } | null = null;
  const ended = new Promise<void>((resolve) => client.on('close', () => resolve()));
  client.on('error', (error) => (ending = { cause: error }));
  client.on('close', () => (ending ??= { cause: undefined }));
  // Count any received data as a sign of life. ssh2 counts only keepalive replies, which may queue behind a download.
  innerOf(client)._sock?.on('data', innerOf(client)._resetKA);
  let isFirst = true;
  return {
    start: (command) =>
      openChannel(
        (answer) => client.exec(wrapForLoginShell(command, { isFirst }), answer),
        (channel) => {
          isFirst = false;
          return watch(channel, client);
        },
      ).catch((cause: unknown) => Promise.reject(commandNotStartedError({ host, command }, cause))),
    openShell: ({ columns, rows }) =>
      openChannel(
        (answer) => client.shell({ term: TERMINAL_TYPE, cols: columns, rows, width: 0, height: 0 }, answer),
        (channel) => {
          const resize = (size: TerminalSize) => channel.setWindow(size.rows, size.columns, 0, 0);
          return Object.assign(watch(channel, client), { resize });
        },
      ).catch((cause: unknown) => Promise.reject(commandNotStartedError({ host, command: LOGIN_SHELL }, cause))),
    forward: (place) =>
      openChannel(
        (answer) => client.forwardOut('127.0.0.1', 0, place.address, place.port, answer),
        (channel) => channel,
      ).catch((cause: Error) => Promise.reject(portForwardingError(host, place, cause))),
    ending: () => ending,
    onEnd: (listener) => void ended.then(listener),
    close: () => {
      client.end();
      const timer = setTimeout(() => dropSocket(client), MAX_GOODBYE_MS).unref();
      void ended.then(() => clearTimeout(timer));
    },
    destroy: () => client.destroy(),
  };
}

/** `wrap` runs in ssh2's callback, so it misses no event of the channel. */
function openChannel<T>(request: (answer: ClientCallback) => void, wrap: (channel: ClientChannel) => T): Promise<T> {
  return new Promise((resolve, reject) =>
    request((error, channel) => (error ? reject(error) : resolve(wrap(channel)))),
  );
}

interface InnerProtocol {
  _compatFlags: number;
  _handlers: {
    EXT_INFO: (protocol: unknown, extensions: readonly { name: string; algs?: readonly string[] }[]) => void;
    SERVICE_ACCEPT: (protocol: unknown, service: string) => void;
  };
}

/**
 * Makes ssh2 sign logins only with the `allowed` algorithms (null: with any), for which it has no option. It chooses among
 * those that the host announces (RFC 8308), so it is shown a shorter list. `tell` gets the host's own list.
 */
export function limitLoginAlgorithms(
  client: Client,
  allowed: readonly string[] | null,
  tell: (announced: readonly string[]) => void,
): void {
  const protocol = (client as unknown as { _protocol: InnerProtocol })._protocol;
  const { EXT_INFO, SERVICE_ACCEPT } = protocol._handlers;
  let announced: readonly string[] = ['ssh-rsa'];
  protocol._handlers.EXT_INFO = (_, extensions) => {
    for (const { name, algs } of extensions) if (name === 'server-sig-algs' && algs) tell((announced = algs));
    if (allowed === null) EXT_INFO(protocol, extensions);
  };
  if (allowed === null) return;
  protocol._compatFlags &= ~ssh2Constants.COMPAT.IMPLY_RSA_SHA2_SIGALGS;
  protocol._handlers.SERVICE_ACCEPT = (_, service) => {
    const common = allowed.filter((name) => announced.includes(name) && keyTypeOf(name) === 'ssh-rsa');
    EXT_INFO(protocol, [{ name: 'server-sig-algs', algs: common.length > 0 ? common : allowed }]);
    SERVICE_ACCEPT(protocol, service);
  };
}

/** Destroys the socket, because ssh2 only does that if it is still writable. */
function dropSocket(client: Client): void {
  innerOf(client)._sock?.destroy();
}

/** What ssh2 uses for its own keepalives, and does not publish. */
interface InnerClient {
  _sock?: Duplex;
  _resetKA: () => void;
  _protocol: { ping: () => void };
  /** One callback for each pending global request. Each is called with an Error when the connection ends. */
  _callbacks: ((failure: Error | boolean) => void)[];
}

function innerOf(client: Client): InnerClient {
  return client as unknown as InnerClient;
}

function ping(client: Client): Promise<void> {
  const inner = innerOf(client);
  return new Promise((resolve) => {
    if (!inner._sock?.writable) return;
    inner._callbacks.push((failure) => failure instanceof Error || resolve());
    inner._protocol.ping();
  });
}

/**
 * Must run in the callback that delivers the channel, because the exit code of a short command is in the same packet.
 */
function watch(channel: ClientChannel, client: Client): RunningCommand {
  const running: RunningCommand = {
    stdin: channel.stdin,
    stdout: channel.stdout,
    stderr: channel.stderr,
    exit: null,
    closed: new Promise((resolve) => channel.on('close', resolve)),
    confirm: () => ping(client),
    stop: () => stopOnHost(channel),
    close: () => channel.close(),
  };
  channel.on('exit', (code: number | null, signal?: string) => {
    running.exit = { code, signal: signal ?? null };
  });
  // A broken channel also closes. Then the result depends on whether there is an exit code.
  channel.on('error', () => {});
  return running;
}

/** ssh2's `signal` sends nothing after stdin was closed, so this uses the protocol object below it. */
function stopOnHost(channel: ClientChannel): void {
  const inner = channel as unknown as {
    outgoing: { id: number; state: string };
    _client: { _protocol: { signal: (channelId: number, name: string) => void } };
  };
  const reachable = inner.outgoing.state === 'open' || inner.outgoing.state === 'eof';
  if (reachable) inner._client._protocol.signal(inner.outgoing.id, 'TERM');
  channel.close();
}

export function portForwardingError(
  host: string,
  place: { address: string; port: number },
  cause: Error & { reason?: number },
): SshError {
  // RFC 4254, 5.1: 1 means "administratively prohibited".
  const prohibited = cause.reason === 1;
  return new SshError({
    kind: 'unreachable',
    host,
    problem: `it ${prohibited ? 'is not allowed to' : 'cannot'} connect to ${place.address} port ${place.port}: ${cause.message}`,
    nextStep: prohibited
      ? 'Allow forwarding on the jump host (AllowTcpForwarding, PermitOpen in sshd_config), or use another jump host.'
      : 'Check the address and that the target host is up. The jump host itself was reached.',
    cause,
  });
}
