/** The world of one seed: its mix of faults, its network, and the checkers that watch all nodes. */
import type { MemberSlot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import {
  type Configuration,
  firstConfiguration,
  votersOf,
} from '../../cluster-node/shared/contract/cluster/configuration.ts';
import type { LeaseRenewalAges } from '../../cluster-node/shared/contract/calls/member-call.ts';
import type { PeerMessage } from '../../cluster-node/shared/contract/cluster/peer.ts';
import { OWN_PEER_RELEASE, type PeerRelease } from '../../cluster-node/shared/contract/cluster/peer-release.ts';
import { majorityQuorums } from '../../cluster-node/paxos/quorum.ts';
import type { Random } from '../../cluster-node/shared/basics/random.ts';
import type { PaxosRules } from '../../cluster-node/paxos/rules.ts';
import { exampleMember } from '../../cluster-node/programs/simulator/example-member.ts';
import { VirtualTimeScheduler } from '../../cluster-node/programs/simulator/scheduler.ts';
import type { SimulatedClientOperation } from '../../cluster-node/programs/simulator/world.ts';
import { Checker } from './checker.ts';
import { Departures } from './departures.ts';
import { type Control, WITHOUT_BARRIERS } from './controls.ts';
import { LockBeliefs } from './locks.ts';
import { Network } from './network.ts';
import { decodeCommand } from './register-machine.ts';
import type { Snapshot } from './snapshot-files.ts';
import { type Mix, PLAIN_HABITS } from './swarm.ts';
import { Trace } from './trace.ts';

interface Receiver {
  receive(from: MemberSlot, message: PeerMessage): void;
  hearAges(ages: LeaseRenewalAges): void;
  /** The snapshots that it can serve, newest first; none while it is down. */
  snapshots(): readonly Snapshot[];
}

const NETWORK_STREAM = 1;
const RELEASE_STREAM = 5;
const PEER_RELEASE_STREAM = 6;
/** What the nodes of 0.8.0 speak. */
const OLD_PEER_RELEASE: PeerRelease = 8;

export class SeededWorld extends VirtualTimeScheduler {
  readonly mix: Mix;
  readonly control: Control;
  readonly firstConfiguration: Configuration;
  readonly checker: Checker;
  readonly departures: Departures;
  readonly locks = new LockBeliefs();
  readonly network: Network;
  readonly trace = new Trace();
  /** How often each kind of fault happened. */
  readonly faults: Record<string, number> = {};
  readonly receivers = new Map<MemberSlot, Receiver>();
  /** What all clients asked and were told. */
  readonly history: SimulatedClientOperation[] = [];
  /** From this virtual time on no fault begins; what is broken stays broken. */
  calmSinceMs = Number.POSITIVE_INFINITY;
  /** Runtimes give the core its optional hints: that more proposals follow, and who has the log after a snapshot. */
  hasHints = true;
  habits = PLAIN_HABITS;
  /** The share of the starts after which a node speaks `OLD_PEER_RELEASE`. */
  oldPeerRatio = 0;
  readonly #peerReleases = this.stream(PEER_RELEASE_STREAM);

  /** Draws the release of each process that starts; null: all run the current release. */
  #releases: Random | null = null;

  constructor(seed: number, mix: Mix, control: Control) {
    super(seed);
    this.mix = mix;
    this.control = control;
    const voters = Array.from({ length: mix.memberCount }, (_, at) => exampleMember(at + 1));
    this.firstConfiguration = firstConfiguration(voters);
    this.checker = new Checker(this.firstConfiguration);
    this.departures = new Departures(this.checker.votes, (value) => decodeCommand(value)?.request ?? null);
    this.network = new Network(
      {
        random: this.stream(NETWORK_STREAM),
        nowMs: () => this.nowMs,
        isCalm: () => this.isCalm,
        after: (delayMs, run) => this.after(delayMs, run),
        count: (fault) => this.count(fault),
        receive: (to, from, message) => this.receivers.get(to)?.receive(from, message),
      },
      mix,
    );
  }

  get isCalm(): boolean {
    return this.nowMs >= this.calmSinceMs;
  }

  /** From now on, each start may be an upgrade or a downgrade. Leftovers may then be applied, and nothing else may fail. */
  mixReleases(): void {
    this.#releases = this.stream(RELEASE_STREAM);
    this.checker.leftovers = null;
    this.count('mixedReleases');
  }

  peerReleaseOfNextStart(): PeerRelease {
    if (!this.#peerReleases.chance(this.oldPeerRatio)) return OWN_PEER_RELEASE;
    this.count('oldPeerRelease');
    return OLD_PEER_RELEASE;
  }

  /** The rules for a core that starts now, including the one that the control breaks. */
  rulesOfNextStart(): PaxosRules {
    const { countsByEarlierConfiguration } = this.control;
    const rules = this.#releases?.chance(0.5) ? { ...this.control.rules, ...WITHOUT_BARRIERS } : this.control.rules;
    if (!countsByEarlierConfiguration) return rules;
    const earlier = ({ configId }: Configuration) => votersOf(this.checker.votes.configurationBefore(configId));
    return { ...rules, voters: earlier, quorums: majorityQuorums };
  }

  count(fault: string): void {
    this.faults[fault] = (this.faults[fault] ?? 0) + 1;
  }

  /** A line for a person who replays a seed. */
  tell(line: () => string): void {
    this.trace.tell(() => `${this.nowMs.toFixed(1)} ${line()}`);
  }
}
