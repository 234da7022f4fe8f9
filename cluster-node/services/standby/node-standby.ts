/** Runs a standby's work while this node leads, and reports on it. In any other cluster it does nothing. */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Logger } from 'pino';
import type { StandbyState } from '../../kv/admin/standby-state.ts';
import type { FormerSourceNote } from '../../shared/contract/clients/former-source.ts';
import type { ServicePart } from '../../shared/contract/clients/service-summary.ts';
import { isStandbyStage, type StandbyReport } from '../../shared/contract/clients/standby.ts';
import type { DutiesFile } from '../../shared/contract/services/duties.ts';
import {
  type PromotionOrder,
  type PromotionResult,
  type RequestSize,
  STANDBY_KEY_SECRET_NAME,
  STANDBY_PASSWORD_SECRET_NAME,
} from '../../shared/contract/services/standby.ts';
import type { StateFile } from '../../storage/state-file.ts';
import { createServiceAsker } from './ask-for-service.ts';
import { ClientArrival, type ClientArrivalDeps } from './client-arrival.ts';
import { createEtcdSource } from './etcd-source.ts';
import { FormerSourceNotes } from './former-source-notes.ts';
import { RequestMeter } from './request-meter.ts';
import { ServiceMonitor, type ServiceMonitorDeps } from './service-monitor.ts';
import type { StandbyClock, StandbyNodeAccess } from './source.ts';
import { SourceClient } from './source-client.ts';
import { createSourceUseReader } from './source-use.ts';
import { SourceUseMonitor } from './source-use-monitor.ts';
import { StandbyLeader } from './standby-leader.ts';

const POLL_MS = 200;
/** For the peers that were away when the note last changed. */
const REPEAT_NOTE_MS = 2000;
const RUNNING: PromotionResult = { state: 'running' };

const clock: StandbyClock = {
  nowMs: () => performance.now(),
  nowUnixMs: () => Date.now(),
  sleep: (ms) => sleep(ms, undefined, { ref: false }),
};

export interface NodeStandbyDeps {
  /** The name of the source is the author of the revisions whose author it does not report. */
  readonly nodeFor: (source: string) => StandbyNodeAccess;
  readonly machine: () => StandbyNodeAccess['machine'];
  readonly leads: () => boolean;
  readonly scratchPath: string;
  readonly service: Pick<ServiceMonitorDeps, 'own' | 'ownName' | 'ownAddress' | 'file'>;
  readonly noteFile: Pick<StateFile<FormerSourceNote>, 'readSync' | 'write'>;
  readonly tellPeers: (note: FormerSourceNote) => void;
  readonly arrival: Omit<ClientArrivalDeps, 'admin' | 'clock'>;
  readonly logger: Logger;
}

export class NodeStandby {
  readonly arrival: ClientArrival;
  readonly #deps: NodeStandbyDeps;
  readonly #notes: FormerSourceNotes;
  readonly #requests = new RequestMeter();
  #repeatedAtMs = -Infinity;
  #duty: ReturnType<typeof dutyOf> = null;
  #isDetached = false;
  #timer: NodeJS.Timeout | undefined;
  #term: { readonly leader: StandbyLeader; readonly use: SourceUseMonitor; readonly end: AbortController } | null =
    null;
  /** null: the source is no Synod cluster. */
  #service: { readonly monitor: ServiceMonitor; readonly end: AbortController } | null = null;
  #promotion: { readonly requestId: string; readonly result: Promise<PromotionResult> } | null = null;

  constructor(deps: NodeStandbyDeps) {
    this.#deps = deps;
    this.arrival = new ClientArrival({ ...deps.arrival, admin: () => deps.machine().admin, clock });
    this.#notes = new FormerSourceNotes({
      admin: () => deps.machine().admin,
      stored: deps.noteFile.readSync(),
      onChange(note) {
        void deps.noteFile.write(note);
        deps.tellPeers(note);
      },
    });
  }

  hear(note: FormerSourceNote): void {
    this.#notes.hear(note);
  }

  onDuties(file: DutiesFile | null): void {
    const duty = dutyOf(file);
    this.#isDetached = file !== null && duty === null;
    if (isDeepStrictEqual(duty, this.#duty)) return;
    this.close();
    this.#duty = duty;
    if (duty !== null) this.#timer = setInterval(() => this.#poll(), POLL_MS).unref();
    if (duty?.source.clusterId !== undefined) this.#monitorService(duty);
  }

  /** null: the cluster owns its service. */
  get serviceMonitor(): ServiceMonitor | null {
    return this.#service && this.#isStandby ? this.#service.monitor : null;
  }

  close(): void {
    clearInterval(this.#timer);
    this.#service?.end.abort();
    this.#service = null;
    this.#endTerm();
  }

  /** undefined: the cluster was never a standby. */
  report(): StandbyReport | undefined {
    const state = this.#deps.machine().admin.standby;
    if (state === null) return undefined;
    const leader = this.#term?.leader;
    const { stop, syncedAtUnixMs, verifiedAtUnixMs } = leader?.findings ?? state;
    const since = (unixMs: number | null) => (unixMs === null ? null : Math.max(0, clock.nowUnixMs() - unixMs));
    return {
      source: this.#duty?.source.name ?? 'its source',
      stage: state.stage === 'promoted' && this.#isDetached ? 'released' : state.stage,
      lagMs: since(syncedAtUnixMs),
      pace: leader?.pace,
      verifiedMsAgo: since(verifiedAtUnixMs),
      stop,
      failure: leader?.failure ?? null,
      isSourceFrozen: state.isSourceFrozen,
      ...(this.#duty !== null && this.#duty.source.clusterId === undefined && { isOfEtcd: true }),
      ...(this.#followsEtcd && {
        etcdData: { ...this.#requests.largest, isCompacted: this.#deps.machine().history.compactedUpTo > 1 },
      }),
      formerSource: this.#notes.current()?.found,
      clientsAwaitedMs: this.arrival.awaitedMs(),
      isFirstHand: leader !== undefined,
      service: this.serviceMonitor?.report(),
    };
  }

  /** Whether the former source may still renew this lease, whose time is up here. */
  holdsLease(id: bigint): boolean {
    if (!this.#hasWork(this.#deps.machine().admin.standby)) return false;
    return this.#term?.leader.guard.holdsLease(id) ?? true;
  }

  measureRequests(): Promise<RequestSize> {
    return this.#requests.measure(this.#deps.machine, clock);
  }

  /** The promotion goes on after the timeout, and whether or not the caller asks again. */
  async promote(order: PromotionOrder, timeoutMs: number): Promise<PromotionResult> {
    const leader = this.#term?.leader;
    if (leader && this.#promotion?.requestId !== order.requestId) {
      // Clients may have come in the last seconds. The promotion does not wait for the answer.
      if (this.#isStandby) void this.#term?.use.check();
      const result = leader.promote(order, this.#requests, () => this.#compareService());
      this.#promotion = { requestId: order.requestId, result };
    }
    const promotion = this.#promotion;
    if (promotion?.requestId !== order.requestId) return RUNNING;
    const result = await Promise.race([promotion.result, sleep(timeoutMs, null, { ref: false })]);
    // The leadership has ended meanwhile, so the next call begins anew.
    if (result?.state === 'running' && this.#promotion === promotion) this.#promotion = null;
    return result ?? RUNNING;
  }

  async #compareService(): Promise<ServicePart[]> {
    const monitor = this.serviceMonitor;
    await monitor?.compare();
    return monitor?.report().outdated ?? [];
  }

  #poll(): void {
    const { nodeFor, machine, leads, scratchPath, logger } = this.#deps;
    this.#repeatNote();
    if (this.#followsEtcd) this.#requests.step(machine());
    if (this.#duty === null || !this.#hasWork(machine().admin.standby) || !leads()) return this.#endTerm();
    if (this.#term !== null) return;
    const { source, secrets } = this.#duty;
    const end = new AbortController();
    const { signal } = end;
    setMaxListeners(0, signal);
    const endpoints = () => this.#service?.monitor.endpoints ?? source.endpoints;
    const client = new SourceClient({ ...source, endpoints }, secrets, signal);
    const access = createEtcdSource(client, scratchPath);
    const leader = new StandbyLeader(
      { source: access, node: nodeFor(source.name), notes: this.#notes, clock, signal },
      (task, error) => logger.warn({ task, source: source.name }, `standby: ${error.message}`),
    );
    const revision = () => access.revision();
    const usedMsAgo = createSourceUseReader({ source, secrets, endpoints, client, revision, signal });
    const use = new SourceUseMonitor({ usedMsAgo, arrival: this.arrival, clock, signal });
    void use.run(() => this.#isStandby);
    this.#term = { leader, use, end };
  }

  get #isStandby(): boolean {
    return isStandbyStage(this.#deps.machine().admin.standby?.stage);
  }

  #monitorService({ source, secrets }: NonNullable<ReturnType<typeof dutyOf>>): void {
    const end = new AbortController();
    setMaxListeners(0, end.signal);
    const node = this.#deps.nodeFor(source.name);
    const ask = createServiceAsker(source, secrets, { signal: end.signal, revoke: (revoked) => node.revoke(revoked) });
    const { endpoints, formerAddresses } = source;
    const monitor = new ServiceMonitor({ ...this.#deps.service, ...clock, endpoints, formerAddresses, ask });
    this.#service = { monitor, end };
    void monitor.run(() => this.serviceMonitor !== null, end.signal);
  }

  #repeatNote(): void {
    const note = this.#notes.current();
    if (note === null || clock.nowMs() - this.#repeatedAtMs < REPEAT_NOTE_MS) return;
    this.#repeatedAtMs = clock.nowMs();
    this.#deps.tellPeers(note);
  }

  get #followsEtcd(): boolean {
    const isOfEtcd = this.#duty !== null && this.#duty.source.clusterId === undefined;
    return isOfEtcd && isStandbyStage(this.#deps.machine().admin.standby?.stage);
  }

  #hasWork(state: StandbyState | null): boolean {
    const id = this.#duty?.source.etcdClusterId;
    return id !== undefined && state !== null && state.stage !== 'released' && (state.sourceId ?? id) === id;
  }

  #endTerm(): void {
    this.#term?.end.abort();
    this.#term = null;
  }
}

function dutyOf(file: DutiesFile | null) {
  if (file?.duties.standby === undefined) return null;
  // Only consoles use the number, and a new duty interrupts the following.
  const { recordSequence: _, ...source } = file.duties.standby;
  const isOwn = ([name]: [string, string]) => name === STANDBY_KEY_SECRET_NAME || name === STANDBY_PASSWORD_SECRET_NAME;
  return { source, secrets: Object.fromEntries(Object.entries(file.secrets).filter(isOwn)) };
}
