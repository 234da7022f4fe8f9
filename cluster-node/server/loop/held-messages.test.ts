import { expect, test } from 'vitest';
import { type DeferredMessage, DeferredMessages } from './held-messages.ts';

test("each Paxos 'accepted' reply is held until its own log record is on disk, is then sent once, and replaces no other held reply", () => {
  const held = new DeferredMessages();
  const votes = [1, 2, 3].map(
    (record): DeferredMessage => ({
      to: 2,
      message: { kind: 'accepted', ballot: 1026, durableUpTo: record, receivedUpTo: record },
      afterDurable: record,
    }),
  );
  for (const vote of votes) held.hold(vote);
  expect([0, 2, 2, 3].map((upTo) => held.release(upTo))).toEqual([[], votes.slice(0, 2), [], votes.slice(2)]);
});
