/** A connection through the system's OpenSSH client. Each command uses a channel on its control socket. */
import { type SshLink, LOGIN_SHELL, commandNotStartedError, TERMINAL_TYPE } from '../basics/link.ts';
import { wrapForLoginShell } from '../basics/shell-command.ts';
import { portForwardingError } from '../ssh2/ssh2-link.ts';
import { duplexOf } from './channel.ts';
import type { OpenSshProcess } from './client-process.ts';
import type { SshControlConnection } from './control-socket.ts';

export interface OpenSshLinkOptions {
  control: SshControlConnection;
  process: OpenSshProcess;
  /** Name of the host in errors. */
  host: string;
}

/** Ends the control connection and the process together with this connection. */
export function openSshLink({ control, process, host }: OpenSshLinkOptions): SshLink {
  const { channels, socket } = control;
  let ending: { cause: Error | undefined } | null = null;
  const ended = new Promise<void>((resolve) => socket.once('close', () => resolve())).then(async () => {
    process.kill();
    const last = (await process.ended).trimEnd().split(/\r?\n/).at(-1) ?? '';
    ending = { cause: last === '' ? undefined : new Error(last) };
  });
  // End the channels after the close listeners have run, because interrupted commands need the reason for the close.
  void ended.then(() => setImmediate(() => channels.end()));
  socket.on('error', () => {});
  let isFirst = true;
  return {
    start: async (command) => {
      const fail = (cause: unknown): never => {
        throw commandNotStartedError({ host, command }, cause);
      };
      const channel = await channels.open('session').catch(fail);
      const wrapped = wrapForLoginShell(command, { isFirst });
      isFirst = false;
      if (await channel.request('exec', wrapped)) return channel;
      channel.close();
      return fail(new Error('the host refused to run a command'));
    },
    openShell: async ({ columns, rows }) => {
      const fail = (cause: unknown): never => {
        throw commandNotStartedError({ host, command: LOGIN_SHELL }, cause);
      };
      const channel = await channels.open('session').catch(fail);
      // RFC 4254, 6.2. The size in pixels and the terminal's modes are not sent.
      const hasTerminal = await channel.request('pty-req', TERMINAL_TYPE, columns, rows, 0, 0, '');
      if (hasTerminal && (await channel.request('shell'))) return channel;
      channel.close();
      return fail(new Error(`the host refused ${hasTerminal ? 'to start a shell' : 'a terminal (PermitTTY)'}`));
    },
    forward: async ({ address, port }) => {
      const opened = channels.open('direct-tcpip', [address, port, '127.0.0.1', 0]);
      return duplexOf(
        await opened.catch((cause: Error) => Promise.reject(portForwardingError(host, { address, port }, cause))),
      );
    },
    ending: () => ending,
    onEnd: (listener) => void ended.then(listener),
    close: () => process.end(),
    destroy: () => {
      process.kill();
      socket.destroy();
    },
  };
}
