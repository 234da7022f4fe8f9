/**
 * The table of a node's periodic work. Tasks have no timers: they run at the first tick (loop/ticker.ts) at which they
 * are due. An idle node ticks only to send heartbeats, so a task costs no wake-up, and its messages leave in the same
 * write as a heartbeat.
 */

/** For tasks that check deadlines of their own, and must meet them closely. Each costs an idle node ten calls a second. */
const EVERY_TICK = 0;

const PERIODS_MS = {
  // Client requests
  expireRequests: EVERY_TICK,
  expireLeases: EVERY_TICK,
  checkServingGate: EVERY_TICK,
  checkClientAlarms: 500,
  checkServing: 500,
  awaitClients: 500,
  compactHistory: 1000,

  // Messages to peers
  compareLogs: EVERY_TICK,
  fetchGrantors: EVERY_TICK,
  reportRevocations: EVERY_TICK,
  reportMaintenance: EVERY_TICK,
  placeLeader: EVERY_TICK,
  exchangeClocks: 500,
  reportSharing: 500,
  reportMemory: 1000,
  proveCaughtUp: 1000,
  reportLocalReaders: 2000,
  disconnectRemovedMembers: 60_000,

  // Files
  takeSnapshots: 250,
  checkDataFiles: 1000,
  reloadCertificates: 1000,
  reloadDuties: 1000,
  markAuthentication: 1000,
  scheduleBackups: 1000,
  checkLockFile: 2000,

  // Monitoring
  expireAlarms: 500,
  checkMemory: 1000,
  recordSample: 1000,
  checkDescriptors: 1000,
  checkHardware: 1000,
  checkAddresses: 2000,
} as const;

/**
 * How often a frequent task repeats its message to a peer. These tasks keep their own deadlines, because they also
 * send at once after a change.
 */
export const REPEAT_MS = {
  /** Well below the grace period of the shortest lease, which is a second. */
  overloadNotice: 250,
  logReport: 500,
  leaseAges: 1000,
  clock: 5000,
  memory: 5000,
  /** Frames may be lost while a connection stays up. */
  revocations: 5000,
} as const;

/** A task that is later than this share of its period starts a new period, so that two runs are never close together. */
const MAX_LATE_RATIO = 1 / 4;

type TaskName = keyof typeof PERIODS_MS;

/** A task that returns a promise does not run again until that has resolved. It must not reject. */
type Run = (nowMs: number) => unknown;

interface Task {
  readonly name: string;
  readonly periodMs: number;
  readonly run: Run;
  dueAtMs: number;
  /** An event has made it due before the end of its period. */
  isWoken: boolean;
  isRunning: boolean;
}

export class PeriodicTasks {
  readonly #tasks: Task[] = [];

  /** Tasks run in the order in which they were added. All periods restart, so that equal periods end together. */
  add(tasks: Readonly<Partial<Record<TaskName, Run>>>): void {
    for (const [name, run] of Object.entries(tasks))
      this.#tasks.push({
        name,
        periodMs: PERIODS_MS[name as TaskName],
        run,
        dueAtMs: 0,
        isWoken: false,
        isRunning: false,
      });
    for (const task of this.#tasks) task.dueAtMs = Number.NEGATIVE_INFINITY;
  }

  /** Also runs the task at the next tick. Its period continues, so that it stays in step with the other tasks. */
  wake(name: TaskName): void {
    for (const task of this.#tasks) if (task.name === name) task.isWoken = true;
  }

  /** `nowMs` is monotonic. */
  runDue(nowMs: number): void {
    for (const task of this.#tasks) {
      const { dueAtMs, periodMs } = task;
      if (nowMs >= dueAtMs) task.dueAtMs = (nowMs - dueAtMs < periodMs * MAX_LATE_RATIO ? dueAtMs : nowMs) + periodMs;
      else if (!task.isWoken) continue;
      if (!task.isRunning) start(task, nowMs);
    }
  }
}

function start(task: Task, nowMs: number): void {
  task.isWoken = false;
  const result = task.run(nowMs);
  if (!(result instanceof Promise)) return;
  task.isRunning = true;
  void result.then(() => (task.isRunning = false));
}
