/** The hosts and clients of a story. The cluster is on the first three of five hosts. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LeaseRenewalBatcher } from '../../../../cluster-node/server/api/backend/lease-renewals.ts';
import { VirtualTimeScheduler } from '../../../../cluster-node/programs/simulator/scheduler.ts';
import { EtcdClient } from '../../../../electron/engine/hosts/etcd/client.ts';
import { admitted, copyClientFiles } from '../../../fixtures/engine/client-files.ts';
import { expireKeys } from '../../../fixtures/engine/expired.ts';
import { until } from '../../../fixtures/until.ts';
import type { SimulatedHost } from '../host/host.ts';
import { Story } from '../story.ts';
import { VirtualProcess, VirtualTime } from '../virtual/virtual-time.ts';
import { CLUSTER, World } from '../world.ts';
import { withShortGap } from '../write-gap.ts';
import { Desk } from './desk.ts';

const HOSTS = [1, 2, 3, 4, 5];
const TIMEOUTS = { heartbeatMs: 500, electionTimeoutMs: 1500 };

export async function play(tell: (ann: Desk, stage: Stage) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'synod-story-'));
  const scheduler = new VirtualTimeScheduler(1);
  const story = new Story(scheduler);
  const time = new VirtualTime(scheduler);
  const stage = new Stage({ scheduler, story, folder });
  try {
    await time.finish(stage.create().then((ann) => tell(ann, stage)));
    assert.equal(story.violation, null);
  } finally {
    stage.close();
    // What waits for the consoles ends now, and must not reach the real timers.
    await time.runUntil(scheduler.nowMs, () => true);
    time.restore();
    rmSync(folder, { recursive: true, force: true });
  }
}

export class Stage extends World {
  /** For each endpoint: whether a client with these files is answered. */
  readonly admitted = admitted;
  readonly #desks: Desk[] = [];
  readonly #withoutSsh = new Set<SimulatedHost | undefined>();
  #clients: EtcdClient[] = [];
  #clusterId = '';

  async create(): Promise<Desk> {
    for (const number of HOSTS.slice(this.names.length)) this.hosts.add(`host-${number}`);
    const at = this.hosts.at.bind(this.hosts);
    this.hosts.at = (address) => (this.#withoutSsh.has(at(address)) ? undefined : at(address));
    const ann = await this.newConsole(HOSTS);
    const hostIds = [1, 2, 3].map((number) => ann.hostId(number));
    const request = { name: CLUSTER, hostIds, peerPort: null, clientPort: null, timeouts: TIMEOUTS };
    ann.clusterId = this.#clusterId = (await ann.done(ann.run({ kind: 'clusterCreate', ...request }))).clusterId ?? '';
    await ann.whole();
    const { endpoints, ...tls } = await this.clientFiles(ann);
    this.#clients = endpoints.map((endpoint) => new EtcdClient({ endpoint, tls }));
    return ann;
  }

  close(): void {
    for (const desk of this.#desks) desk.close();
  }

  /** It knows these hosts, and no cluster. */
  async newConsole(hosts = [1, 2, 3], prefix = 'host'): Promise<Desk> {
    const desk = new Desk(`console-${this.#desks.length}`, this);
    this.#desks.push(desk);
    desk.clusterId = this.#clusterId;
    await desk.addHosts(hosts, prefix);
    return desk;
  }

  /** A console may call a host anything that ends with its number. */
  override agentChannel(...[target, ...rest]: Parameters<World['agentChannel']>) {
    return super.agentChannel({ ...target, host: `host-${target.host.at(-1)}` }, ...rest);
  }

  override isReachedByConsoles(host: string): boolean {
    return super.isReachedByConsoles(`host-${host.at(-1)}`);
  }

  host(number: number): SimulatedHost {
    return this.hosts.all[number - 1] ?? assert.fail(`there is no host ${number}`);
  }

  /** The same on each host. */
  get place() {
    return this.host(1).services.place('home');
  }

  powerOff(...hosts: number[]): void {
    for (const number of hosts) this.host(number).powerOff();
  }

  powerOn(...hosts: number[]): void {
    for (const number of hosts) this.host(number).powerOn();
  }

  /** They come back with new disks. */
  empty(...hosts: number[]): void {
    for (const number of hosts) this.host(number).loseDisk();
    this.powerOn(...hosts);
  }

  /** From now on, just these hosts take no new login. Their nodes go on. */
  refuseSsh(hosts: readonly number[]): void {
    this.#withoutSsh.clear();
    for (const number of hosts) this.#withoutSsh.add(this.host(number));
  }

  clientFiles({ calls, clusterId }: Desk) {
    return copyClientFiles(calls, clusterId);
  }

  /** With the address and the files that the cluster had at first. */
  client(host: number): EtcdClient {
    return this.#clients[host - 1] ?? assert.fail(`host ${host} had no node`);
  }

  /** Returns the revision. */
  async put(host: number, key: string, value = 'new'): Promise<number> {
    return Number((await until(`a put of ${key}`, () => this.client(host).put(key, value))).header?.revision);
  }

  async get(host: number, key: string): Promise<string | null> {
    const { found } = await until(`a read of ${key}`, async () => ({ found: await this.client(host).get(key) }));
    return found && Buffer.from(found.value).toString();
  }

  async renews(host: number, lease: bigint): Promise<boolean> {
    const process = this.nodes.running().find(({ machine }) => machine === this.host(host));
    assert(process, `no node runs on host ${host}`);
    return (await new LeaseRenewalBatcher(process.deps.port).renew(lease)).seconds !== null;
  }

  /** Writes must not pause for a second during the work, and each running node must have them all afterwards. */
  async underLoad<T>(work: () => Promise<T>): Promise<T> {
    const result = await withShortGap(this, work);
    await sleep(2 * TIMEOUTS.heartbeatMs);
    for (const process of this.nodes.running()) assert.deepEqual(this.clients.missingAt(process), []);
    return result;
  }

  /** Like `expireCertificates`, for those of the nodes. */
  async expire(desk: Desk): Promise<void> {
    await new VirtualProcess().run(async () => {
      const filesOf = await expireKeys(desk, 'nodes');
      for (const number of [1, 2, 3]) {
        const node = await desk.nodeOn(number);
        for (const [name, text] of Object.entries(await filesOf(node)))
          this.host(number).files.write(join(this.place.node(node.nodeId).tlsDir, name), text);
      }
    });
    await desk.view(({ nodes }) =>
      nodes.every(({ sample }) => (sample?.certificates?.expireAtUnixMs ?? Infinity) < Date.now()),
    );
  }
}
