/** One SSH session on an embedded host: its process and streams, from start to end. */
import { type ChildProcessWithoutNullStreams, execFile, spawn } from 'node:child_process';
import { existsSync, readFileSync, readlinkSync } from 'node:fs';
import type { Readable, Writable } from 'node:stream';
import type { PseudoTtyInfo, ServerChannel, Session } from 'ssh2';
import { tryOrNull } from '../../state/basics/attempt.ts';

export interface LabHostEnvironment {
  home: string;
  /** The complete environment of programs on the host. */
  environment: Record<string, string>;
}

const SFTP_SERVERS = ['/usr/lib/openssh/sftp-server', '/usr/libexec/openssh/sftp-server', '/usr/libexec/sftp-server'];
const SCRIPT = '/usr/bin/script';
/** After this time, remaining processes of a closed session are killed. */
const HANGUP_GRACE_MS = 1000;

/** Serves exec, shell, and sftp if the system has an sftp-server. */
export function serveLabSshSession(session: Session, place: LabHostEnvironment): void {
  const environment = { ...place.environment };
  let terminal: PseudoTtyInfo | null = null;
  let running: ChildProcessWithoutNullStreams | null = null;
  const start = (channel: ServerChannel, command: string): void => {
    const [program, ...args] = terminal === null ? ['/bin/sh', '-c', command] : terminalCommand(command, terminal);
    running = spawn(program as string, args, { cwd: place.home, env: environment, detached: true });
    attach(channel, running);
  };
  session.on('env', (accept, reject, { key, val }: { key: string; val?: string; value?: string }) => {
    const wanted = /^(LANG|LC_[A-Z]+)$/.test(key);
    if (wanted) environment[key] = val ?? '';
    (wanted ? accept : reject)?.();
  });
  session.on('pty', (accept, reject, info) => {
    if (!existsSync(SCRIPT)) return reject?.();
    terminal = info;
    environment['TERM'] = (info as { term?: string }).term ?? 'xterm';
    accept?.();
  });
  session.on('window-change', (accept, _reject, { rows, cols }) => {
    if (running?.pid !== undefined) resizeTerminal(running.pid, { rows, cols });
    accept?.();
  });
  session.on('signal', (accept, _reject, { name }) => {
    if (running?.pid !== undefined) signalGroup(running.pid, `SIG${name}` as NodeJS.Signals);
    accept?.();
  });
  session.on('exec', (accept, _reject, { command }) => start(accept(), command));
  session.on('shell', (accept) => start(accept(), 'exec ${SHELL:-/bin/sh} -i'));
  session.on('subsystem', (accept, reject, { name }) => {
    const server = SFTP_SERVERS.find((path) => existsSync(path));
    if (name !== 'sftp' || server === undefined) return reject?.();
    start(accept(), `exec ${server}`);
  });
}

function terminalCommand(command: string, terminal: PseudoTtyInfo): string[] {
  const sized = `stty rows ${terminal.rows || 24} cols ${terminal.cols || 80}; ${command}`;
  return [SCRIPT, '-qefc', sized, '/dev/null'];
}

/**
 * The terminal belongs to `script`, so it is found through the process that runs in it. If that has ended, nothing
 * needs to be resized.
 */
function resizeTerminal(scriptPid: number, { rows, cols }: { rows: number; cols: number }): void {
  try {
    const inside = readFileSync(`/proc/${scriptPid}/task/${scriptPid}/children`, 'utf8').split(' ')[0];
    const terminal = readlinkSync(`/proc/${inside}/fd/0`);
    execFile('stty', ['-F', terminal, 'rows', String(rows), 'cols', String(cols)], () => {});
  } catch {
    // The process has ended.
  }
}

function attach(channel: ServerChannel, child: ChildProcessWithoutNullStreams): void {
  const group = child.pid;
  let open = true;
  let exit: { code: number | null; signal: NodeJS.Signals | null } | null = null;
  child.on('error', (error) => {
    channel.stderr.write(`cannot start: ${error.message}\n`);
    finish(channel, { code: 126, signal: null });
  });
  child.on('exit', (code, signal) => (exit = { code, signal }));
  // The process may exit or close its stdin before it has read everything.
  child.stdin.on('error', () => {});
  channel.pipe(child.stdin);
  const queue = new WriteQueue(channel);
  const outputs = Promise.all([queue.copy(child.stdout, channel), queue.copy(child.stderr, channel.stderr)]);
  child.on('close', () => void outputs.then(() => finish(channel, exit ?? { code: 255, signal: null })));
  channel.on('close', () => {
    if (!open) return;
    open = false;
    queue.abandon();
    child.stdout.destroy();
    child.stderr.destroy();
    child.stdin.destroy();
    // Hang up only if the session was cut off. After a normal exit, background processes keep running, as with sshd, even
    // those that have just started and not yet called setsid.
    if (group !== undefined && exit === null) hangUp(group);
  });
}

function finish(channel: ServerChannel, exit: { code: number | null; signal: NodeJS.Signals | null }): void {
  if (exit.code !== null) channel.exit(exit.code);
  else channel.exit((exit.signal ?? 'SIGKILL').slice(3), false, '');
  channel.end();
}

/** Ends the processes of a session that was cut off, except those that detached with setsid. */
function hangUp(group: number): void {
  if (!signalGroup(group, 'SIGHUP')) return;
  setTimeout(() => signalGroup(group, 'SIGKILL'), HANGUP_GRACE_MS).unref();
}

/** false: the process group is empty. */
function signalGroup(group: number, signal: NodeJS.Signals): boolean {
  return tryOrNull(() => process.kill(-group, signal)) ?? false;
}

/**
 * Serializes writes to stdout and stderr, to work around two ssh2 bugs. ssh2 keeps one pending chunk per stream, but
 * resumes only stdout when the window opens. It also keeps the resumed chunk, and would send it again for stderr. So
 * only one stream may have a pending chunk, and sent chunks are cleared.
 */
class WriteQueue {
  readonly #channel: ServerChannel & {
    _chunk?: unknown;
    _chunkcb?: unknown;
    _chunkErr?: unknown;
    _chunkcbErr?: unknown;
  };
  #last: Promise<void> = Promise.resolve();
  #abandoned = Promise.withResolvers<void>();
  #over = false;

  constructor(channel: ServerChannel) {
    this.#channel = channel;
  }

  /** Copies until the end of `from`, or until `abandon` is called. */
  async copy(from: Readable, to: Writable): Promise<void> {
    try {
      for await (const chunk of from) {
        if (this.#over) return;
        this.#last = this.#last.then(async () => await this.#write(to, chunk as Buffer));
        await this.#last;
      }
    } catch {
      // The stream was destroyed with its session.
    }
  }

  /** The channel is closed, so nothing waits for it any longer. */
  abandon(): void {
    this.#over = true;
    this.#abandoned.resolve();
  }

  async #write(to: Writable, chunk: Buffer): Promise<void> {
    if (this.#over) return;
    const written = new Promise<void>((resolve) => to.write(chunk, () => resolve()));
    await Promise.race([written, this.#abandoned.promise]);
    for (const waiting of ['_chunk', '_chunkcb', '_chunkErr', '_chunkcbErr'] as const)
      this.#channel[waiting] = undefined;
  }
}
