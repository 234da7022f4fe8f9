/** What the console shows of this acceptor's log: how far it is, and the value of one slot. */
import { type AcceptorFrontiers, type HeldValue, kindOfValue } from '../../shared/contract/cluster/held-slots.ts';
import type { CoreStatus } from '../../paxos/interface.ts';
import type { HeldReader } from '../../storage/held-reader.ts';
import type { Storage } from '../../storage/storage.ts';
import type { Membership } from '../members/membership.ts';
import { shownValue } from './shown-value.ts';

export interface AcceptorSources {
  readonly membership: Membership;
  readonly status: () => CoreStatus;
  readonly storage: Pick<Storage, 'held' | 'firstSlot'>;
}

export function frontiersOf({ membership, status, storage }: AcceptorSources): AcceptorFrontiers {
  const { promised, acceptedUpTo, decidedUpTo, appliedUpTo } = status();
  const { configId, quorumSizes } = membership.configuration;
  return {
    promised,
    acceptedUpTo,
    decidedUpTo,
    appliedUpTo,
    firstSlot: storage.firstSlot,
    firstHole: storage.held.firstHole(acceptedUpTo),
    configuration: { configId, fromSlot: membership.fromSlot, voters: [...membership.voters], quorumSizes },
  };
}

export function heldValueOf(found: Awaited<ReturnType<HeldReader['entry']>>): HeldValue {
  if (found === null || 'state' in found) return { held: found, value: null };
  const { slot, ballot, digest, value } = found;
  const held = { slot, state: 'value', ballot, digest, kind: kindOfValue(value), valueBytes: value.length } as const;
  return { held, value: shownValue(value) };
}
