/** A node of its own for tests of the API: one machine, every proposal decided at once. */
import { compare, hash } from 'bcryptjs';
import type { NodePort, NodeUnavailableError, Requester } from '../../cluster-node/api/port.ts';
import { firstConfiguration } from '../../cluster-node/contract/configuration.ts';
import { OWN_RELEASE, type PeerRelease } from '../../cluster-node/contract/peer-release.ts';
import { NODE_AUTHOR } from '../../cluster-node/contract/stamp.ts';
import { encodeCommand, type Operation } from '../../cluster-node/machine/command.ts';
import type { OperationResult } from '../../cluster-node/machine/execute.ts';
import { KeyValueMachine } from '../../cluster-node/machine/machine.ts';
import { Watches } from '../../cluster-node/machine/watches.ts';
import { ClientMeter } from '../../cluster-node/metrics/clients/client-meter.ts';
import { LeaseWarden } from '../../cluster-node/runtime/clients/lease-warden.ts';
import { snapshotSource } from '../../cluster-node/runtime/clients/snapshot-source.ts';

const self = { memberSlot: 1, nodeId: 'n-aaaaaaaa', name: 'node-1', address: '127.0.0.1', peerPort: 1, clientPort: 1 };

export class SingleMachinePort implements NodePort {
  readonly clusterId = 'c-aaaaaaaa';
  readonly generation = 1;
  readonly self = self;
  readonly members = [self, { ...self, memberSlot: 2, nodeId: 'n-bbbbbbbb', name: 'node-2', address: 'fe80::2' }].map(
    (member) => ({ ...member, role: 'voter' as const }),
  );
  machine = new KeyValueMachine();
  readonly watches = new Watches({
    history: () => this.machine.history,
    nowMs: () => performance.now(),
    later: (delayMs, run) => void setTimeout(run, delayMs),
  });
  /** At bcrypt's lowest cost. */
  readonly passwords = {
    hash: (password: string) => hash(password, 4),
    matches: (password: string, to: string) => compare(password, to),
  };
  readonly nextMemberSlot = 3;
  readonly minLeaseSeconds = 2;
  readonly takenBackTo = 0;
  readonly #leases = new LeaseWarden(this, { ballot: () => 1, leads: () => true, tellPeers: () => undefined });
  readonly leaderBallot = 1025;
  /** Set: proposals and barriers are refused with it. */
  failure: NodeUnavailableError | null = null;
  hasLeader = true;
  readonly isShut = false;
  peerRelease: PeerRelease | null = OWN_RELEASE;
  recordChanges = false;
  nowUnixMs = () => Date.now();
  barriers = 0;
  scrapes = 0;
  trouble: { noSpace: boolean; corrupt: boolean } | null = null;
  readonly meter = new ClientMeter();
  readonly observed = { write: 0, read: 0 };

  admission(): null {
    return null;
  }

  isConnected(): boolean {
    return true;
  }

  changeMembers() {
    return Promise.resolve({ kind: 'refused', reason: 'a single machine has fixed members' } as const);
  }

  get hasLargeWrites(): boolean {
    return this.machine.hasExecutedLarge;
  }

  releaseOf(member: number): PeerRelease | null {
    return member === self.memberSlot ? OWN_RELEASE : this.peerRelease;
  }

  propose(operation: Operation, _timeoutMs?: number, by?: Requester): Promise<OperationResult> {
    if (this.failure) return Promise.reject(this.failure);
    const slot = this.machine.appliedUpTo + 1;
    const stamp = this.recordChanges ? { atUnixMs: this.nowUnixMs(), author: by?.author ?? NODE_AUTHOR } : undefined;
    const envelope = {
      request: { origin: 1, boot: 7, sequence: slot },
      acknowledgedBelow: slot,
      user: by?.user,
      stamp,
    };
    const applied = this.machine.apply(slot, encodeCommand(envelope, operation));
    if (!applied) throw new Error('a fresh command was not applied');
    this.watches.onApplied();
    return Promise.resolve(applied.result);
  }

  /** The time of leases passes. */
  tick(nowMs: number): void {
    this.#leases.tick(nowMs);
  }

  leaseSecondsLeft(id: bigint): number | null {
    return this.#leases.secondsLeft(id);
  }

  readBarrier(): Promise<void> {
    this.barriers++;
    return this.failure ? Promise.reject(this.failure) : Promise.resolve();
  }

  status() {
    const { appliedUpTo } = this.machine;
    return {
      believedLeader: this.failure || !this.hasLeader ? 0 : 1,
      decidedUpTo: appliedUpTo,
      appliedUpTo,
    };
  }

  handOver(): Promise<'transferred'> {
    return Promise.resolve('transferred');
  }

  troubles() {
    return this.trouble === null ? [] : this.members.map(({ nodeId }) => ({ nodeId, ...this.trouble! }));
  }

  snapshot() {
    return snapshotSource(this.machine, { clusterId: this.clusterId, configuration: firstConfiguration(this.members) });
  }

  metrics(): string {
    return `# TYPE scrapes counter\nscrapes ${(this.scrapes += 1)}\n`;
  }

  observe(kind: 'write' | 'read'): void {
    this.observed[kind]++;
  }
}
