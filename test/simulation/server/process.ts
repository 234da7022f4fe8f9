/**
 * One run of a node, from the methods of the client API down to the core. All of it is the product's code, connected as
 * in main/node.ts. Sockets, files, snapshots and the comparison of replicas are left out.
 */
import type { KeyValueMachine } from '../../../cluster-node/kv/machine.ts';
import { createCoreLoop, type NodeLoopDeps } from '../../../cluster-node/main/node-loop.ts';
import type { PaxosCore } from '../../../cluster-node/paxos/core.ts';
import { exampleMember } from '../../../cluster-node/programs/simulator/example-member.ts';
import { LeaseRenewalBatcher } from '../../../cluster-node/server/api/backend/lease-renewals.ts';
import type { UnaryMethod } from '../../../cluster-node/server/api/identity/identified-call.ts';
import { kvMethods } from '../../../cluster-node/server/api/services/kv/kv-service.ts';
import { writeIfUnchangedMethod } from '../../../cluster-node/server/api/services/kv/write-if-unchanged.ts';
import { NodeClientApiBackend, type NodeApiBackendDeps } from '../../../cluster-node/server/clients/client-port.ts';
import { PendingClientCalls } from '../../../cluster-node/server/clients/pending.ts';
import type { CoreLoop, CoreLoopDeps } from '../../../cluster-node/server/loop/core-loop.ts';
import { CoreTicker } from '../../../cluster-node/server/loop/ticker.ts';
import { NodeMeters } from '../../../cluster-node/server/telemetry/sample.ts';
import type { MemberCall } from '../../../cluster-node/shared/contract/calls/member-call.ts';
import type { MemberSlot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import type { NodeConfig } from '../../../cluster-node/shared/contract/cluster/node-config.ts';
import { OWN_PEER_RELEASE } from '../../../cluster-node/shared/contract/cluster/peer-release.ts';
import { VirtualProcess } from '../fleet/virtual/virtual-time.ts';
import type { ServerWorld } from './world.ts';

const LIMITS = { maxTxnOps: 128, maxRequestBytes: 65_536 };
const nothing = () => undefined;

interface ProcessDeps extends Pick<CoreLoopDeps, 'log' | 'peers'> {
  readonly member: MemberSlot;
  readonly boot: number;
  readonly config: Pick<NodeConfig, 'clusterId' | 'heartbeatMs' | 'electionTimeoutMs'>;
  readonly core: PaxosCore;
  readonly machine: KeyValueMachine;
  readonly onMemberCall: (to: MemberSlot, call: MemberCall) => void;
}

export class ServerProcess extends VirtualProcess {
  readonly machine: KeyValueMachine;
  readonly loop: CoreLoop;
  readonly port: NodeClientApiBackend;
  readonly renewals: LeaseRenewalBatcher;
  /** The keys are gRPC paths. */
  readonly methods: ReadonlyMap<string, UnaryMethod>;

  constructor({ configuration, checker }: ServerWorld, deps: ProcessDeps) {
    super();
    const { member, boot, config, core, machine, log, peers, onMemberCall } = deps;
    this.machine = machine;
    const nowMs = () => performance.now();
    const self = exampleMember(member);
    const { members } = configuration;
    const membership = { configuration, members, slots: members.map(({ memberSlot }) => memberSlot) };
    const apply: CoreLoopDeps['apply'] = (slot, value) =>
      checker.around(machine, { slot, value }, () => machine.apply(slot, value));
    const pending = new PendingClientCalls({
      nowMs,
      abandon: (sequence) => this.loop.submit({ kind: 'abandon', request: this.port.requestId(sequence) }),
      startRead: (sequence) => this.loop.submit({ kind: 'read', request: this.port.requestId(sequence) }),
      onWriteFailed: nothing,
      mayAnswer: () => true,
    });
    const ticker = new CoreTicker({ ...config, nowMs, onTick: (atMs) => this.#onTick(atMs) });
    const alarms = { raise: nothing, clear: nothing };
    const shared = { boot, membership, pending, alarms, state: { machine, apply } };
    this.loop = createCoreLoop(core, {
      ...shared,
      loaded: { self },
      storage: log,
      peers,
      ticker,
      snapshots: { shared: null },
      eventLog: { onCoreEvent: nothing },
      onApplied: (slot: number) => this.port.onApplied(slot),
      onTicked: nothing,
    } as unknown as NodeLoopDeps);
    this.port = new NodeClientApiBackend({
      ...shared,
      self,
      config,
      meters: new NodeMeters(),
      gate: { isShut: false },
      loop: this.loop,
      logDisk: {},
      memory: {},
      links: { releaseOf: () => OWN_PEER_RELEASE, isConnected: () => true, expectAt: nothing, sendCall: onMemberCall },
    } as unknown as NodeApiBackendDeps);
    this.renewals = new LeaseRenewalBatcher(this.port);
    this.methods = new Map([...kvMethods(this.port, LIMITS), writeIfUnchangedMethod(this.port, LIMITS)]);
    this.run(() => ticker.start());
  }

  #onTick(nowMs: number): boolean {
    this.loop.submit({ kind: 'tick' });
    this.port.tick(nowMs);
    return false;
  }
}
