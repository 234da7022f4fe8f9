/** Notifications to the systemd that started this node (sd_notify(3), systemd.service(5)). Without systemd they do nothing. */
import type { Logger } from 'pino';
import { NotifyChannel } from './notify-channel.ts';

/** Interval at which a starting node asks for more time. A start may take any time as long as the event loop turns. */
const STARTING_BEAT_MS = 5_000;
const EXTENSION_USEC = 30_000_000;
/** Notifications in each watchdog interval, so two may be lost or late. */
const BEATS_PER_WATCHDOG = 3;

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
  const channel = new NotifyChannel((error) => logger.warn({ err: error }, 'cannot report the node status to systemd'));
  return systemd((...message) => channel.send(...message), beatMsOf(env));
}

/** Milliseconds between watchdog notifications; null if there is no watchdog. */
function beatMsOf(env: NodeJS.ProcessEnv): number | null {
  const watchdogUsec = Number(env['WATCHDOG_USEC']);
  const isForUs = Number(env['WATCHDOG_PID'] ?? process.pid) === process.pid;
  return isForUs && watchdogUsec > 0 ? watchdogUsec / 1000 / BEATS_PER_WATCHDOG : null;
}

export function systemd(send: (...assignments: [string, string?]) => void, beatMs: number | null): ServiceManager {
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
      // systemd before 246 may miss a message whose sender has ended by then, and would wait for this one until it kills the node.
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
