/** A console: the engine's real store, status, runner and changes on a state folder, reaching only simulated hosts. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createRouterClient, os } from '@orpc/server';
import { pino } from 'pino';
import { VERSION } from '../../../cluster-node/shared/basics/version.ts';
import { generationIdOf } from '../../../cluster-node/shared/contract/cluster/generation.ts';
import type { Operation } from '../../../electron/contract/model/model.ts';
import { OPERATION_LOCK_TTL_SECONDS } from '../../../electron/engine/changes/sharing/record/lock-file.ts';
import { composeControlPlane } from '../../../electron/engine/control.ts';
import type { OpenAgentChannel } from '../../../electron/engine/hosts/agents/agent-session.ts';
import { AgentPool } from '../../../electron/engine/hosts/agents/agents.ts';
import { createHostAccess } from '../../../electron/engine/hosts/port/host-port.ts';
import { HostRegistry } from '../../../electron/engine/hosts/registry/hosts.ts';
import { HostPrivileges } from '../../../electron/engine/hosts/registry/privileges.ts';
import { PromptQueue } from '../../../electron/engine/hosts/registry/prompts.ts';
import { memorySecretStore } from '../../../electron/engine/hosts/registry/secrets.ts';
import { localSshConfigEnvironment } from '../../../electron/engine/hosts/ssh/config/world.ts';
import { MetricHistory } from '../../../electron/engine/monitoring/telemetry/history.ts';
import { trackCalls } from '../../../electron/engine/routes.ts';
import type { EngineResources } from '../../../electron/engine/state/computer/resources.ts';
import { asOwner, type CallContext } from '../../../electron/engine/state/computer/person.ts';
import { failureMiddleware } from '../../../electron/engine/state/failures/failed-calls.ts';
import { knownClusterRecord } from '../../../electron/engine/state/store/known-records.ts';
import { FleetStore } from '../../../electron/engine/state/store/store.ts';
import { inWorld, VirtualProcess } from './virtual/virtual-time.ts';
import type { OnCall, World } from './world.ts';

export type Calls = ReturnType<typeof startEngine>['calls'];

/** The points at which a console may be killed. */
export interface Watcher {
  /** A plan has this step, which may never begin. */
  readonly onPlanned: (step: string) => void;
  /** The runner begins this step, as "change: step". */
  readonly onStep: (step: string) => void;
  readonly onScript: OnCall;
  readonly onError: (error: unknown) => void;
}

interface ConsoleDeps {
  readonly name: string;
  readonly world: World;
  readonly watcher: Watcher;
  /** Tells the nodes' programs apart. Release 0 loads certificates only at its start. The others behave alike. */
  readonly release: number;
}

/** Longer than any interval or retry delay of the engine. */
const WATCHED_AFTER_CLOSE_MS = 35_000;

/** Longer than a real agent's retry delay, so that the engine cannot rely on a quick return. */
const RECONNECT_MS = 60_000;
const RESEND_MS = 2000;

export class ConsoleKilled extends Error {}

/** One run of a console. The next one of the same name opens what it has stored. */
export class SimulatedConsole {
  readonly name: string;
  readonly #process = new VirtualProcess();
  readonly #engine: ReturnType<typeof startEngine>;
  readonly #death = Promise.withResolvers<never>();

  constructor(deps: ConsoleDeps) {
    this.name = deps.name;
    this.#death.promise.catch(() => undefined);
    this.#engine = this.#process.run(() => startEngine(deps, this.#process));
  }

  get fleet() {
    return this.#engine.fleet;
  }

  /** Whether every node's host has reported. */
  get hasObserved(): boolean {
    const { store, observations } = this.#engine;
    const members = store.listClusters().flatMap(({ clusterId }) => store.listMembers(clusterId));
    return members.every(({ nodeId }) => observations.node(nodeId) !== null);
  }

  /** The number of the newest record that it has seen. 0: none. */
  knownSequenceOf(clusterId: string): number {
    return knownClusterRecord(this.#engine.store, clusterId)?.sequence ?? 0;
  }

  /** What its store says of the cluster. null: it is killed, or does not know the cluster. */
  stored(clusterId: string) {
    const { store, seeds } = this.#engine;
    const cluster = this.isAlive ? store.listClusters().find((one) => one.clusterId === clusterId) : undefined;
    if (cluster === undefined) return null;
    return {
      generationId: generationIdOf(cluster),
      seedSha256: cluster.beginnings?.at(-1)?.seed.sha256,
      earlierIds: (cluster.beginnings ?? []).map((one) => `${clusterId}/${one.generation}/${one.startedAtUnixMs}`),
      isRecovered: cluster.beginnings?.at(-1)?.kind === 'recover',
      nodeIds: store.listNodes(clusterId).flatMap((one) => (one.isLeaving && !one.former ? [] : one.nodeId)),
      readSeed: () => readFileSync(seeds.pathOf(clusterId, cluster.generation?.number)),
    };
  }

  get isAlive(): boolean {
    return this.#process.isAlive;
  }

  /** Throws ConsoleKilled, and what the calls throw. */
  async use<T>(work: (calls: Calls) => T | Promise<T>): Promise<T> {
    const result = this.isAlive ? this.#process.run(() => work(this.#engine.calls)) : this.#death.promise;
    return Promise.race([this.#death.promise, result]);
  }

  /** Resolves when the operation has ended. Throws ConsoleKilled. */
  follow(operationId: string): Promise<Operation> {
    return this.use(async (calls) => {
      const { promise, resolve } = Promise.withResolvers<Operation>();
      const take = (one: Operation) => one.operationId === operationId && one.endedAtUnixMs !== null && resolve(one);
      const stop = this.#engine.operations.onChange(take);
      take(await calls.operations.get({ operationId }));
      return promise.finally(stop);
    });
  }

  /** Closes the engine, lets its process run on, and returns the work that has outlived the engine. */
  async close(): Promise<string[]> {
    const { store, close, outlived } = this.#engine;
    await this.#process.run(close);
    const methods = Object.getOwnPropertyNames(FleetStore.prototype).filter((name) => name !== 'close');
    for (const name of methods)
      Reflect.set(store, name, () => {
        const error = new Error(`the closed store was asked for ${name}`);
        outlived.push(String(error.stack));
        throw error;
      });
    await sleep(WATCHED_AFTER_CLOSE_MS);
    this.kill();
    return outlived;
  }

  /** Its timers, files and hosts never answer again, and its store takes nothing more. */
  kill(): void {
    if (!this.isAlive) return;
    this.#process.kill();
    this.#death.reject(new ConsoleKilled());
    this.#engine.store.close();
  }
}

function startEngine({ name, world, watcher, release }: ConsoleDeps, process: VirtualProcess) {
  const path = join(world.folder, name);
  mkdirSync(path, { recursive: true });
  const folder = { file: (...names: string[]) => join(path, ...names) };
  const clock = Date.now;
  const outlived: string[] = [];
  const log = logTo(watcher, process, outlived);
  const store = new FleetStore({ path: folder.file('fleet.db'), clock });
  const asking = { secrets: memorySecretStore(), prompts: new PromptQueue() };
  const link = world.transportFor(process, watcher.onScript);
  const sshConfig = localSshConfigEnvironment({ home: path, files: [], addresses: [] });
  class Hosts extends HostRegistry {
    override close(): void {
      super.close();
      link.end();
    }
  }
  const hosts = new Hosts({
    ...asking,
    store,
    link,
    world: sshConfig,
    knownHostsPath: folder.file('known_hosts'),
    labKnownHostsPath: null,
    nodePath: '',
    log,
    clock,
  });
  const open: OpenAgentChannel = async (target, signal) => {
    await link.open(target, signal);
    // TCP resends the request for a channel until the host returns or the connection is given up.
    while (!world.isReachedByConsoles(target.host)) {
      await sleep(RESEND_MS, undefined, { signal });
      await link.open(target, signal);
    }
    const channel = world.agentChannel(target, process, watcher.onScript);
    // A real agent ends with the host's connection, and its retry reconnects. This one survives a lost answer.
    const reconnecting = setInterval(() => void link.open(target, signal).catch(() => undefined), RECONNECT_MS);
    channel.stdout.once('close', () => clearInterval(reconnecting));
    return channel;
  };
  const control = composeControlPlane({
    folder,
    store,
    hosts,
    port: createHostAccess(hosts, link),
    privileges: new HostPrivileges({ ...asking, hosts: { get: (id) => hosts.get(id), connection: noSsh } }),
    agents: new AgentPool({ open, log, clock }),
    history: new Unrecorded(),
    prompts: asking.prompts,
    probes: { paths: () => [] },
    resources: resourcesIn(world.folder, release),
    lockSeconds: OPERATION_LOCK_TTL_SECONDS,
    log,
    clock,
  });
  control.start();
  const calls = createRouterClient(
    os
      .$context<CallContext>()
      .use(failureMiddleware)
      .use(trackCalls(control.shared.background))
      .use(control.gate)
      .router(control.handlers),
    { context: (given: Partial<CallContext>) => ({ ...asOwner, ...given }) },
  );
  const { operations, observations, seeds } = control.shared;
  return { calls, store, seeds, fleet: control.fleet, operations, observations, close: control.close, outlived };
}

function noSsh(): never {
  throw new Error('a simulated console has no SSH');
}

/** No change reads the history. */
class Unrecorded extends MetricHistory {
  override record(): void {}
}

function logTo(watcher: Watcher, process: VirtualProcess, outlived: string[]) {
  const write = (line: string) => {
    const { level, change, step, steps, err, outlived: left } = JSON.parse(line) as Record<string, unknown>;
    if (!process.isAlive) return;
    if (typeof change === 'string' && Array.isArray(steps))
      for (const title of steps) watcher.onPlanned(`${change}: ${title}`);
    if (typeof change === 'string' && typeof step === 'string') inWorld(() => watcher.onStep(`${change}: ${step}`));
    if (Array.isArray(left)) outlived.push(...left.map(String));
    if (level === pino.levels.values['error']) watcher.onError(err);
    // The step must not begin.
    if (!process.isAlive) throw new ConsoleKilled();
  };
  return pino({ level: 'debug', base: null, timestamp: false }, { write });
}

/** From here on, release N has the version N.0.0. Those before are builds of one version. */
const FIRST_NUMBERED_RELEASE = 10;

function resourcesIn(folder: string, release: number): EngineResources {
  const [runtime, nodeBundlePath] = [join(folder, 'runtime'), join(folder, `release-${release}`)];
  writeFileSync(runtime, 'runtime');
  writeFileSync(nodeBundlePath, `release ${release}`);
  return {
    runtimeVersion: 'v24.0.0',
    runtimes: { x64: runtime },
    runtimePackages: {},
    runtimeCacheDir: folder,
    nodeBundlePath,
    nodeBundleVersion: `${release < FIRST_NUMBERED_RELEASE ? VERSION : `${release}.0.0`}-${release}`,
    labServerPath: null,
    historyThreadPath: null,
    simulatorPath: '',
    nodeExecutable: '',
  };
}
