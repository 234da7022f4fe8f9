/** Connects to hosts that are not reached directly: through a jump host (ProxyJump) or a command (ProxyCommand). */
import { Duplex } from 'node:stream';
import { startInShell } from '../../state/computer/programs.ts';
import { atTheHop } from './basics/hop-failure.ts';
import type { OpenWay } from './basics/link.ts';
import { SshError } from './basics/ssh-error.ts';
import { hostLabel, type SshTarget } from './basics/target.ts';
import type { HostConnection } from './connection.ts';

/** `hop` returns the pool's connection to a jump host, which all hosts behind it share. */
export function openWayOver(hop: (target: SshTarget) => HostConnection): OpenWay {
  return async (target, signal) => {
    const { via } = target;
    if (via === undefined) throw new TypeError(`${hostLabel(target)} is reached directly`);
    if (via.kind === 'command') return endingAsOne(commandStream(target, via.command));
    const connection = hop(via.hop);
    try {
      return endingAsOne(await connection.forward(target, { signal }));
    } catch (error) {
      throw error instanceof SshError ? atTheHop(target, error) : error;
    }
  };
}

/**
 * Ends the stream when the other side has ended, like a TCP socket. Otherwise a dead host would seem to be listening.
 */
function endingAsOne(stream: Duplex): Duplex {
  return stream.on('end', () => stream.end());
}

const MAX_STDERR_CHARACTERS = 1000;

/** Like ssh, runs the command in the user's shell. Its input and output are the connection. */
function commandStream(target: SshTarget, command: string): Duplex {
  const child = startInShell(command, { replacesShell: true });
  const stream = new Duplex({
    read: () => child.stdout.resume(),
    // If the command does not accept more data, its exit explains why.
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
    // Only ends the stream normally if the command did not report an error.
    if (code === 0 && last === '') stream.push(null);
    else stream.destroy(new Error(ended));
  });
  // The user of the stream has its own listener. This one prevents errors before or after that from ending the process.
  return stream.on('error', () => {});
}
