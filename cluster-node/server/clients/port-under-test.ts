/** A cluster of one real node without sockets or files: port, pending calls, loop, core and machine. The test controls its disk. */
import type { KvOperation } from '../../kv/command.ts';
import { bytes } from '../../kv/machine-under-test.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { PaxosCore } from '../../paxos/core.ts';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { OWN_PEER_RELEASE } from '../../shared/contract/cluster/peer-release.ts';
import { PutRequest, RangeRequest } from '../../shared/contract/etcd/rpc.ts';
import type { ClientCall } from '../api/backend/backend.ts';
import type { GrpcCall } from '../api/identity/identified-call.ts';
import { CoreLoop } from '../loop/core-loop.ts';
import { PAXOS_CORE_LIMITS } from '../startup/create-core.ts';
import { NodeMeters } from '../telemetry/sample.ts';
import { NodeClientApiBackend, type NodeApiBackendDeps } from './client-port.ts';
import { PendingClientCalls } from './pending.ts';

const self = { memberSlot: 1, nodeId: 'n-aaaaaaaa', name: 'node-1', address: '127.0.0.1', peerPort: 1, clientPort: 2 };
const nothing = () => undefined;

export const TIMEOUT_MS = 5000;

export const put = (key: string, value = '', lease = 0n): KvOperation => ({
  kind: 'put',
  request: PutRequest.create({ key: bytes(key), value: bytes(value), lease }),
});

export function callOf(user?: string, departure: ClientCall['departure'] = null): GrpcCall {
  const caller = { isPatient: true, user: () => user, author: () => '' };
  const counted: ClientCall = { departure, deadlineMs: Infinity, proposal: 0, onDeparture: null };
  return { caller, counted, timeoutMs: TIMEOUT_MS } as unknown as GrpcCall;
}

/** Lets the loop and all promises come to rest. */
export async function settle(): Promise<void> {
  for (let round = 0; round < 8; round++) await new Promise(setImmediate);
}

export class LoneNode {
  readonly machine = new KeyValueMachine();
  readonly port: NodeClientApiBackend;
  readonly loop: CoreLoop;
  readonly pending: PendingClientCalls;
  /** The values that were applied, by slot. */
  readonly values: Uint8Array[] = [];
  nowMs = 0;
  #written = 0;
  #isDiskHeld = false;

  /** The node is the leader. `deps` replace those of its port. */
  static async start(deps: Partial<Record<keyof NodeApiBackendDeps, unknown>> = {}): Promise<LoneNode> {
    const node = new LoneNode(deps);
    while (node.loop.status().role !== 'leader') {
      node.nowMs += 100;
      node.loop.submit({ kind: 'tick' });
      await new Promise(setImmediate);
    }
    await settle();
    return node;
  }

  private constructor(parts: object) {
    const { machine } = this;
    const configuration = firstConfiguration([self]);
    const timing = { heartbeatMs: 50, electionTimeoutMs: 500 };
    const nowMs = () => this.nowMs;
    const pending = new PendingClientCalls({
      nowMs,
      abandon: (sequence) => this.loop.submit({ kind: 'abandon', request: this.port.requestId(sequence) }),
      startRead: (sequence) => this.loop.submit({ kind: 'read', request: this.port.requestId(sequence) }),
      onWriteFailed: nothing,
      mayAnswer: () => true,
    });
    this.pending = pending;
    this.loop = new CoreLoop(
      new PaxosCore({ ...PAXOS_CORE_LIMITS, ...timing, self: 1, configuration, seed: 1 }, null),
      {
        nowMs,
        log: {
          append: (records) => (this.#written = records.at(-1)?.sequence ?? this.#written),
          flush: () => this.#isDiskHeld || this.releaseDisk(),
          awaitPendingWrite: nothing,
          readEntries: () => Promise.resolve([]),
        },
        apply: (slot, value) => machine.apply(slot, (this.values[slot] = value)),
        peers: { send: nothing, flush: nothing },
        decidesAlone: () => true,
        onApplied: ({ request, result }) => pending.applied(request.sequence, result),
        onAppliedUpTo: (slot) => this.port.onApplied(slot),
        onReadTaken: () => pending.readTaken(),
        onReadReady: ({ sequence }, slot) => {
          pending.readReady(sequence, slot);
          pending.appliedUpTo(machine.appliedUpTo);
        },
        onRefused: ({ sequence }, reason) => pending.refused(sequence, reason),
        onLost: ({ sequence }) => pending.lost(sequence),
        onEvent: nothing,
        onLogUnreadable: nothing,
        onEntryDamaged: nothing,
        snapshotSlot: () => 0,
        offersSnapshot: () => false,
        onFetchSnapshot: nothing,
        onInstall: nothing,
        onTicked: nothing,
      },
    );
    this.port = new NodeClientApiBackend({
      config: { clusterId: 'c-aaaaaaaa', ...timing },
      self,
      boot: 7,
      meters: new NodeMeters(),
      pending,
      membership: { configuration, members: configuration.members, slots: [1] },
      state: { machine },
      gate: { isShut: false, admission: () => null },
      loop: this.loop,
      logDisk: {},
      memory: {},
      links: { releaseOf: () => OWN_PEER_RELEASE, isConnected: () => true, expectAt: nothing, sendCall: nothing },
      alarms: { raise: nothing, clear: nothing },
      ...parts,
    } as unknown as NodeApiBackendDeps);
  }

  /** Nothing more is decided until `releaseDisk`. */
  holdDisk(): void {
    this.#isDiskHeld = true;
  }

  releaseDisk(): void {
    this.#isDiskHeld = false;
    this.loop.submit({ kind: 'durable', upTo: this.#written });
  }

  write(operation: KvOperation) {
    return this.port.propose(operation, TIMEOUT_MS);
  }

  /** null: the key does not exist. */
  valueOf(key: string): string | null {
    const result = this.machine.range(RangeRequest.create({ key: bytes(key) }));
    const pair = 'response' in result ? result.response.kvs[0] : undefined;
    return pair === undefined ? null : Buffer.from(pair.value).toString();
  }
}
