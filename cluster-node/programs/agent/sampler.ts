/**
 * Once per interval: host, service and node figures in one sample, and the nodes' new events. Rounds never overlap: a
 * slow round delays the next. A node that does not answer in time has no figures in this round, never old ones.
 */
import { stat } from 'node:fs/promises';
import { cgroupShortageOf } from '../../monitoring/metrics/cgroup-pressure.ts';
import { LONG_EVENT_LOOP_PAUSE_MS } from '../../shared/contract/common/conditions.ts';
import { setTimeout as pause } from 'node:timers/promises';
import type { CallError } from '../../shared/contract/calls/admin.ts';
import { type ActiveFault, faultName } from '../../shared/contract/faults/fault.ts';
import { auditLogPathOf, type HostPaths } from '../../shared/contract/host/host-layout.ts';
import type { AgentSample, ServiceState } from '../../shared/contract/calls/sample.ts';
import { unknownServiceState } from './answering.ts';
import { singleFlight, withTimeout, singleFlightByKey } from '../../server/process/bounded.ts';
import { CallFailedError } from '../supervisor/socket-call.ts';
import { callNodeAdmin } from './ask-node.ts';
import { listClusterRecords } from './cluster-records.ts';
import { downtimeFaultsOf } from './faults.ts';
import { HostSampler } from './host/host-sampler.ts';
import { LogoutSurvivalCheck } from './lifetime.ts';
import { agentTimeoutsMs } from './limits.ts';
import { type FoundNodeFolder, listNodeFolders, type NodeFolder } from './node-folders.ts';
import type { AgentOutbox } from './outbox.ts';
import { savedPacketFaults, sweepPacketFaults } from './packets/packet-faults.ts';
import { pauseFaultOfProcess } from './pauses.ts';
import { serviceStateOfFolder } from './service.ts';
import { cpuSecondsOf, takeTimeoutExtendedFlag } from './still-working.ts';

/** Longer than the supervisor's timeout, so anything that hangs beyond it is the disk. */
const STATE_TIMEOUT_MS = agentTimeoutsMs.answerInSample + 150;

/** How far a node's events have been sent. */
interface EventCursor {
  readonly boot: number | null;
  readonly afterSequence: number;
}

export interface AgentSamplerOptions {
  readonly place: HostPaths;
  readonly intervalMs: number;
  readonly outbox: AgentOutbox;
  /** Writes a message for people to standard error. */
  readonly log: (message: string) => void;
}

export class AgentSampler {
  readonly #options: AgentSamplerOptions;
  readonly #host: HostSampler;
  readonly #lifetimes: LogoutSurvivalCheck;
  readonly #listFolders: () => Promise<FoundNodeFolder[]>;
  readonly #listRecords: () => Promise<AgentSample['records']>;
  readonly #sweep = singleFlight((folders: readonly NodeFolder[]) =>
    Promise.all(folders.map(sweepPacketFaults)).catch((error) =>
      this.#options.log(`the rules of an ended fault could not be removed: ${String(error)}`),
    ),
  );
  #folders: FoundNodeFolder[] = [];
  readonly #cursors = new Map<string, EventCursor>();
  readonly #auditBytesOf = singleFlightByKey((nodeId) =>
    stat(auditLogPathOf(this.#options.place.node(nodeId))).then(
      ({ size }) => size,
      (error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? 0 : undefined),
    ),
  );
  /** Service state by node. Each node has one query at a time, because queries that hang on a disk would use up the threads. */
  readonly #stateOf = singleFlightByKey((_nodeId, found: FoundNodeFolder) => keptStateOf(found, this.#lifetimes));

  constructor(options: AgentSamplerOptions) {
    this.#options = options;
    this.#host = new HostSampler(options.log);
    this.#lifetimes = new LogoutSurvivalCheck(options.place);
    this.#listFolders = singleFlight(() => listNodeFolders(options.place));
    // On an error, report the records as unknown. The console then reads them itself, and reports the error.
    this.#listRecords = singleFlight(() => listClusterRecords(options.place).catch(() => undefined));
  }

  /** Runs until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const { intervalMs, outbox, log } = this.#options;
    let dueMs = performance.now();
    while (!signal.aborted) {
      if (outbox.congested) {
        outbox.countDropped();
      } else {
        const dropped = outbox.takeDropped();
        if (dropped > 0) log(`the channel was not drained: dropped ${dropped} samples or batches of events`);
        await this.#round().catch((error) => log(`a sample could not be taken: ${String(error)}`));
      }
      dueMs = Math.max(dueMs + intervalMs, performance.now());
      await pause(Math.max(0, dueMs - performance.now()), undefined, { signal }).catch(() => {});
    }
  }

  async #round(): Promise<void> {
    this.#folders = await withTimeout(this.#listFolders(), agentTimeoutsMs.diskInSample, this.#folders).catch(
      (error) => {
        // The host's figures matter most when its disk is failing.
        this.#options.log(`the node directories could not be listed: ${String(error)}`);
        return this.#folders;
      },
    );
    const capturedAtUnixMs = Date.now();
    const usable = this.#folders.flatMap(({ folder }) => (folder ? [folder] : []));
    void this.#sweep(usable);
    const [host, nodes, records] = await Promise.all([
      this.#host.sample(usable),
      Promise.all(this.#folders.map((found) => this.#sampleNode(found))),
      withTimeout(this.#listRecords(), agentTimeoutsMs.diskInSample, undefined),
      ...usable.map((folder) => this.#pushEvents(folder)),
    ]);
    const sample = { capturedAtUnixMs, host, nodes, ...(records && { records }) };
    if (
      this.#options.outbox.offer({
        kind: 'sample',
        sample,
        ...(takeTimeoutExtendedFlag() && { waitsForSlowWork: true }),
      })
    )
      this.#host.given(host);
  }

  async #pushEvents(folder: NodeFolder): Promise<void> {
    const { nodeId } = folder;
    const params = this.#cursors.get(nodeId) ?? { boot: null, afterSequence: 0 };
    const news = await callNodeAdmin(folder, {
      call: 'events',
      params,
      timeoutMs: agentTimeoutsMs.answerInSample,
    }).catch(() => null);
    const last = news?.events.at(-1);
    if (!news || !last) return;
    // Dropped events are asked for again in the next round.
    if (!this.#options.outbox.offer({ kind: 'nodeEvents', nodeId, ...news })) return;
    this.#cursors.set(nodeId, { boot: news.boot, afterSequence: last.sequence });
  }

  async #sampleNode(found: FoundNodeFolder): Promise<AgentSample['nodes'][number]> {
    const { folder, nodeId } = found;
    let refusal = null as CallError | null;
    const [{ service, downtime }, node, auditBytes] = await Promise.all([
      withTimeout(this.#stateOf(nodeId, found), STATE_TIMEOUT_MS, {
        service: unknownServiceState(nodeId, 'its directory cannot be read: the disk may be hung'),
        downtime: [],
      }),
      folder &&
        callNodeAdmin(folder, { call: 'sample', params: {}, timeoutMs: agentTimeoutsMs.answerInSample }).catch(
          (error: unknown) => {
            if (error instanceof CallFailedError) refusal = error.callError;
            return null;
          },
        ),
      withTimeout(this.#auditBytesOf(nodeId), STATE_TIMEOUT_MS, undefined),
    ]);
    const paused = node === null && service.pid !== null ? pauseFaultOfProcess(service.pid) : null;
    const pid = node?.pid ?? service.pid;
    const isStalling = node === null || (node.eventLoopLagMs ?? 0) >= LONG_EVENT_LOOP_PAUSE_MS;
    const shortage = isStalling && pid !== null && cgroupShortageOf(pid);
    return {
      service: { ...(node === null ? withWork(service, refusal) : service), ...(shortage && { shortage }) },
      node: node?.nodeId === nodeId ? node : null,
      isMute: refusal?.kind === 'timeout',
      auditBytes,
      hostFaults: [...downtime, ...(paused ? [paused] : [])].map(({ faultId, remainingMs }) => ({
        faultId,
        remainingMs,
      })),
    };
  }
}

/** For a node that gave no sample, adds its activity: its reported startup progress, or else its CPU usage. */
function withWork(service: ServiceState, refusal: CallError | null): ServiceState {
  if (refusal?.kind === 'starting')
    return { ...service, reason: service.reason ?? refusal.message, work: refusal.work };
  if (service.pid === null) return service;
  const done = cpuSecondsOf(service.pid);
  return { ...service, work: done === null ? null : { kind: 'compute', done, total: null } };
}

interface Kept {
  readonly service: ServiceState;
  readonly downtime: readonly ActiveFault[];
}

/** A process that only waits for the end of a fault does not count as a running node. */
async function keptStateOf(found: FoundNodeFolder, lifetimes: LogoutSurvivalCheck): Promise<Kept> {
  const state = await serviceStateOfFolder(found);
  const endsAt = found.folder ? await lifetimes.endOf(state) : undefined;
  const service = endsAt === undefined ? state : { ...state, endsAt };
  const downtime = found.folder
    ? [...(await downtimeFaultsOf(found.folder)), ...(await savedPacketFaults(found.folder))]
    : [];
  const down = downtime.find(({ fault, hasBitten }) => hasBitten && fault.kind !== 'crashLoop');
  if (!down || !['running', 'restarting'].includes(service.state)) return { service, downtime };
  const reason = `fault ${down.faultId} (${faultName(down.fault.kind)}) keeps it down`;
  return { service: { ...service, state: 'restarting', pid: null, reason }, downtime };
}
