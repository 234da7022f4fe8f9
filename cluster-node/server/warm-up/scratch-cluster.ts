/**
 * A leader and a follower that exist only in memory, built from the classes that serve real requests. They are given
 * nothing of the running node, and open no file or port, so they cannot reach its data or its metrics.
 */
import { type Duplex, duplexPair } from 'node:stream';
import { KeyValueMachine } from '../../kv/machine.ts';
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';
import { OWN_PEER_RELEASE } from '../../shared/contract/cluster/peer-release.ts';
import { isLeaseRenewal } from '../../kv/command.ts';
import { PaxosCore } from '../../paxos/core.ts';
import { type ClientServer, createClientServer } from '../api/client-server.ts';
import { PAXOS_CORE_LIMITS } from '../startup/create-core.ts';
import { NodeClientApiBackend } from '../clients/client-port.ts';
import { PendingClientCalls } from '../clients/pending.ts';
import { CoreLoop } from '../loop/core-loop.ts';
import { decodePeerFrame, encodePeerFrame } from '../peer/codec.ts';
import { FrameSplitter } from '../peer/frame-splitter.ts';
import { NodeMeters } from '../telemetry/sample.ts';

const TIMING = { heartbeatMs: 50, electionTimeoutMs: 300 };
/** V8 specializes code for the kinds of numbers it has seen, so use fractional times and a large boot ID, as a real node does. */
const TICK_MS = 25.1;
const BOOT = 2 ** 47;

const ignore = () => undefined;

function unsupported(): never {
  throw new Error('a scratch node serves only keys, leases and watches');
}

export class WarmUpCluster {
  readonly configuration = firstConfiguration([1, 2].map(scratchMember));
  /** Advances only at ticks, so pauses cause no elections. */
  nowMs = TICK_MS;
  readonly nodes = this.configuration.members.map((self): ScratchNode => new ScratchNode(self, this));

  get hasLeader(): boolean {
    return this.nodes.every(({ loop }) => loop.leaderBallot > 0);
  }

  tick(): void {
    this.nowMs += TICK_MS;
    for (const { loop, port } of this.nodes) {
      loop.submit({ kind: 'tick' });
      port.tick(performance.now());
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.close()));
  }
}

class ScratchNode {
  readonly loop: CoreLoop;
  readonly port: NodeClientApiBackend;
  readonly #self: MemberAddress;
  readonly #cluster: WarmUpCluster;
  readonly #server: ClientServer;
  readonly #machine = new KeyValueMachine();
  readonly #splitter = new FrameSplitter();
  readonly #pending = new PendingClientCalls({
    nowMs: () => performance.now(),
    abandon: (sequence) => this.loop.submit({ kind: 'abandon', request: this.port.requestId(sequence) }),
    onWriteFailed: ignore,
    mayAnswer: () => true,
    startRead: (sequence) => this.loop.submit({ kind: 'read', request: this.port.requestId(sequence) }),
  });

  constructor(self: MemberAddress, cluster: WarmUpCluster) {
    this.#self = self;
    this.#cluster = cluster;
    this.loop = this.#createLoop();
    this.port = this.#createPort();
    this.#server = createClientServer(this.port, null);
  }

  /** Returns the client's end of a new connection. */
  connect(): Duplex {
    const [client, server] = duplexPair();
    this.#server.listener.emit('connection', server);
    return client;
  }

  close(): Promise<void> {
    this.#pending.stop();
    this.loop.stop();
    return this.#server.close(0);
  }

  #send(to: MemberSlot, sent: PeerMessage): void {
    for (const body of this.#splitter.push(encodePeerFrame(sent))) {
      const message = decodePeerFrame(body) as PeerMessage;
      this.#cluster.nodes[to - 1]?.loop.submit({ kind: 'message', from: this.#self.memberSlot, message });
    }
  }

  #createLoop(): CoreLoop {
    const { configuration } = this.#cluster;
    const self = this.#self.memberSlot;
    const machine = this.#machine;
    const pending = this.#pending;
    const options = { self, configuration, ...TIMING, seed: self, ...PAXOS_CORE_LIMITS, isUrgent: isLeaseRenewal };
    let written = 0;
    return new CoreLoop(new PaxosCore(options, null), {
      nowMs: () => this.#cluster.nowMs,
      log: {
        append: (records) => (written = records.at(-1)?.sequence ?? written),
        flush: () => this.loop.submit({ kind: 'durable', upTo: written }),
        awaitPendingWrite: ignore,
        readEntries: () => Promise.resolve([]),
      },
      apply: (slot, value) => (machine.isSettled ? machine.begin(slot, value) : machine.continueEntry()),
      decidesAlone: () => false,
      peers: { send: (to, message) => this.#send(to, message), flush: ignore },
      onApplied: ({ request, result }) => {
        if (request.origin === self) pending.applied(request.sequence, result);
      },
      onAppliedUpTo: (slot) => this.port.onApplied(slot),
      onReadTaken: () => pending.readTaken(),
      onReadReady: ({ sequence }, slot) => {
        pending.readReady(sequence, slot);
        pending.appliedUpTo(machine.appliedUpTo);
      },
      onRefused: ({ sequence }, reason) => pending.refused(sequence, reason),
      onLost: ({ sequence }) => pending.lost(sequence),
      onEvent: ignore,
      onLogUnreadable: ignore,
      onEntryDamaged: ignore,
      snapshotSlot: () => 0,
      offersSnapshot: () => false,
      onFetchSnapshot: ignore,
      onInstall: ignore,
      onHeartbeat: ignore,
      onTicked: ignore,
      onDraining: () => pending.expire(),
      onDrained: ignore,
    });
  }

  #createPort(): NodeClientApiBackend {
    const { configuration } = this.#cluster;
    const { members } = configuration;
    return new NodeClientApiBackend({
      config: { clusterId: 'c-scratch0', ...TIMING, recordChanges: true },
      self: this.#self,
      boot: BOOT,
      meters: new NodeMeters(),
      pending: this.#pending,
      membership: { configuration, members, slots: members.map(({ memberSlot }) => memberSlot) },
      state: { machine: this.#machine },
      check: { isOdd: () => false },
      gate: { isShut: false, admission: () => null },
      loop: this.loop,
      storage: { dataBytes: 0 },
      logDisk: { isFull: false, isBacklogged: false },
      memory: { isShort: false, quotaBytes: null },
      links: {
        releaseOf: () => OWN_PEER_RELEASE,
        isConnected: () => true,
        expectAt: ignore,
        isOvertaken: false,
        sendCall: (to, call) => {
          if ('unixMs' in call) this.#cluster.nodes[to - 1]?.port.stamper.hear(this.#self.memberSlot, call.unixMs);
        },
      },
      alarms: { raise: ignore, clear: ignore },
      handover: { to: unsupported },
      placement: { choose: unsupported },
      memberChanges: { request: unsupported },
      metricSources: unsupported,
    });
  }
}

function scratchMember(memberSlot: MemberSlot): MemberAddress {
  const name = `scratch${memberSlot}`;
  return { memberSlot, nodeId: `n-${name}`, name, address: '127.0.0.1', peerPort: memberSlot, clientPort: memberSlot };
}
