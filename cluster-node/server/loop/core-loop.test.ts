import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import type { PaxosEntry, PeerMessage } from '../../shared/contract/cluster/peer.ts';
import type { PaxosCoreEffect, PaxosCoreInput } from '../../paxos/interface.ts';
import { EntryDamagedError } from '../../storage/errors.ts';
import { entryOf, log, persist, scripted, send, turn } from './loop-under-test.ts';

test('a message that reports a vote is sent only when the vote is on disk', async () => {
  const { loop, done } = scripted([[persist(1), send(2, 1), send(3, 0), persist(2), send(4, 2)]]);
  loop.submit({ kind: 'tick' });
  await turn();
  expect(done).toEqual(['send nack to 3', 'flush']);
  loop.submit({ kind: 'durable', upTo: 1 });
  await turn();
  expect(done).toEqual(['send nack to 3', 'flush', 'send nack to 2']);
  loop.submit({ kind: 'durable', upTo: 2 });
  await turn();
  expect(done.at(-1)).toBe('send nack to 4');
});

test('the Paxos core holds a proposal back for a batch only if another proposal follows at once', async () => {
  const { loop, gathering } = scripted([]);
  const own = { kind: 'propose', request: { origin: 1, boot: 1, sequence: 1 }, value: Uint8Array.of(1) } as const;
  const forwarded: PaxosCoreInput = { kind: 'message', from: 2, message: { ...own, kind: 'forward', hops: 0 } };
  for (const input of [own, forwarded, own, { kind: 'durable', upTo: 1 } as const, own]) loop.submit(input);
  await turn();
  expect(gathering).toEqual([true, true, false, false, false]);
});

test("messages to peers that depend on no disk write are sent before the node's own disk write starts", async () => {
  const done: string[] = [];
  const { loop } = scripted([[send(2, 0), persist(1)]], {
    peers: { send: (to) => done.push(`send to ${to}`), flush: () => done.push('sent') },
    log: { ...log, flush: () => done.push('write') },
  });
  loop.submit({ kind: 'link', member: 2, up: true });
  await turn();
  expect(done).toEqual(['send to 2', 'sent', 'write']);
});

test('decided entries are applied only after the next messages to peers are sent and the next disk write has started', async () => {
  const deliver = (slot: number): PaxosCoreEffect => ({ kind: 'deliver', entry: entryOf(slot) });
  const { loop, done, inputs } = scripted([[deliver(7), deliver(8), persist(1), send(2, 0)]]);
  loop.submit({ kind: 'link', member: 2, up: true });
  await turn();
  expect(done).toEqual(['send nack to 2', 'flush', 'apply 7', 'apply 8', 'applied 8']);
  expect(inputs.at(-1)).toEqual({ kind: 'applied', upTo: 8 });
});

test('an event of the Paxos core, such as a leader change, is reported only after all entries decided before it are applied', async () => {
  const configuration = firstConfiguration([]);
  const event: PaxosCoreEffect = { kind: 'event', event: { kind: 'configurationChanged', configuration, slot: 7 } };
  const { loop, done } = scripted([[{ kind: 'deliver', entry: entryOf(7) }, event]], {
    onEvent: ({ kind }) => done.push(kind),
  });
  loop.submit({ kind: 'link', member: 2, up: true });
  await turn();
  expect(done).toEqual(['apply 7', 'applied 7', 'configurationChanged']);
});

test('decided entries are applied before a snapshot replaces the state', async () => {
  const { loop, done } = scripted([[{ kind: 'deliver', entry: entryOf(7) }]], {
    onInstall: (slot) => done.push(`install ${slot}`),
  });
  loop.submit({ kind: 'link', member: 2, up: true });
  loop.submit({ kind: 'snapshotInstalled', barrier: null, slot: 20, configuration: firstConfiguration([]) });
  await turn();
  expect(done).toEqual(['apply 7', 'applied 7', 'install 20']);
});

test('a write to the Paxos log is marked as awaited only if a message to a peer or a decision depends on it', async () => {
  const awaited: boolean[] = [];
  let isAlone = false;
  const { loop } = scripted([[persist(1)], [persist(2), send(2, 2)], [persist(3)]], {
    log: { ...log, flush: (isAwaited) => awaited.push(isAwaited) },
    decidesAlone: () => isAlone,
  });
  loop.submit({ kind: 'link', member: 2, up: true });
  await turn();
  loop.submit({ kind: 'link', member: 2, up: false });
  await turn();
  loop.submit({ kind: 'durable', upTo: 2 });
  isAlone = true;
  await turn();
  expect(awaited).toEqual([false, true, true]);
});

test('the Paxos log records of one event loop iteration share one disk write', async () => {
  const { loop, done, records } = scripted([[persist(1)], [persist(2)], [persist(3)]]);
  for (let member = 1; member <= 3; member++) loop.submit({ kind: 'link', member, up: true });
  await turn();
  expect(records.map(({ sequence }) => sequence)).toEqual([1, 2, 3]);
  expect(done).toEqual(['flush']);
});

test('the loop that drives the Paxos core reports each processed timer tick as a sign of life, and none once it is stopped', async () => {
  let ticked = 0;
  const { loop } = scripted([], { onTicked: () => void ticked++ });
  loop.submit({ kind: 'tick' });
  await turn();
  expect(ticked).toBe(1);
  loop.stop();
  loop.submit({ kind: 'tick' });
  await turn();
  expect(ticked).toBe(1);
});

test('timer ticks in one event loop iteration reach the Paxos core as one, after the other inputs', async () => {
  const { loop, inputs } = scripted([]);
  loop.submit({ kind: 'tick' });
  loop.submit({ kind: 'tick' });
  loop.submit({ kind: 'link', member: 2, up: true });
  await turn();
  expect(inputs.map(({ kind }) => kind)).toEqual(['link', 'tick']);
});

test('the log record of how far slots are decided causes no disk write of its own, unless a message waits for it', async () => {
  const decided: PaxosCoreEffect = { kind: 'persist', sequence: 1, record: { kind: 'decided', upTo: 1 } };
  const { loop, done, records } = scripted([[decided], [send(2, 1)]]);
  loop.submit({ kind: 'tick' });
  await turn();
  expect(records).toEqual([]);
  expect(done).toEqual([]);
  loop.submit({ kind: 'tick' });
  await turn();
  expect(records).toHaveLength(1);
  expect(done).toEqual(['flush']);
  loop.stop();
});

test('a still unwritten record of how far slots are decided is appended to the write-ahead log when the node stops', async () => {
  const decided: PaxosCoreEffect = { kind: 'persist', sequence: 1, record: { kind: 'decided', upTo: 1 } };
  const { loop, records } = scripted([[decided]]);
  loop.submit({ kind: 'tick' });
  await turn();
  loop.stop();
  loop.stop();
  expect(records).toHaveLength(1);
});

test('decided entries are applied in order, and reported to the Paxos core as applied in the same event loop iteration', async () => {
  const deliver = (slot: number): PaxosCoreEffect => ({ kind: 'deliver', entry: entryOf(slot) });
  const { loop, done, inputs } = scripted([[deliver(1), deliver(2)]]);
  loop.submit({ kind: 'tick' });
  await turn();
  expect(done).toEqual(['apply 1', 'apply 2', 'applied 2']);
  expect(inputs).toEqual([{ kind: 'tick' }, { kind: 'applied', upTo: 2 }]);
});

test('of repeated prepares and promises that wait for a disk sync, only the highest ballot is kept for each member and part of the promise', async () => {
  const vote = (ballot: number, page: number): PaxosCoreEffect => ({
    kind: 'send',
    to: 2,
    message: { kind: 'promise', ballot, fromSlot: 1, page, last: page === 1, entries: [], faulty: [], decidedUpTo: 0 },
    afterDurable: 1,
  });
  const ask = (to: number, ballot: number): PaxosCoreEffect => ({
    kind: 'send',
    to,
    message: { kind: 'prepare', ballot, configId: 1, fromSlot: 1 },
    afterDurable: 1,
  });
  const left: string[] = [];
  const send = (to: number, message: PeerMessage) =>
    left.push(`${message.kind} ${'ballot' in message ? message.ballot : ''} to ${to}`);
  const repeated = Array.from({ length: 1000 }, () => [vote(1025, 0), vote(1025, 1), ask(2, 3), ask(3, 3)]).flat();
  const { loop } = scripted([[persist(1), ...repeated, vote(2049, 0), vote(1025, 0)]], {
    peers: { send, flush: () => {} },
  });
  loop.submit({ kind: 'tick' });
  await turn();
  loop.submit({ kind: 'durable', upTo: 1 });
  await turn();
  expect(left.sort()).toEqual(['prepare 3 to 2', 'prepare 3 to 3', 'promise 1025 to 2', 'promise 2049 to 2']);
});

test('a failure to read the Paxos log is reported, and the peer that asked for entries gets none', async () => {
  const readLog: PaxosCoreEffect = { kind: 'readLog', to: 2, fromSlot: 5, maxBytes: 100 };
  const readEntries = () => Promise.reject(new Error('damaged'));
  const { loop, done, inputs } = scripted([[readLog]], { log: { ...log, readEntries } });
  loop.submit({ kind: 'tick' });
  await turn();
  await turn();
  expect(done).toEqual(['unreadable: damaged']);
  expect(inputs.at(-1)).toEqual({ kind: 'logRead', to: 2, fromSlot: 5, entries: [], snapshotSlot: 0 });
});

test('a damaged log entry that a peer asks for is fatal to the node, unless a snapshot covers its slot', async () => {
  let newest = 4;
  const readEntries = () => Promise.reject(new EntryDamagedError(5, 'log, offset 8'));
  const readLog: PaxosCoreEffect = { kind: 'readLog', to: 2, fromSlot: 5, maxBytes: 100 };
  const { loop, done, inputs } = scripted([[readLog], [readLog]], {
    log: { ...log, readEntries },
    snapshotSlot: () => newest,
  });
  loop.submit({ kind: 'tick' });
  await turn();
  expect(done).toEqual(['damaged: slot 5']);
  expect(inputs).toHaveLength(1);
  newest = 5;
  loop.submit({ kind: 'tick' });
  await turn();
  await turn();
  expect(done.at(-1)).toMatch(/^unreadable: log, offset 8: /);
  expect(inputs.at(-1)).toMatchObject({ kind: 'logRead', entries: [], snapshotSlot: 5 });
});

test('a lagging peer is pointed to the snapshot only if the log cannot return the entry that it asks for', async () => {
  let entries = [entryOf(5)];
  const readEntries = () => Promise.resolve(entries);
  const readLog: PaxosCoreEffect = { kind: 'readLog', to: 2, fromSlot: 5, maxBytes: 100 };
  const { loop, inputs } = scripted([[readLog], [], [readLog]], {
    log: { ...log, readEntries },
    snapshotSlot: () => 60,
  });
  loop.submit({ kind: 'tick' });
  await turn();
  expect(inputs.at(-1)).toMatchObject({ kind: 'logRead', entries, snapshotSlot: 0 });
  // After a restart a snapshot may reach further than the decided slot recorded on disk.
  entries = [];
  loop.submit({ kind: 'tick' });
  await turn();
  expect(inputs.at(-1)).toMatchObject({ kind: 'logRead', entries, snapshotSlot: 60 });
});

test('a lagging member that is offered the snapshot gets no log entries with the offer', async () => {
  const readLog: PaxosCoreEffect = { kind: 'readLog', to: 2, fromSlot: 5, maxBytes: 100 };
  const { loop, inputs } = scripted([[readLog]], {
    log: { ...log, readEntries: () => Promise.resolve([entryOf(5)]) },
    snapshotSlot: () => 60,
    offersSnapshot: (to, fromSlot) => to === 2 && fromSlot === 5,
  });
  loop.submit({ kind: 'tick' });
  await turn();
  expect(inputs.slice(1)).toEqual([{ kind: 'logRead', to: 2, fromSlot: 5, entries: [], snapshotSlot: 60 }]);
});

test('timer ticks and peer messages are handled while a slow log entry is being applied, but a membership change waits for it', async () => {
  const deliver = (slot: number): PaxosCoreEffect => ({ kind: 'deliver', entry: entryOf(slot) });
  const member = { memberSlot: 1, nodeId: 'n-test0001', name: 'a', address: 'a', peerPort: 1, clientPort: 2 };
  const configuration = firstConfiguration([member]);
  const changed: PaxosCoreEffect = { kind: 'event', event: { kind: 'configurationChanged', configuration, slot: 3 } };
  let nowMs = 0;
  let isLong = true;
  const { loop, done } = scripted([[deliver(1), deliver(2), deliver(3), changed], [send(2, 0)]], {
    nowMs: () => nowMs++,
    apply: (slot) => (slot === 2 && isLong ? 'unfinished' : null),
    onEvent: ({ kind }) => done.push(kind),
  });
  loop.submit({ kind: 'tick' });
  await turn();
  loop.submit({ kind: 'tick' });
  await turn();
  expect([...new Set(done)]).toEqual(['applied 1', 'send nack to 2']);
  // Watchers are told after each turn of the long entry.
  expect(done.filter((what) => what === 'applied 1').length).toBeGreaterThan(2);
  isLong = false;
  await turn();
  await turn();
  expect(done.slice(-3)).toEqual(['applied 2', 'applied 3', 'configurationChanged']);
});

/** Its entries end only when the test allows it, and each step takes a whole turn. */
function slowlyApplying(entries: readonly PaxosEntry[]) {
  const machine = { nowMs: 0, endsUpTo: 0, begun: 0, isSettled: true, onEnd: () => {} };
  const apply = (slot: number) => {
    machine.begun = slot;
    machine.isSettled = slot <= machine.endsUpTo;
    if (machine.isSettled) machine.onEnd();
    else machine.nowMs += 10;
    return machine.isSettled ? null : ('unfinished' as const);
  };
  const effects = entries.map((entry): PaxosCoreEffect => ({ kind: 'deliver', entry }));
  const { loop } = scripted([effects], { nowMs: () => machine.nowMs, apply });
  loop.submit({ kind: 'tick' });
  return { loop, machine };
}

test.for([
  { slots: 65_536, valueBytes: 1 },
  { slots: 64, valueBytes: 2 ** 20 },
])(
  '$slots decided but unapplied entries of $valueBytes bytes make the node count as backlogged, until one is applied',
  async ({ slots, valueBytes }) => {
    const value = new Uint8Array(valueBytes);
    const digest = crc32(value);
    const { loop, machine } = slowlyApplying(
      Array.from({ length: slots }, (_, at) => ({ slot: at + 1, ballot: 1025, value, digest })),
    );
    await turn();
    expect(loop.isBacklogged).toBe(true);
    machine.endsUpTo = 1;
    await turn();
    expect(loop.isBacklogged).toBe(false);
    machine.endsUpTo = slots;
    loop.stop();
  },
);

test('clients that wait for a slow log entry resume before the next entry is applied, and a stopping node finishes an entry that it has begun', async () => {
  const { loop, machine } = slowlyApplying([entryOf(1), entryOf(2)]);
  await turn();
  machine.endsUpTo = 1;
  await new Promise<void>((resolve) => (machine.onEnd = resolve));
  expect(machine).toMatchObject({ begun: 1, isSettled: true });
  await turn();
  expect(machine).toMatchObject({ begun: 2, isSettled: false });
  machine.endsUpTo = 2;
  loop.stop();
  expect(machine.isSettled).toBe(true);
});

test('once stopped, the loop that drives the Paxos core takes no input and sends no message that was waiting for the disk', async () => {
  const { loop, done, inputs } = scripted([[persist(1), send(2, 1)]]);
  loop.submit({ kind: 'tick' });
  await turn();
  loop.stop();
  loop.submit({ kind: 'durable', upTo: 1 });
  await turn();
  expect(inputs).toHaveLength(1);
  expect(done).toEqual(['flush']);
});
