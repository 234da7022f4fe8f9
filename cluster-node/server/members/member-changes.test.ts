import { expect, it } from 'vitest';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import type { PaxosCoreEvent } from '../../paxos/interface.ts';
import { MemberChangeForwarder } from './member-changes.ts';
import { Reconfigurer } from './reconfiguring.ts';

type Refused = Extract<PaxosCoreEvent, { kind: 'reconfigureRefused' }>;

/** What a client hears when the core of this leader answers so. */
function outcomeAfter(answer: Pick<Refused, 'refusal' | 'reason'>) {
  let listener: (event: PaxosCoreEvent) => void;
  const change = { kind: 'promote', memberSlot: 2 } as const;
  const shared = { status: () => ({ role: 'leader', believedLeader: 1 }) as const, nameOf: String };
  const reconfiguring = new Reconfigurer({
    ...shared,
    configuration: () => firstConfiguration([]),
    submit: () => listener({ kind: 'reconfigureRefused', change, ...answer }),
    onEvent: (added) => {
      listener = added;
      return () => undefined;
    },
  });
  const links = { isConnected: () => false, sendCall: () => undefined };
  return new MemberChangeForwarder({
    ...shared,
    self: 1,
    reconfiguring,
    links,
    stepDown: async () => undefined,
  }).request(change, 60_000);
}

it.each(['it may still take effect', 'in other words'])('member change errors ignore the text: %s', async (reason) => {
  expect(await outcomeAfter({ refusal: 'leadershipLost', reason })).toEqual({ kind: 'unknown' });
  expect(await outcomeAfter({ refusal: 'unsafe', reason })).toEqual({ kind: 'refused', refusal: 'unsafe', reason });
});
