/** What the nodes of a server simulation share: time, the network, and the checks of what clients are promised. */
import type { MemberSlot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import { firstConfiguration } from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { PeerMessage } from '../../../cluster-node/shared/contract/cluster/peer.ts';
import type { LeaseRenewalAges } from '../../../cluster-node/shared/contract/calls/member-call.ts';
import { exampleMember } from '../../../cluster-node/programs/simulator/example-member.ts';
import { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import { Departures } from '../departures.ts';
import { Network } from '../network.ts';
import { Votes } from '../votes.ts';
import { ClientChecker } from './checker.ts';
import { writeIn } from './writes.ts';

interface Receiver {
  receive(from: MemberSlot, message: PeerMessage): void;
  hearAges(ages: LeaseRenewalAges): void;
}

export class ServerWorld extends VirtualTimeScheduler {
  readonly random = this.stream(0);
  readonly configuration = firstConfiguration([1, 2, 3].map(exampleMember));
  readonly syncMsMean = this.random.pick([1, 5, 20]);
  readonly receivers = new Map<MemberSlot, Receiver>();
  readonly checker = new ClientChecker(this);
  readonly votes = new Votes(this.configuration);
  readonly departures = new Departures(this.votes, (value) => writeIn(value)?.call ?? null);
  /** How often each thing happened. */
  readonly seen: Record<string, number> = {};
  readonly network = new Network(
    {
      random: this.stream(1),
      nowMs: () => this.nowMs,
      isCalm: () => false,
      after: (delayMs, run) => this.after(delayMs, run),
      count: (fault) => this.count(fault),
      receive: (to, from, message) => this.receivers.get(to)?.receive(from, message),
    },
    { delayMsMean: this.random.pick([1, 5, 15]), pace: null },
  );

  count(what: string): void {
    this.seen[what] = (this.seen[what] ?? 0) + 1;
  }

  /** Acts at random intervals until the seed ends. */
  repeat(meanGapMs: number, act: () => void): void {
    this.after(this.random.gap(meanGapMs), () => {
      act();
      this.repeat(meanGapMs, act);
    });
  }
}
