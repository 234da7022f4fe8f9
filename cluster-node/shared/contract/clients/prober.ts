/** Decides when each path is probed, and keeps the states of the paths. Nodes and consoles use the same rules. */
import {
  PROBE_PATH_BROKEN_AFTER_MS,
  isProbeFailure,
  type ProbePathState,
  type ProbedPath,
  type ProbeFailure,
} from './probes.ts';

const RETRY_MS = 1500;
const NOT_WATCHED_RETRY_MS = 60_000;

export interface ProbeTarget {
  readonly memberSlot: number;
  readonly nodeId: string;
  /** Where clients reach the node. */
  readonly address: string;
  readonly clientPort: number;
  /** `skip`: the node is down or has no leader. `ifOk`: its state is unknown, so only a success counts. */
  readonly counts: 'always' | 'ifOk' | 'skip';
}

export interface ProberDeps {
  /** Never rejects. null: the probe could not be made. */
  readonly call: (target: ProbeTarget) => Promise<'ok' | ProbeFailure | null>;
  /** Monotonic. */
  readonly nowMs: () => number;
  /** The paths last passed to `onWatched`, possibly before a restart. */
  readonly watched: readonly string[];
  /** Called with the names of the paths that have worked. */
  readonly onWatched: (watched: readonly string[]) => void;
  /** The least time between probes of a path that does not work. Default: 1.5 s. */
  readonly retryMs?: number;
  readonly onChange?: (target: ProbeTarget, state: ProbePathState, before: ProbePathState) => void;
}

interface Path {
  target: ProbeTarget;
  state: ProbePathState;
  startedAtMs: number;
  /** Start of the first of the failed probes in a row. */
  failingSinceMs: number | null;
  /** The probe under way. Its result is dropped if this has changed meanwhile. */
  running: object | null;
}

const untried = { state: 'untried', startedAtMs: -Infinity, failingSinceMs: null, running: null } as const;

/** Includes the address, so that a node that moves gets a new path. */
const nameOf = ({ nodeId, address, clientPort }: Omit<ProbeTarget, 'counts'>) => `${nodeId} ${address}:${clientPort}`;

export class Prober {
  readonly #deps: ProberDeps;
  #watched: ReadonlySet<string>;
  #paths = new Map<string, Path>();

  constructor(deps: ProberDeps) {
    this.#deps = deps;
    this.#watched = new Set(deps.watched);
  }

  get paths(): ProbedPath[] {
    return [...this.#paths.values()].map(({ target, state }) => ({ memberSlot: target.memberSlot, state }));
  }

  /** Whether a path's first probe is running, or a monitored path is failing but not yet considered broken. */
  get isInDoubt(): boolean {
    return [...this.#paths].some(([name, { target, state, running, failingSinceMs }]) => {
      if (!this.#watched.has(name) || target.counts !== 'always' || isProbeFailure(state)) return false;
      return failingSinceMs !== null || (running !== null && state === 'untried');
    });
  }

  isWatched(target: Omit<ProbeTarget, 'counts'>): boolean {
    return this.#watched.has(nameOf(target));
  }

  /** Call it a few times a second. `isDueFor` says whether a working path is due; other paths have their own pace. */
  poll(targets: readonly ProbeTarget[], isDueFor: (target: ProbeTarget) => boolean): void {
    const before = this.#paths;
    this.#paths = new Map();
    for (const target of targets) {
      const path = before.get(nameOf(target)) ?? { target, ...untried };
      if (path.target.counts !== target.counts) Object.assign(path, untried);
      path.target = target;
      this.#paths.set(nameOf(target), path);
      if (target.counts !== 'skip' && path.running === null && this.#isDue(path, isDueFor(target)))
        void this.#probe(path);
    }
  }

  /** Stops monitoring broken paths until they work again, for ports closed on purpose. Returns their targets. */
  unwatchBroken(): number[] {
    const broken = [...this.#paths].filter(([, { state }]) => isProbeFailure(state) && state !== 'expired');
    for (const [, path] of broken) Object.assign(path, { state: 'notWatched', failingSinceMs: path.startedAtMs });
    if (broken.length > 0) this.#watch([...this.#watched].filter((name) => !broken.some(([one]) => one === name)));
    return broken.map(([, { target }]) => target.memberSlot);
  }

  #isDue({ state, startedAtMs, failingSinceMs }: Path, isDue: boolean): boolean {
    if (state === 'ok' && failingSinceMs === null) return isDue;
    // Back off, so that a port that opens late is found soon, and a port that stays closed is rarely probed.
    const backOffMs = state === 'notWatched' ? startedAtMs - (failingSinceMs ?? startedAtMs) : 0;
    const { nowMs, retryMs = RETRY_MS } = this.#deps;
    return nowMs() - startedAtMs >= Math.min(NOT_WATCHED_RETRY_MS, Math.max(retryMs, backOffMs));
  }

  async #probe(path: Path): Promise<void> {
    const running = {};
    Object.assign(path, { running, startedAtMs: this.#deps.nowMs() });
    const result = await this.#deps.call(path.target);
    if (path.running !== running) return;
    path.running = null;
    const before = path.state;
    this.#take(path, result);
    if (path.state !== before) this.#deps.onChange?.(path.target, path.state, before);
  }

  #take(path: Path, result: 'ok' | ProbeFailure | null): void {
    const name = nameOf(path.target);
    if (result === 'ok' || result === null || path.target.counts === 'ifOk') {
      Object.assign(path, { state: result === 'ok' ? result : 'untried', failingSinceMs: null });
      if (result === 'ok' && !this.#watched.has(name))
        this.#watch([...this.#watched, name].filter((one) => this.#paths.has(one)));
      return;
    }
    const isLasting =
      path.failingSinceMs !== null && this.#deps.nowMs() - path.failingSinceMs >= PROBE_PATH_BROKEN_AFTER_MS;
    path.failingSinceMs ??= path.startedAtMs;
    // A path that never worked may be closed on purpose, but an expired certificate is always reported.
    if (isLasting) path.state = this.#watched.has(name) || result === 'expired' ? result : 'notWatched';
  }

  #watch(names: readonly string[]): void {
    this.#watched = new Set(names);
    this.#deps.onWatched(names);
  }
}
