/**
 * Once per interval: host, service and node figures in one sample, and the nodes' new events. Rounds never overlap: one that
 * takes long makes the next one late. A node that does not answer in time has no figures in this round, never old ones.
 */
import { stat } from 'node:fs/promises';
import { shortageOf } from '../../monitoring/metrics/cgroup-pressure.ts';
import { LONG_PAUSE_MS } from '../../shared/contract/common/conditions.ts';
import { setTimeout as pause } from 'node:timers/promises';
import type { CallError } from '../../shared/contract/calls/admin.ts';
import { type ActiveFault, faultName } from '../../shared/contract/faults/fault.ts';
import { auditLogOf, type HostPlace } from '../../shared/contract/host/host-layout.ts';
import type { Sample, ServiceState } from '../../shared/contract/calls/sample.ts';
import { unknownState } from './answering.ts';
import { singleFlight, within } from '../../server/process/bounded.ts';
import { CallFailedError } from '../supervisor/socket-call.ts';
import { askNode } from './ask-node.ts';
import { listRecords } from './cluster-records.ts';
import { downtimeOf } from './faults.ts';
import { HostSampler } from './host/host-sampler.ts';
import { Lifetimes } from './lifetime.ts';
import { limitMs } from './limits.ts';
import { type FoundFolder, listNodeFolders, type NodeFolder } from './node-folders.ts';
import type { Outbox } from './outbox.ts';
import { notedPacketFaults, sweepPacketFaults } from './packets/packet-faults.ts';
import { pauseOfProcess } from './pauses.ts';
import { stateOfFound } from './service.ts';
import { cpuSecondsOf, takeSlowWait } from './still-working.ts';

/** Longer than the supervisor's timeout, so anything that hangs beyond it is the disk. */
const STATE_TIMEOUT_MS = limitMs.answerInSample + 150;

/** How far a node's events have been sent. */
interface EventCursor {
  readonly boot: number | null;
  readonly afterSequence: number;
}

export interface SamplerOptions {
  readonly place: HostPlace;
  readonly intervalMs: number;
  readonly outbox: Outbox;
  /** Writes a message for people to standard error. */
  readonly log: (message: string) => void;
}

export class Sampler {
  readonly #options: SamplerOptions;
  readonly #host: HostSampler;
  readonly #lifetimes: Lifetimes;
  readonly #listFolders: () => Promise<FoundFolder[]>;
  readonly #listRecords: () => Promise<Sample['records']>;
  readonly #sweep = singleFlight((folders: readonly NodeFolder[]) =>
    Promise.all(folders.map(sweepPacketFaults)).catch((error) =>
      this.#options.log(`the rules of an ended fault could not be removed: ${String(error)}`),
    ),
  );
  #folders: FoundFolder[] = [];
  readonly #cursors = new Map<string, EventCursor>();
  readonly #auditSizes = new Map<string, () => Promise<number | undefined>>();
  /** Service state by node. Each node has one query at a time, because queries that hang on a disk would use up the threads. */
  readonly #states = new Map<string, (found: FoundFolder) => Promise<Kept>>();

  constructor(options: SamplerOptions) {
    this.#options = options;
    this.#host = new HostSampler(options.log);
    this.#lifetimes = new Lifetimes(options.place);
    this.#listFolders = singleFlight(() => listNodeFolders(options.place));
    // A console reads the records itself while they are unknown, and reports the error.
    this.#listRecords = singleFlight(() => listRecords(options.place).catch(() => undefined));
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
    this.#folders = await within(this.#listFolders(), limitMs.diskInSample, this.#folders).catch((error) => {
      // The host's figures matter most when its disk is failing.
      this.#options.log(`the node directories could not be listed: ${String(error)}`);
      return this.#folders;
    });
    const capturedAtUnixMs = Date.now();
    const usable = this.#folders.flatMap(({ folder }) => (folder ? [folder] : []));
    void this.#sweep(usable);
    const [host, nodes, records] = await Promise.all([
      this.#host.sample(usable),
      Promise.all(this.#folders.map((found) => this.#sampleNode(found))),
      within(this.#listRecords(), limitMs.diskInSample, undefined),
      ...usable.map((folder) => this.#pushEvents(folder)),
    ]);
    const sample = { capturedAtUnixMs, host, nodes, ...(records && { records }) };
    if (this.#options.outbox.offer({ kind: 'sample', sample, ...(takeSlowWait() && { waitsForSlowWork: true }) }))
      this.#host.given(host);
  }

  async #pushEvents(folder: NodeFolder): Promise<void> {
    const { nodeId } = folder;
    const params = this.#cursors.get(nodeId) ?? { boot: null, afterSequence: 0 };
    const news = await askNode(folder, { call: 'events', params, timeoutMs: limitMs.answerInSample }).catch(() => null);
    const last = news?.events.at(-1);
    if (!news || !last) return;
    // Dropped events are asked for again in the next round.
    if (!this.#options.outbox.offer({ kind: 'nodeEvents', nodeId, ...news })) return;
    this.#cursors.set(nodeId, { boot: news.boot, afterSequence: last.sequence });
  }

  async #sampleNode(found: FoundFolder): Promise<Sample['nodes'][number]> {
    const { folder, nodeId } = found;
    let refusal = null as CallError | null;
    const [{ service, downtime }, node, auditBytes] = await Promise.all([
      within(this.#stateOf(found), STATE_TIMEOUT_MS, {
        service: unknownState(nodeId, 'its directory cannot be read: the disk may be hung'),
        downtime: [],
      }),
      folder &&
        askNode(folder, { call: 'sample', params: {}, timeoutMs: limitMs.answerInSample }).catch((error: unknown) => {
          if (error instanceof CallFailedError) refusal = error.callError;
          return null;
        }),
      within(this.#auditBytesOf(nodeId), STATE_TIMEOUT_MS, undefined),
    ]);
    const paused = node === null && service.pid !== null ? pauseOfProcess(service.pid) : null;
    const pid = node?.pid ?? service.pid;
    const isStalling = node === null || (node.eventLoopLagMs ?? 0) >= LONG_PAUSE_MS;
    const shortage = isStalling && pid !== null && shortageOf(pid);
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

  #auditBytesOf(nodeId: string): Promise<number | undefined> {
    const measure = () =>
      stat(auditLogOf(this.#options.place.node(nodeId))).then(
        ({ size }) => size,
        (error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? 0 : undefined),
      );
    const look = this.#auditSizes.get(nodeId) ?? singleFlight(measure);
    this.#auditSizes.set(nodeId, look);
    return look();
  }

  #stateOf(found: FoundFolder): Promise<Kept> {
    let look = this.#states.get(found.nodeId);
    if (!look) {
      look = singleFlight((one: FoundFolder) => keptStateOf(one, this.#lifetimes));
      this.#states.set(found.nodeId, look);
    }
    return look(found);
  }
}

/** Adds what a node that gave no sample is doing: in its own words while it starts, else as its use of the CPU. */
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
async function keptStateOf(found: FoundFolder, lifetimes: Lifetimes): Promise<Kept> {
  const state = await stateOfFound(found);
  const endsAt = found.folder ? await lifetimes.endOf(state) : undefined;
  const service = endsAt === undefined ? state : { ...state, endsAt };
  const downtime = found.folder
    ? [...(await downtimeOf(found.folder)), ...(await notedPacketFaults(found.folder))]
    : [];
  const down = downtime.find(({ fault, hasBitten }) => hasBitten && fault.kind !== 'crashLoop');
  if (!down || !['running', 'restarting'].includes(service.state)) return { service, downtime };
  const reason = `fault ${down.faultId} (${faultName(down.fault.kind)}) keeps it down`;
  return { service: { ...service, state: 'restarting', pid: null, reason }, downtime };
}
