/** A cluster `orders` on three of four hosts of this computer, with a console that can be killed, and a client. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import * as z from 'zod';
import { AlarmRequest, AlarmResponse, AlarmType } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { type ClusterView, type Failure, failureSchema } from '../../../electron/contract/model/model.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import {
  connectToEngine,
  type EngineClient,
  type EngineSocketConnection,
} from '../../../electron/serve/engine-socket.ts';
import { buildResources, makeStateDir, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { trusted } from '../../fixtures/engine/two-consoles.ts';
import { dist, testProgram } from '../../fixtures/built.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { KvClient } from '../../fixtures/kv-client.ts';
import { until } from '../../fixtures/until.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import { type Cast, castOf, HEARTBEAT_MS, undoing } from './cast.ts';
import { Hosts, replaceFolder } from './hosts.ts';

/** Asking more often takes the processor from the cluster. */
const POLL_MS = 300;
/** A guard against hanging, which must hold on a machine that is starved. */
const REPORTED_WITHIN_MS = 90_000;
const answerSchema = z.object({ error: failureSchema.optional() });

export class Bed {
  /** Every command with how it ended. */
  story: string[] = [];
  readonly hosts: Hosts;
  readonly stateDir: string;
  readonly #folder: string;
  readonly #resources: EngineResources;
  readonly #synod: Synod;
  #engine: { readonly process: ChildProcess; readonly joined: EngineSocketConnection } | null = null;
  #clients: KvClient[] = [];
  #files: readonly string[] = [];
  /** The cluster's settings and key when it was saved. */
  #saved: string | null = null;
  #spare = '';
  #isClosed = false;

  private constructor(folder: string, resources: EngineResources, hosts: Hosts) {
    this.hosts = hosts;
    this.stateDir = join(folder, 'state');
    this.#folder = folder;
    this.#resources = resources;
    this.#synod = new Synod(join(dist, 'cli/synod.js'), folder);
  }

  static async open(): Promise<Bed> {
    const folder = makeStateDir();
    const resources = withSmallRuntime(await buildResources(folder), folder);
    mkdirSync(join(folder, 'disk'));
    return new Bed(folder, resources, await Hosts.up(folder, resources));
  }

  get engine(): EngineClient {
    if (this.#engine === null) throw new Error('no engine runs');
    return this.#engine.joined.client;
  }

  /** One for each node that the cluster had at the last `connect`. */
  get clients(): readonly KvClient[] {
    return this.#clients;
  }

  async create(): Promise<void> {
    await this.#newConsole();
    const [peer, client] = await freePorts(2);
    const ports = `--peer-port ${peer} --client-port ${client}`;
    await this.must(`cluster create orders --hosts db1,db2,db3 ${ports} --quota 8MiB --yes`);
    await this.connect();
  }

  /** Keeps a copy of the hosts' and the console's files, which is quicker to start than a new cluster. */
  async save(): Promise<void> {
    await this.must(`cluster configure orders --heartbeat ${HEARTBEAT_MS} --election-timeout 1200`);
    this.#saved = await this.#shape();
    await this.#copy((folder, copy) => replaceFolder(folder, copy));
  }

  async startFromCopy(): Promise<void> {
    await this.#copy((folder, copy) => replaceFolder(copy, folder));
    await this.hosts.revive();
    await this.startEngine();
    await this.must('cluster apply orders --yes');
    await this.connect();
  }

  async #copy(copy: (folder: string, copy: string) => void): Promise<void> {
    await this.killEngine();
    await this.hosts.endPrograms();
    for (const [at, folder] of [this.stateDir, join(this.#folder, 'disk'), ...this.hosts.homes].entries())
      copy(folder, join(this.#folder, `copy-${at}`));
  }

  /** Gets the cluster ready for another trial, if that is quicker than a start from the copy. */
  async reuse(): Promise<boolean> {
    if (this.hosts.dead !== null || (await this.#shape()) !== this.#saved) return false;
    // The lock of a killed console would refuse the change of a new one.
    if (this.hosts.homes.some((home) => globSync(join(home, '.synod/locks/*')).length > 0)) return false;
    const command = undoing(await this.engine.fleet.get());
    if (command !== null) await this.must(command);
    await this.connect();
    return this.#clients.length === 3;
  }

  async #shape(): Promise<string> {
    const [cluster] = (await this.engine.fleet.get()).clusters;
    return JSON.stringify([cluster?.settings, cluster?.keys?.authorityKey]);
  }

  /** Gives out the parts for a trial. */
  async cast(): Promise<Cast> {
    const cast = castOf(await this.engine.fleet.get());
    this.#spare = cast.spare;
    return cast;
  }

  async #newConsole(): Promise<void> {
    await this.startEngine();
    for (const address of this.hosts.addresses) await trusted(this.engine, address);
  }

  async startEngine(): Promise<void> {
    if (this.#isClosed) throw new Error('the search was stopped');
    const words = [this.stateDir, JSON.stringify(this.#resources)];
    const child = fork(testProgram('served-engine'), words, { execArgv: ['--no-warnings'] });
    await Promise.race([once(child, 'message'), once(child, 'exit')]);
    const joined = await connectToEngine(this.stateDir);
    if (joined === null) throw new Error('the engine did not start');
    this.#engine = { process: child, joined };
  }

  async killEngine(): Promise<void> {
    const engine = this.#engine;
    this.#engine = null;
    if (engine?.process.kill('SIGKILL')) await once(engine.process, 'exit');
    engine?.joined.close();
  }

  /** Another console takes the cluster over, without the key of its authority. */
  async loseConsole(host: string): Promise<void> {
    await this.killEngine();
    rmSync(this.stateDir, { recursive: true });
    await this.#newConsole();
    await this.must(`cluster adopt --host ${host} --yes`);
  }

  /** null: it succeeded. */
  async run(command: string): Promise<Failure | null> {
    const names: Record<string, string> = {
      FILE: join(this.#folder, 'disk/orders.backup'),
      FOLDER: join(this.#folder, 'disk'),
      SIZE: '1GiB',
      HOST: this.#spare,
    };
    const words = command.split(' ').flatMap((word) => names[word] ?? (word || []));
    const { exitCode, stdout, stderr } = await this.#synod.callQuickly(['--json', ...words]);
    const { error: failure = null } = exitCode === 0 ? {} : answerSchema.parse(JSON.parse(stdout));
    const said = failure === null ? stderr.trim().split('\n').at(-1) : `${failure.message} ${failure.nextStep}`;
    this.story.push(`synod ${command}: ${exitCode === 0 ? 'done' : `exit code ${exitCode}: ${said}`}`);
    return failure;
  }

  async must(command: string): Promise<void> {
    const failure = await this.run(command);
    if (failure !== null) throw new Error(`synod ${command} failed: ${failure.message}`);
  }

  /** Once every host that lives has reported, after `sinceUnixMs`. null: the cluster was destroyed. */
  async view(sinceUnixMs = 0): Promise<ClusterView | null> {
    const { cluster } = await until(
      'reports of the hosts',
      async () => {
        await pause(POLL_MS);
        const { clusters, hosts } = await this.engine.fleet.get();
        const [first = null] = clusters;
        const dead = hosts.find(({ name }) => name === this.hosts.dead)?.hostId;
        const awaited = first?.nodes.filter(({ standing, hostId }) => standing === 'voter' && hostId !== dead) ?? [];
        const silent = awaited.filter((node) => node.service === null || (node.observedAtUnixMs ?? 0) <= sinceUnixMs);
        if (silent.length === 0 || first?.lifecycle === 'destroying') return { cluster: first };
        throw new Error(`none of ${silent.map(({ name }) => name).join(', ')}: ${first?.health.detail}`);
      },
      REPORTED_WITHIN_MS,
    );
    return cluster;
  }

  async cluster(): Promise<ClusterView> {
    const view = await this.view();
    if (view === null) throw new Error('the cluster is gone');
    return view;
  }

  /** A client that always has the newest endpoints and files. */
  clientAt(at: number): Pick<KvClient, 'put'> {
    return { put: async (key, value) => (this.#clients[at % this.#clients.length] as KvClient).put(key, value) };
  }

  /**
   * Takes the endpoints and files that the console gives out now. Without the authority's key, clients keep their
   * files. `isMidway`: they also do while the console has none yet, and stay connected if the files are the same.
   */
  async connect({ isMidway = false } = {}): Promise<void> {
    const { clusterId, nodes, keys } = await this.cluster();
    const { tls } =
      keys?.authorityKey === 'missing'
        ? { tls: null }
        : await this.engine.clusters.access({ clusterId }).catch((error: { data?: Failure }) => {
            if (isMidway && error.data?.kind === 'rotationUnderWay') return { tls: null };
            throw error;
          });
    const before = this.#files.join('');
    if (tls !== null) this.#files = [tls.ca, tls.cert, tls.key].map((path) => readFileSync(path, 'utf8'));
    if (isMidway && this.#files.join('') === before) return;
    const [authority = '', certificate = '', key = ''] = this.#files;
    for (const client of this.#clients) client.close();
    this.#clients = nodes.map(
      (node) => new KvClient(`${node.address}:${node.clientPort}`, authority, { certificate, key }),
    );
  }

  /** Puts until every node is above the quota. */
  async fill(): Promise<void> {
    for (let count = 0; count < 10; count++)
      await this.#clients[0]?.put(`large/${count}`, 'x'.repeat(1 << 20), 10_000).catch(() => undefined);
    await until('a reached quota', async () => (await this.cluster()).health.level === 'bad');
  }

  /** Through any node that answers. */
  async activateAlarm(): Promise<void> {
    const codecs = { request: AlarmRequest, response: AlarmResponse };
    const request = AlarmRequest.fromPartial({ action: 1, alarm: AlarmType.NOSPACE });
    await Promise.any(this.#clients.map((one) => one.call('/etcdserverpb.Maintenance/Alarm', codecs, request, 10_000)));
    this.story.push('a client activates an alarm');
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const client of this.#clients) client.close();
    this.#synod.close();
    await this.killEngine();
    await this.hosts.down();
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
