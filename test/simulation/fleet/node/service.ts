/** The service manager's care for one node: it starts the process, and starts it again by the real restart policy. */
import { type ExitReason, nodeExitCodes } from '../../../../cluster-node/shared/contract/common/exit-codes.ts';
import type { NodePaths } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { ServiceState } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import type { Replacement } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import { ConfigError } from '../../../../cluster-node/server/startup/load-config.ts';
import { CertificateError, KeyUnreadableError } from '../../../../cluster-node/server/startup/node-certificates.ts';
import { DataDamagedError, DataMismatchError } from '../../../../cluster-node/storage/errors.ts';
import { SupersededError } from '../../../../cluster-node/storage/superseded.ts';
import { decideRestart } from '../../../../cluster-node/programs/supervisor/restart-policy.ts';
import { CallFailedError, callFailedError } from '../../../../cluster-node/programs/supervisor/socket-call.ts';
import { readCertificates } from './certificates.ts';
import { openDataFolder, readInstalled } from './data-folder.ts';
import type { Machine } from './machine.ts';
import { NodeProcess, portsOf, type World } from './process.ts';

const START_MS = { from: 100, end: 400 };
const STOP_MS = 20;
/** The agent answers a start by then, even if the node still loads. */
const START_ANSWERED_MS = 20_000;

interface ServiceDeps extends World {
  readonly machine: Machine;
  readonly nodeId: string;
  readonly place: () => NodePaths;
}

export class Service {
  process: NodeProcess | null = null;
  readonly #deps: ServiceDeps;
  #state: Omit<ServiceState, 'nodeId' | 'pid'> = { state: 'stopped', restarts: 0, reason: null };
  #fastExits = 0;
  #isFailing = false;
  /** Grows when a start that is under way must not happen. */
  #attempt = 0;
  #launchedAtMs = 0;
  /** The attempt whose process loads its data. */
  #loading: number | null = null;
  /** Calls that wait for the outcome of a start. */
  #starting: (() => void)[] = [];
  /** Tells the next process that its cluster was replaced. It lasts for one start. */
  #replacement: Replacement | null = null;
  /** Changes are carried out in the order of their requests. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(deps: ServiceDeps) {
    this.#deps = deps;
  }

  get state(): ServiceState {
    const { nodeId, scheduler } = this.#deps;
    if (this.#loading !== this.#attempt) return { nodeId, pid: this.process?.pid ?? null, ...this.#state };
    const work = { kind: 'load', done: Math.floor(scheduler.nowMs - this.#launchedAtMs), total: null } as const;
    return { nodeId, pid: 1, state: 'running', restarts: this.#state.restarts, reason: 'it is starting', work };
  }

  /** Rejects with CallFailedError if the node does not come up. */
  start(replacement?: Replacement): Promise<ServiceState> {
    return this.#inTurn(() => this.#start(replacement));
  }

  stop(): Promise<ServiceState> {
    return this.#inTurn(() => this.#stop());
  }

  restart(replacement?: Replacement): Promise<ServiceState> {
    return this.#inTurn(() => this.#stop().then(() => this.#start(replacement)));
  }

  kill(): { killedPid: number } {
    const { process } = this;
    if (process === null)
      throw callFailedError('notRunning', `node ${this.#deps.nodeId} is not running`, 'start it first');
    process.end('killed');
    this.#onExit('signal', null);
    return { killedPid: process.pid };
  }

  powerOff(): void {
    const wasStopped = this.#state.state === 'stopped';
    this.#attempt += 1;
    this.process?.end('vanished');
    this.process = null;
    const reason = 'the host was restarted without the node having been stopped; start it again';
    if (!wasStopped) this.#state = { state: 'failed', restarts: 0, reason };
    this.#tellStarters();
  }

  launch(): void {
    this.#state = { state: 'restarting', restarts: 0, reason: null };
    this.#fastExits = 0;
    this.#isFailing = false;
    this.#launchAfter(0);
  }

  /** The work begins in an event of its own, so that the timers which it sets do not belong to the caller's console. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const { scheduler, machine } = this.#deps;
    const begin = () =>
      machine.isUp ? work() : Promise.reject(callFailedError('failed', `${machine.name} has lost power`));
    const done = this.#queue.then(() => new Promise<T>((resolve) => scheduler.after(0, () => resolve(begin()))));
    this.#queue = done.catch(() => undefined);
    return done;
  }

  async #start(replacement: Replacement | null = null): Promise<ServiceState> {
    if (this.process !== null || this.#loading === this.#attempt) return this.state;
    if (this.#state.state !== 'restarting' || this.#isFailing) this.launch();
    this.#replacement = replacement;
    await new Promise<void>((resolve) => this.#starting.push(resolve));
    if (this.#loading !== this.#attempt) this.#replacement = null;
    const { state } = this;
    if (state.state === 'running') return state;
    const message = `node ${state.nodeId} did not start: ${state.reason}`;
    const nextStep = 'check its log, fix the cause, then start the node again';
    throw new CallFailedError({ kind: 'failed', message, nextStep, exitReason: state.exitReason });
  }

  async #stop(): Promise<ServiceState> {
    const { process } = this;
    this.#attempt += 1;
    await process?.stop();
    // The process may have ended by itself meanwhile, or the host may have booted.
    this.#attempt += 1;
    this.process?.end('stopped');
    this.process = null;
    this.#state = { state: 'stopped', restarts: 0, reason: null };
    await new Promise<void>((resolve) =>
      this.#deps.scheduler.after(STOP_MS * this.#deps.network.slowness.hosts, resolve),
    );
    return this.state;
  }

  #launchAfter(pauseMs: number): void {
    const { scheduler, random } = this.#deps;
    const attempt = ++this.#attempt;
    this.#launchedAtMs = scheduler.nowMs + pauseMs;
    const { machine, network } = this.#deps;
    const loadMs = (machine.loadMs ?? 0) + random.between(START_MS.from, START_MS.end) * network.slowness.hosts;
    if (loadMs > START_ANSWERED_MS)
      scheduler.after(pauseMs + START_ANSWERED_MS, () => {
        if (attempt !== this.#attempt) return;
        this.#loading = attempt;
        this.#tellStarters();
      });
    scheduler.after(pauseMs + loadMs, () => {
      if (attempt !== this.#attempt) return;
      this.#loading = null;
      void this.#run().catch((error: unknown) => this.#onStartFailed(error));
    });
  }

  /** Takes no virtual time. */
  async #run(): Promise<void> {
    const { machine, network, random, place } = this.#deps;
    const node = readInstalled(machine.files, place().config);
    const certificates = readCertificates(node);
    const recovered = await openDataFolder(node, random);
    if (!Object.values(portsOf(node)).every((port) => network.isFree(machine, port)))
      return this.#onExit('portUnavailable', 'one of its ports or addresses is unavailable');
    this.#state = { state: 'running', restarts: this.#state.restarts, reason: null };
    const own = { node, recovered, certificates, replacement: this.#replacement, pid: random.integer(100, 4_000_000) };
    this.#replacement = null;
    const process = new NodeProcess({ ...this.#deps, ...own, onExit: (reason) => this.#onExit(reason, null) });
    if (!process.isAlive) return;
    this.process = process;
    this.#tellStarters();
  }

  #onStartFailed(error: unknown): void {
    const reason = exitReasonFor(error);
    if (reason !== null) return this.#onExit(reason, (error as Error).message);
    // A bug must end the simulation, not look like a node that crashes.
    this.#deps.scheduler.after(0, () => {
      throw error;
    });
  }

  #onExit(exitReason: ExitReason, lastWords: string | null): void {
    const isKill = exitReason === 'signal';
    const decision = decideRestart(this.#fastExits, {
      code: isKill ? null : nodeExitCodes[exitReason as keyof typeof nodeExitCodes],
      signal: isKill ? 'SIGKILL' : null,
      livedMs: this.#deps.scheduler.nowMs - this.#launchedAtMs,
      onRequest: isKill,
    });
    const reason = lastWords === null ? decision.why : `${decision.why}: ${lastWords}`;
    const { restarts } = this.#state;
    this.process = null;
    if (decision.kind === 'giveUp') {
      this.#state = { state: 'failed', restarts, reason, exitReason };
      return this.#tellStarters();
    }
    this.#state = { state: 'restarting', restarts: restarts + 1, reason, exitReason };
    this.#fastExits = decision.fastExits;
    this.#isFailing = decision.isFailing;
    this.#launchAfter(decision.afterMs);
    if (decision.isFailing) this.#tellStarters();
  }

  #tellStarters(): void {
    for (const resolve of this.#starting.splice(0)) resolve();
  }
}

function exitReasonFor(error: unknown): ExitReason | null {
  if (error instanceof KeyUnreadableError) return 'keyUnreadable';
  if (error instanceof ConfigError || error instanceof CertificateError) return 'badConfig';
  if (error instanceof DataDamagedError || error instanceof DataMismatchError) return 'dataRefused';
  return error instanceof SupersededError ? 'superseded' : null;
}
