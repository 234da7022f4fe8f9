/** One run of a simulated node, from its start to its exit. */
import { isStoppedByAlarm } from '../../../../cluster-node/shared/contract/common/alarms.ts';
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import { VERSION } from '../../../../cluster-node/shared/basics/version.ts';
import { RangeRequest } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { ExitReason } from '../../../../cluster-node/shared/contract/common/exit-codes.ts';
import {
  clientEndpointOf,
  listenAddressesOf,
} from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { SUPERSEDED_MARKER_FILE } from '../../../../cluster-node/shared/contract/cluster/salvage.ts';
import type { BriefNodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { idleNodeSample } from '../../../../cluster-node/shared/contract/calls/sample-under-test.ts';
import type { Replacement } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import { CertificateError } from '../../../../cluster-node/server/startup/node-certificates.ts';
import { CommitStallDetector } from '../../../../cluster-node/server/clients/stall.ts';
import { briefNodeSample } from '../../../../cluster-node/server/telemetry/sample.ts';
import type { VirtualTimeScheduler } from '../../../../cluster-node/programs/simulator/scheduler.ts';
import { noteCaughtUp } from './caught-up.ts';
import { type Certificates, clientTlsErrorOf, isAdmitted, readCertificates, type Tls } from './certificates.ts';
import type { Installed, Recovered } from './data-folder.ts';
import type { Links, Peer } from './links.ts';
import type { Machine } from './machine.ts';
import type { Listener, Network } from './network.ts';
import { Revocations } from './revocations.ts';
import { HANDOVER_ON_STOP_MS, Wiring } from './wiring.ts';

const TICKS_PER_HEARTBEAT = 5;
const LOOK_EVERY_MS = 1000;
const FAILED_LOOKS_TOLERATED = 2;
const RESIDENT_BYTES = 80 << 20;

export interface World {
  readonly scheduler: VirtualTimeScheduler;
  readonly random: Random;
  readonly network: Network<NodeProcess>;
}

interface ProcessDeps extends World {
  readonly machine: Machine;
  readonly node: Installed;
  readonly recovered: Recovered;
  readonly certificates: Certificates;
  readonly replacement: Replacement | null;
  readonly pid: number;
  /** The process has ended by itself. */
  readonly onExit: (reason: ExitReason) => void;
}

export function portsOf({ config, self }: Installed): Listener['ports'] {
  const { peer, client } = listenAddressesOf({ ...config, ...self });
  return { peer: { address: peer, port: self.peerPort }, client: { address: client, port: self.clientPort } };
}

export class NodeProcess implements Peer {
  readonly machine: Machine;
  readonly node: Installed;
  readonly ports: Listener['ports'];
  readonly pid: number;
  readonly boot: number;
  readonly deps: Wiring;
  readonly revocations: Revocations;
  certificates: Certificates;
  isAlive = true;
  /** When this node last answered a client, by `performance.now()`. null: never. */
  servedAtMs: number | null = null;
  readonly #given: ProcessDeps;
  /** Rejects the calls that wait for an answer. */
  readonly #waiting = new Set<() => void>();
  readonly #stall = new CommitStallDetector();
  #isStopping = false;
  #lookAtMs = 0;
  #failedLooks = 0;

  constructor(given: ProcessDeps) {
    const { node, random, network, recovered } = given;
    this.#given = given;
    this.machine = given.machine;
    this.node = node;
    this.ports = portsOf(node);
    this.pid = given.pid;
    this.boot = random.integer(1, 2 ** 32 - 1);
    this.certificates = given.certificates;
    this.revocations = new Revocations(node);
    this.deps = new Wiring({
      ...given,
      boot: this.boot,
      tls: () => this.certificates.peer,
      certificates: () => this.certificates,
      revocations: this.revocations,
      isAlive: () => this.isAlive,
      isStopping: () => this.#isStopping,
      onSuperseded: (generationId) => {
        node.files.write(`${node.dataDir}/${SUPERSEDED_MARKER_FILE}`, `${generationId}\n`);
        this.#exit('superseded');
      },
      exit: (reason) => this.#exit(reason),
    });
    network.processes.add(this);
    const text = `started ${VERSION} with ${recovered.core.decidedUpTo} decided slots`;
    this.deps.eventLog.record({ kind: 'started', text });
    this.#tick();
  }

  get links(): Links {
    return this.deps.links;
  }

  get snapshotBytes(): Buffer | null {
    return this.deps.snapshot?.bytes ?? null;
  }

  get endpoint(): string {
    return `https://${clientEndpointOf(this.node.self)}`;
  }

  /** From 1. */
  get generation(): number {
    return this.deps.port.generation;
  }

  /** The code of the error with which a connection to the client port fails. null: both ends accept each other. */
  tlsErrorFor(caller: Tls, address = this.machine.addresses[0] ?? ''): string | null {
    return clientTlsErrorOf(this.#withRevocations, caller, address);
  }

  admits(caller: Tls): boolean {
    return isAdmitted(this.#withRevocations, caller);
  }

  get #withRevocations(): Certificates {
    const { certificates, revocations } = this;
    return { ...certificates, trust: { ...certificates.trust, revoked: revocations.all } };
  }

  /** The value that this node has applied. null: it has no such key. */
  valueOf(key: string): string | null {
    const { machine } = this.deps.state;
    const read = machine.range(RangeRequest.fromPartial({ key: Buffer.from(key) }));
    const value = read.kind === 'error' ? undefined : read.response.kvs[0]?.value;
    return value === undefined ? null : Buffer.from(value).toString();
  }

  /** The work's result, or the rejection with `lost()` if the process ends first. */
  whileAlive<T>(work: T | Promise<T>, lost: () => Error): Promise<T> {
    return new Promise((resolve, reject) => {
      const fail = () => reject(lost());
      this.#waiting.add(fail);
      void Promise.resolve(work)
        .then(resolve, reject)
        .finally(() => this.#waiting.delete(fail));
    });
  }

  glance(): BriefNodeSample {
    const { meters, loop, state, log, alarms, pending, links, turns, placement, snapshot, standby } = this.deps;
    const { config, self } = this.node;
    const glance = briefNodeSample({
      loaded: { config, certificates: this.certificates },
      self,
      version: VERSION,
      process: { pid: this.pid, residentBytes: RESIDENT_BYTES },
      core: loop.status(),
      machine: state.machine,
      storage: log,
      meters,
      duties: standby.duties,
      alerts: undefined,
      host: { report: idleNodeSample.host },
      snapshotSlot: snapshot?.slot ?? 0,
      alarms: alarms.list(),
      pendingCalls: pending.size,
      watchers: 0,
      isConnected: (member) => links.isConnected(member),
      faults: [],
      serving: {
        probes: [],
        servedMsAgo: this.servedAtMs === null ? null : performance.now() - this.servedAtMs,
        refusal: null,
        refusesPuts: this.deps.port.awaitsCommit || isStoppedByAlarm(alarms.list(), 'puts'),
        stalledMs: this.#stall.stalledMs,
        ...standby.role(),
      },
      leaderSite: placement.report(),
      maintenance: turns.turn,
      quotaBytes: null,
    });
    return {
      ...glance,
      store: { bytes: this.#held.totalBytes, quotaBytes: this.deps.memory.quotaBytes },
    };
  }

  /** SIGTERM: hands over leadership, and syncs the log. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.deps.handOverToBest(HANDOVER_ON_STOP_MS);
    this.end('stopped');
  }

  end(how: 'stopped' | 'killed' | 'vanished'): void {
    if (!this.isAlive) return;
    const { log, loop, links, pending, port, standby } = this.deps;
    this.isAlive = false;
    standby.close();
    port.isStopping = true;
    this.#given.network.processes.delete(this);
    if (how !== 'stopped') log.close('crash');
    loop.stop();
    log.close('sync');
    links.close(how);
    for (const fail of this.#waiting) fail();
    pending.stop();
  }

  #exit(reason: ExitReason): void {
    if (!this.isAlive) return;
    this.end('killed');
    this.#given.onExit(reason);
  }

  readonly #tick = (): void => {
    const { links, loop, port, placement, turns } = this.deps;
    const nowMs = performance.now();
    // A peer's hello may end the process.
    links.tick(nowMs);
    if (!this.isAlive) return;
    loop.submit({ kind: 'tick' });
    port.tick(nowMs);
    placement.tick(nowMs);
    turns.tick(nowMs);
    if (nowMs >= this.#lookAtMs) {
      this.#lookAtMs = nowMs + LOOK_EVERY_MS;
      this.#followCertificates();
      this.#followRevocations();
      this.deps.standby.duties.poll();
      this.deps.memory.poll(this.#held, nowMs);
      this.#record();
      this.#stall.poll(loop.status(), LOOK_EVERY_MS);
    }
    this.#given.scheduler.after(this.node.config.heartbeatMs / TICKS_PER_HEARTBEAT, this.#tick);
  };

  get #held() {
    const { held } = this.deps.state.machine;
    return { ...held, totalBytes: held.totalBytes + this.#given.network.ballastBytes };
  }

  #followCertificates(): void {
    const { alarms } = this.deps;
    const kind = 'certificatesUnusable';
    try {
      this.certificates = readCertificates(this.node, this.certificates);
      this.#failedLooks = 0;
      alarms.clear({ kind, text: 'its certificate files are usable again' });
    } catch (error) {
      if (!(error instanceof CertificateError)) throw error;
      if (++this.#failedLooks > FAILED_LOOKS_TOLERATED) alarms.raise({ kind, text: error.message });
    }
  }

  #followRevocations(): void {
    const { membership, links } = this.deps;
    this.revocations.add(this.certificates.trust.revoked, { isInFiles: true });
    for (const slot of membership.slots) this.revocations.add(links.peerOf(slot)?.revocations.all ?? []);
  }

  #record(): void {
    const { files, dataDir } = this.node;
    const { caughtUpAtUnixMs: atUnixMs, generation } = this.deps.port.takeFigures();
    const { decidedUpTo } = this.deps.port.status();
    if (atUnixMs !== null) noteCaughtUp(files, dataDir, { generation, atUnixMs, decidedUpTo });
  }
}
