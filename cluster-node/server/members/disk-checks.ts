/** Checks that a connecting member still has its own disk and everything that was on it. Otherwise an alarm is raised and the member is refused. */
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import type { HelloFrame } from '../peer/codec.ts';
import type { PeerTransportOptions } from '../peer/transport.ts';
import type { AlarmRegistry } from '../events/alarms.ts';
import type { KnownPeerDisks } from './known-disks.ts';
import type { NodeMembership } from './membership.ts';

export function createPeerDiskChecks({
  disks,
  membership,
  alarms,
}: {
  readonly disks: KnownPeerDisks;
  readonly membership: NodeMembership;
  readonly alarms: AlarmRegistry;
}): Pick<PeerTransportOptions, 'flawOf' | 'flawOfLog'> {
  const named = new Set<MemberSlot>();
  return {
    flawOf: ({ memberSlot, incarnation }: HelloFrame) => {
      // A node that is not a member yet may be misconfigured. Noting its disk could lock out the real member of that slot.
      const flaw = membership.slots.includes(memberSlot) ? disks.meet(memberSlot, incarnation) : null;
      const text = flaw ?? `${membership.nameOf(memberSlot)} is back with its own disk`;
      alarms[flaw === null ? 'clear' : 'raise']({ kind: 'peerDisk', memberSlot, text });
      return flaw;
    },
    flawOfLog: (from, syncedUpTo) => {
      const flaw = disks.follow(from, syncedUpTo);
      // Return early if nothing has changed, because this runs for every batch of writes.
      if (flaw === null && !named.delete(from)) return null;
      if (flaw !== null) named.add(from);
      const text = flaw ?? `${membership.nameOf(from)} is back with its complete log`;
      alarms[flaw === null ? 'clear' : 'raise']({ kind: 'peerLog', memberSlot: from, text });
      return flaw;
    },
  };
}
