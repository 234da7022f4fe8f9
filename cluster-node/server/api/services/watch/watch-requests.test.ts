import { expect, test } from 'vitest';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import { ByteAccount, ByteBudget } from '../../accounting/byte-budget.ts';
import type { BidiStream } from '../../identity/identified-call.ts';
import { WatchRequestQueue } from './watch-requests.ts';

/** Watch 1 exists, and every new watch is delayed until `admit`. */
function stream() {
  const lastingRoom = new ByteAccount(new ByteBudget(10_000));
  const waiting: (() => void)[] = [];
  const handled: string[] = [];
  const requests = new WatchRequestQueue({
    bidiCall: { lastingRoom, isOpen: true } as unknown as BidiStream,
    delays: (_, create) => waiting.push(create) > 0,
    watchers: new Map([[1n, null]]),
    handle: (request) =>
      handled.push(`${request?.$case} ${(request?.value as pb.WatchCancelRequest | undefined)?.watchId}`),
  });
  const send = ($case: 'createRequest' | 'cancelRequest', watchId: bigint) => {
    const value = pb.WatchCreateRequest.fromPartial({ watchId });
    requests.receive(pb.WatchRequest.encode({ requestUnion: { $case, value } }).finish());
  };
  return { send, handled, lastingRoom, admit: () => waiting.shift()?.() };
}

test('watch creations that a limit delays keep their order, and only the cancellation of an existing watch overtakes them', () => {
  const { send, handled, admit, lastingRoom } = stream();
  send('createRequest', 2n);
  send('cancelRequest', 2n);
  send('createRequest', 3n);
  send('cancelRequest', 1n);
  expect(handled.splice(0)).toEqual(['cancelRequest 1']);
  admit();
  expect(handled.splice(0)).toEqual(['createRequest 2', 'cancelRequest 2']);
  admit();
  expect([handled, lastingRoom.takenBytes]).toEqual([['createRequest 3'], 0]);
});

test('a watch stream whose delayed watch creations exceed its memory budget ends with an error that clients retry', () => {
  const { send } = stream();
  expect(() => Array.from({ length: 20 }, () => send('createRequest', 0n))).toThrow(
    expect.objectContaining({ code: 14 }),
  );
});
