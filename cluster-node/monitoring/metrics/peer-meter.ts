/** What went to and came from each other member since the start. */
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { Histogram } from './histogram.ts';

class PeerTotals {
  sentBytes = 0;
  receivedBytes = 0;
  /** Messages that were dropped because there was no connection. */
  sendFailures = 0;
  /** One measurement a second. */
  readonly roundTrips = new Histogram();
}

export class PeerTrafficMeter {
  readonly #peers = new Map<MemberSlot, PeerTotals>();

  of(member: MemberSlot): PeerTotals {
    let totals = this.#peers.get(member);
    if (totals === undefined) this.#peers.set(member, (totals = new PeerTotals()));
    return totals;
  }
}
