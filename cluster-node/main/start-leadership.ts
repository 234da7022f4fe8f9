/** Builds the parts that move the leadership and change the members. */
import type { PaxosCoreEvent, PaxosCoreInput } from '../paxos/interface.ts';
import type { CoreLoop } from '../server/loop/core-loop.ts';
import type { PeerLinks } from '../server/loop/peer-links.ts';
import { LeaderHandover } from '../server/members/handover.ts';
import { LeaderPlacement } from '../server/members/leader-placement.ts';
import { MemberChangeForwarder } from '../server/members/member-changes.ts';
import { Reconfigurer } from '../server/members/reconfiguring.ts';
import type { MemberSlot } from '../shared/contract/cluster/ballot.ts';
import type { NodeComponents } from './node-parts.ts';

interface Running {
  readonly loop: Pick<CoreLoop, 'status' | 'submit'>;
  readonly links: PeerLinks;
  readonly hasFault: () => boolean;
  readonly isStrained: () => boolean;
  readonly stepDown: () => Promise<void>;
}

export function startLeadership(parts: NodeComponents, { loop, links, hasFault, isStrained, stepDown }: Running) {
  const { loaded, membership, eventLog } = parts;
  const following = {
    self: loaded.self.memberSlot,
    status: () => loop.status(),
    configuration: () => membership.configuration,
    submit: (input: PaxosCoreInput) => loop.submit(input),
    onEvent: (listener: (event: PaxosCoreEvent) => void) => eventLog.listen(listener),
    nameOf: (member: MemberSlot) => membership.nameOf(member),
  };
  const handover = new LeaderHandover(following);
  const placement = new LeaderPlacement({
    ...following,
    config: loaded.config,
    eventLog,
    handover,
    send: (to, call) => links.sendCall(to, call),
    hasFault,
    isStrained,
  });
  const reconfiguring = new Reconfigurer(following);
  const memberChanges = new MemberChangeForwarder({ ...following, reconfiguring, links, stepDown });
  return { handover, placement, reconfiguring, memberChanges };
}
