import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ByteAccount, ByteBudget } from '../../accounting/byte-budget.ts';
import { WatchEventBuffer } from './watch-event-buffer.ts';

const ROOM_BYTES = 1 << 20;
const LARGE_CROWD = 1000;

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout'] }));
afterEach(() => void vi.useRealTimers());

function setUp() {
  const room = new ByteAccount(new ByteBudget(ROOM_BYTES));
  const bidiCall = { room, unsentBytes: 0, hasRoomFor: (_: number, bytes: number) => room.has(bytes) };
  const held = new WatchEventBuffer({ bidiCall, onRoundEnded: () => undefined });
  const sent: string[] = [];
  const watcher = (name: string) => {
    const recipient = {
      sendEvents: (header: Uint8Array, events: Uint8Array) => {
        bidiCall.unsentBytes += events.length;
        sent.push(`${name} ${header[0]}: ${Buffer.from(events).toString().replaceAll(' ', '')}`);
      },
      hold: (revision: number, events: string) =>
        held.hold(recipient, { header: Uint8Array.of(revision), events: Buffer.from(events) }, LARGE_CROWD),
    };
    return recipient;
  };
  return { room, bidiCall, held, sent, watcher };
}

test('the watch buffer sends the first event at once, and later events together after a pause', async () => {
  const { sent, watcher, room } = setUp();
  const [a, b] = [watcher('a'), watcher('b')];
  a.hold(1, 'x');
  await vi.advanceTimersByTimeAsync(0);
  a.hold(2, 'y');
  b.hold(2, 'v');
  a.hold(3, 'z');
  b.hold(3, 'w');
  await vi.advanceTimersByTimeAsync(49);
  expect(sent).toEqual(['a 1: x']);
  await vi.advanceTimersByTimeAsync(51);
  a.hold(4, 'q');
  await vi.advanceTimersByTimeAsync(0);
  expect(sent).toEqual(['a 1: x', 'a 3: yz', 'b 3: vw', 'a 4: q']);
  expect(room.has(ROOM_BYTES)).toBe(true);
});

test('the buffer of watch events sends a batch early when it reaches the size limit', () => {
  const { sent, watcher } = setUp();
  const a = watcher('a');
  for (const revision of [1, 2, 3]) a.hold(revision, `${revision}`.padEnd(30_000));
  expect(sent).toEqual(['a 2: 12']);
});

test('the buffer of watch events stops sending batches to a client that does not read, until it reads', async () => {
  const { sent, watcher, held, bidiCall } = setUp();
  for (const name of 'abc') watcher(name).hold(1, 'x'.padEnd(150_000));
  await vi.advanceTimersByTimeAsync(1000);
  expect(sent).toHaveLength(2);
  bidiCall.unsentBytes = 0;
  held.onDrained();
  expect(sent).toHaveLength(3);
});

test('buffered watch events are not sent while the memory budget is used up, and an ended watcher frees the memory of its events', async () => {
  const { sent, watcher, held } = setUp();
  const [a, b] = [watcher('a'), watcher('b')];
  expect([a.hold(1, 'x'.padEnd(400_000)), b.hold(1, 'y'.padEnd(400_000))]).toEqual([true, true]);
  expect(watcher('c').hold(1, 'z'.padEnd(400_000))).toBe(false);
  await vi.advanceTimersByTimeAsync(100);
  expect(sent).toEqual([]);
  held.drop(a);
  await vi.advanceTimersByTimeAsync(100);
  expect(sent).toEqual(['b 1: y']);
});
