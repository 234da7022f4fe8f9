/** The disk and the network of one node, and its process, which may crash and start again. */
import type { MemberSlot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import type { LeaseRenewalAges } from '../../../cluster-node/shared/contract/calls/member-call.ts';
import type { PaxosEntry, PeerMessage } from '../../../cluster-node/shared/contract/cluster/peer.ts';
import { KeyValueMachine } from '../../../cluster-node/kv/machine.ts';
import type { PaxosCoreInput } from '../../../cluster-node/paxos/interface.ts';
import { MemoryDisk } from '../../../cluster-node/programs/simulator/memory-disk.ts';
import { SimulatedSlowdown } from '../../../cluster-node/programs/simulator/strain.ts';
import { createPaxosCore } from '../../../cluster-node/server/startup/create-core.ts';
import type { LoadedNodeConfig } from '../../../cluster-node/server/startup/load-config.ts';
import { ELECTION_TIMEOUT_MS, HEARTBEAT_MS } from '../node.ts';
import { ServerProcess } from './process.ts';
import type { ServerWorld } from './world.ts';

export class ServerHost {
  readonly member: MemberSlot;
  readonly strain: SimulatedSlowdown;
  /** null: it is down. */
  process: ServerProcess | null = null;
  readonly #world: ServerWorld;
  readonly #disk = new MemoryDisk();
  #isSyncing = false;

  constructor(world: ServerWorld, member: MemberSlot) {
    this.#world = world;
    this.member = member;
    this.strain = new SimulatedSlowdown(world, world.syncMsMean);
    world.receivers.set(member, this);
    this.#start();
  }

  get leads(): boolean {
    return this.process?.loop.status().role === 'leader';
  }

  submit(input: PaxosCoreInput): void {
    const { process } = this;
    process?.run(() => process.loop.submit(input));
  }

  receive(from: MemberSlot, message: PeerMessage): void {
    this.submit({ kind: 'message', from, message });
  }

  hearAges(ages: LeaseRenewalAges): void {
    this.process?.port.leases.clock.hear(ages);
  }

  crash(forMs: number): void {
    if (this.process === null) return;
    this.process.kill();
    this.process = null;
    this.#isSyncing = false;
    this.#disk.crash(this.#world.random);
    this.#world.after(forMs, () => this.#start());
  }

  #start(): void {
    const { member } = this;
    const world = this.#world;
    const { network, departures, configuration } = world;
    const disk = this.#disk;
    const machine = new KeyValueMachine();
    const recovered = { configuration, machine, core: disk.recover() };
    for (let slot = 1; slot <= recovered.core.decidedUpTo; slot++)
      machine.apply(slot, (disk.entry(slot) as PaxosEntry).value);
    const boot = world.random.integer(1, 0x7fffffff);
    const config = { clusterId: 'c-aaaaaaaa', heartbeatMs: HEARTBEAT_MS, electionTimeoutMs: ELECTION_TIMEOUT_MS };
    const loaded = { config, self: { memberSlot: member } } as LoadedNodeConfig;
    const core = createPaxosCore(loaded, recovered, boot);
    const step = core.step.bind(core);
    core.step = (input, ...rest) => {
      if (input.kind === 'propose' || input.kind === 'fill') departures.onSubmit(input.value);
      if (input.kind === 'fill') world.count('reservedSlot');
      const effects = step(input, ...rest);
      for (const effect of effects)
        if (effect.kind === 'persist' && effect.record.kind === 'accepted') this.#onAccept(effect.record.entry);
      return effects;
    };
    this.process = new ServerProcess(world, {
      member,
      boot,
      config,
      core,
      machine,
      log: {
        append: (records) => records.forEach(({ sequence, record }) => disk.write(sequence, record)),
        flush: () => this.#sync(),
        awaitPendingWrite: () => undefined,
        readEntries: (fromSlot, maxBytes) => Promise.resolve(disk.read(fromSlot, maxBytes)),
      },
      peers: {
        send: (to, message) => {
          departures.onSend(member, to, message);
          network.send(member, to, message);
        },
        flush: () => undefined,
      },
      onMemberCall: (to, call) => {
        if ('leaseAges' in call && network.reaches(member, to)) world.receivers.get(to)?.hearAges(call.leaseAges);
      },
    });
  }

  #onAccept(entry: PaxosEntry): void {
    this.#world.departures.onAccept(this.member, entry);
    this.#world.votes.proposed(entry);
  }

  #sync(): void {
    const { process } = this;
    const count = this.#disk.unsyncedCount;
    if (this.#isSyncing || count === 0) return;
    this.#isSyncing = true;
    this.#world.after(this.#world.random.gap(this.strain.diskMs), () => {
      if (this.process !== process) return;
      this.#isSyncing = false;
      this.submit({ kind: 'durable', upTo: this.#disk.sync(count).at(-1)?.sequence ?? 0 });
      this.#sync();
    });
  }
}
