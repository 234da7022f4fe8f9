/** Notifications to the systemd that started this node (sd_notify(3), systemd.service(5)). Without systemd they do nothing. */
import { type ChildProcess, spawn } from 'node:child_process';
import type { Logger } from 'pino';

/** Interval at which a starting node asks for more time. A start may take any time as long as the event loop runs. */
const STARTING_BEAT_MS = 5_000;
const EXTENSION_USEC = 30_000_000;
/** Notifications in each watchdog interval, so two may be lost or late. */
const BEATS_PER_WATCHDOG = 3;
/**
 * systemd drops a message whose sender has exited, and before version 246 (which added --no-block) systemd-notify exits
 * without waiting. Debian's SELinux policy blocks systemd-notify entirely, which is logged once. In both cases
 * logger(1) sends a copy and stays alive. The line breaks in its tag separate the assignments from the syslog header.
 */
const PASS_ON = `case $(systemd-notify --help) in *--no-block*) is_old= ;; *) is_old=yes ;; esac
while IFS='\t' read -r first second; do
  systemd-notify "$first" \${second:+"$second"} && needs_copy=$is_old || { needs_copy=yes; exec 2>/dev/null; }
  case $needs_copy$first in yesWATCHDOG=* | yesREADY=* | yesEXTEND*)
    { echo; sleep 8; } | logger --udp --socket "$NOTIFY_SOCKET" --tag "\n$first\nX_SYNOD=" & ;;
  esac
done`;
/**
 * Limit on the bytes queued for a hanging service manager. Dropping the rest is fine, because later messages repeat it.
 */
const MAX_WAITING_BYTES = 4096;

export interface ServiceManager {
  /** Until `ready`, keeps asking for more time and reports what the node is doing. */
  starting(doing: () => string): void;
  ready(): void;
  /** The core works. Notifies the watchdog, at most three times in its interval. */
  alive(nowMs: number): void;
  stopping(): void;
}

const nobody: ServiceManager = {
  starting: () => undefined,
  ready: () => undefined,
  alive: () => undefined,
  stopping: () => undefined,
};

/** `env` is the environment that the service manager gave this process. */
export function serviceManagerOf(env: NodeJS.ProcessEnv, logger: Logger): ServiceManager {
  if (!env['NOTIFY_SOCKET']) return nobody;
  const channel = new SystemdNotifyChannel((error) =>
    logger.warn({ err: error }, 'cannot report the node status to systemd'),
  );
  return systemdManager((...message) => channel.send(...message), beatMsOf(env));
}

/** Milliseconds between watchdog notifications; null if there is no watchdog. */
function beatMsOf(env: NodeJS.ProcessEnv): number | null {
  const watchdogUsec = Number(env['WATCHDOG_USEC']);
  const isForUs = Number(env['WATCHDOG_PID'] ?? process.pid) === process.pid;
  return isForUs && watchdogUsec > 0 ? watchdogUsec / 1000 / BEATS_PER_WATCHDOG : null;
}

export function systemdManager(
  send: (...assignments: [string, string?]) => void,
  beatMs: number | null,
): ServiceManager {
  let patience: NodeJS.Timeout | undefined;
  let aliveAtMs = Number.NEGATIVE_INFINITY;
  let isReady = false;
  return {
    starting: (doing) => {
      const beat = () => {
        send(`EXTEND_TIMEOUT_USEC=${EXTENSION_USEC}`);
        send(`STATUS=${doing()}`);
      };
      patience = setInterval(beat, STARTING_BEAT_MS);
      patience.unref();
    },
    ready: () => {
      clearInterval(patience);
      send('STATUS=it is running');
      isReady = true;
      send('READY=1');
    },
    alive: (nowMs) => {
      if (beatMs === null || nowMs - aliveAtMs < beatMs) return;
      aliveAtMs = nowMs;
      // Repeat READY=1: systemd before 246 may miss a message whose sender has exited, and would then time out and kill the
      // node.
      if (isReady) send('WATCHDOG=1', 'READY=1');
      else send('WATCHDOG=1');
    },
    stopping: () => {
      clearInterval(patience);
      isReady = false;
      send('STATUS=it is stopping');
      send('STOPPING=1');
    },
  };
}

/**
 * Sends messages to systemd's notification socket. Node cannot open unix datagram sockets, so a small shell runs
 * beside the node and passes each line that it reads to systemd-notify(1). It ends with the node. docs/internals/adr/0009.
 */
class SystemdNotifyChannel {
  readonly #onTrouble: (error: Error) => void;
  #child: ChildProcess | null = null;

  constructor(onTrouble: (error: Error) => void) {
    this.#onTrouble = onTrouble;
  }

  /** An assignment of sd_notify(3), such as READY=1, or two at once. Never throws and never waits. */
  send(...assignments: [string, string?]): void {
    const stdin = (this.#child ??= this.#start()).stdin;
    if (stdin && stdin.writableLength < MAX_WAITING_BYTES)
      stdin.write(`${assignments.map((one = '') => one.replace(/[\t\n]/g, ' ')).join('\t')}\n`);
  }

  /** If the helper process has exited, the next message starts a new helper. */
  #start(): ChildProcess {
    const child = spawn('/bin/sh', ['-c', PASS_ON], { stdio: ['pipe', 'ignore', 'inherit'] });
    const forget = (error?: Error) => {
      if (this.#child !== child) return;
      this.#child = null;
      if (error) this.#onTrouble(error);
    };
    child.on('error', forget);
    child.on('exit', (code, signal) => forget(new Error(`the shell ended with ${signal ?? `exit code ${code}`}`)));
    child.stdin.on('error', () => undefined);
    child.unref();
    return child;
  }
}
