/** The agent of a simulated host: the calls of contract/calls/agent.ts, and what it reports each second. */
import { hash } from 'node:crypto';
import { posix } from 'node:path';
import { callFailedError } from '../../../../cluster-node/programs/supervisor/socket-call.ts';
import type {
  AgentCall,
  AgentMessage,
  AgentParams,
  AgentResult,
} from '../../../../cluster-node/shared/contract/calls/agent.ts';
import type { AgentSample, HostSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { auditLogPathOf, type InstallMode } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { Keeper } from './keeper.ts';
import type { NodeProcess } from './process.ts';

type Actions = { readonly [C in AgentCall]: (params: AgentParams<C>) => AgentResult<C> | Promise<AgentResult<C>> };
export type Push = Extract<AgentMessage, { kind: 'sample' | 'nodeEvents' }>;

const IDLE_HOST: HostSample = {
  uptimeSeconds: null,
  cpuRatio: 0.05,
  cpuCount: 4,
  load1: 0.1,
  memoryTotalBytes: 8 * 2 ** 30,
  memoryAvailableBytes: 6 * 2 ** 30,
  pressure: { cpu: null, memory: null, io: null },
  networkReceiveBytesPerSecond: null,
  networkSendBytesPerSecond: null,
  disks: [],
  hardware: null,
  drives: null,
};

export class SimulatedAgent {
  readonly #keeper: Keeper;
  readonly #place: InstallMode;
  readonly #actions: Actions;
  /** The last event that was sent of each run. */
  readonly #sent = new WeakMap<NodeProcess, number>();

  constructor(keeper: Keeper, place: InstallMode) {
    this.#keeper = keeper;
    this.#place = place;
    this.#actions = this.#createActions();
  }

  /** Call it from an event of the scheduler. Rejects with CallFailedError. */
  async call<C extends AgentCall>(call: C, params: AgentParams<C>): Promise<AgentResult<C>> {
    return this.#actions[call](params);
  }

  /** The nodes' new events, and a sample. */
  round(): Push[] {
    const pushes: Push[] = [];
    const nodes = this.#keeper.nodeIdsIn(this.#place).map((nodeId) => {
      const process = this.#keeper.process(nodeId);
      const events = process?.deps.eventLog.after(this.#sent.get(process) ?? 0) ?? [];
      if (process && events.length > 0) {
        this.#sent.set(process, events.at(-1)?.sequence ?? 0);
        pushes.push({ kind: 'nodeEvents', nodeId, boot: process.boot, events });
      }
      const node = process && { ...process.glance(), ...process.deps.meters.takePercentiles() };
      const log = this.#keeper.machine.files.read(auditLogPathOf(this.#keeper.place(this.#place).node(nodeId)));
      const auditBytes = Buffer.byteLength(log ?? '');
      return { service: this.#keeper.state(nodeId), node, auditBytes, hostFaults: [] };
    });
    const sample = { capturedAtUnixMs: Date.now(), host: IDLE_HOST, nodes, records: this.#records() };
    return [...pushes, { kind: 'sample', sample }];
  }

  #records(): AgentSample['records'] {
    const { files } = this.#keeper.machine;
    const place = this.#keeper.place(this.#place);
    const names = files.list(posix.dirname(place.clusterRecord('c'))).filter((name) => /^c-\w{8}\.json$/.test(name));
    return names.map((name) => {
      const clusterId = posix.basename(name, '.json');
      const digest = hash('sha256', files.read(place.clusterRecord(clusterId)) ?? '');
      return { clusterId, digest, isLocked: files.read(place.operationLock(clusterId)) !== undefined };
    });
  }

  #createActions(): Actions {
    const keeper = this.#keeper;
    const ofNode =
      <Params extends { nodeId: string }, Result>(
        ask: (process: NodeProcess, params: Params) => Result | Promise<Result>,
      ) =>
      (params: Params): Promise<Result> => {
        const { process } = keeper.service(params.nodeId);
        if (process === null) throw callFailedError('notRunning', `node ${params.nodeId} is not running`);
        return process.whileAlive(ask(process, params), () =>
          callFailedError('failed', 'the node ended before it answered'),
        );
      };
    const notSimulated = () => {
      throw callFailedError('failed', 'a simulated host does not have this call');
    };
    return {
      clock: () => ({ unixMs: Date.now() }),
      nodes: () => ({ nodes: keeper.nodeIdsIn(this.#place).map((nodeId) => keeper.state(nodeId)) }),
      start: ({ nodeId, replacement }) => keeper.service(nodeId).start(replacement),
      stop: ({ nodeId }) => keeper.service(nodeId).stop(),
      restart: ({ nodeId, replacement }) => keeper.service(nodeId).restart(replacement),
      kill: ({ nodeId }) => keeper.service(nodeId).kill(),
      logTail: () => ({ lines: [] }),
      logPage: () => ({ entries: [], skippedLines: 0 }),
      recordSurvey: () => ({ recorded: [], transitions: [], summarized: [], nextUnixMs: null }),
      recording: () => ({ samples: [], events: [], nextUnixMs: null, lastRun: null }),
      sourceAddresses: () => ({ sources: [...keeper.machine.addresses] }),
      listFaults: ({ nodeId }) => ({ faults: [], isComplete: keeper.isRunning(nodeId) }),
      healFault: () => ({ healed: false }),
      glance: ofNode((process) => process.glance()),
      transferLeadership: ofNode(({ deps }, { target, timeoutMs, isPassing }) => {
        if (!deps.membership.slots.includes(target)) throw callFailedError('notFound', `there is no member ${target}`);
        if (!isPassing) deps.placement.choose(target);
        return deps.handover.to(target, timeoutMs);
      }),
      holdLeader: ofNode(({ deps }, { ms }) => {
        deps.placement.hold(ms);
        return {};
      }),
      configuration: ofNode(({ deps }) => ({ configuration: deps.membership.configuration })),
      reconfigure: ofNode(({ deps }, { change, timeoutMs }) => deps.reconfiguring.change(change, timeoutMs)),
      takeTurn: ofNode(({ deps }, wish) => deps.turns.take(wish.forNodeId, wish)),
      releaseTurn: ofNode(({ deps }, { forNodeId, isForced, turnId }) =>
        deps.turns.release(forNodeId, isForced, turnId),
      ),
      unwatchPorts: ofNode(() => ({ memberSlots: [] })),
      clientNeeds: ofNode(({ deps }) => deps.port.meter.clientNeeds()),
      traffic: ofNode(({ deps }) => deps.port.meter.traffic(Date.now())),
      promoteStandby: ofNode(({ deps }, { timeoutMs, ...order }) => deps.standby.promote(order, timeoutMs)),
      limitClient: notSimulated,
      testAlerts: notSimulated,
      testBackup: notSimulated,
      copyBackup: notSimulated,
      measureRequests: notSimulated,
      injectFault: notSimulated,
      acceptDrives: notSimulated,
      busiest: notSimulated,
      heldSlots: notSimulated,
      heldValue: notSimulated,
      prefixSizes: notSimulated,
    };
  }
}
