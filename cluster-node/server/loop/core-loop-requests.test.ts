/** What the loop owes to clients: reads, reserved slots, results and refusals. */
import { expect, test } from 'vitest';
import { setInvariantHandler } from '../../shared/basics/invariant.ts';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import type { AppliedEntry } from '../../kv/machine.ts';
import type { PaxosCoreEffect } from '../../paxos/interface.ts';
import { entryOf, log, persist, scripted, send, turn } from './loop-under-test.ts';

const request = (sequence: number) => ({ origin: 1, boot: 1, sequence });
const deliver = (slot: number): PaxosCoreEffect => ({ kind: 'deliver', entry: entryOf(slot) });
const link = { kind: 'link', member: 2, up: true } as const;

/** The invariants that the loop reports as violated while `work` runs. */
async function violationsOf(work: () => Promise<unknown>): Promise<string[]> {
  const invariants: string[] = [];
  const previous = setInvariantHandler(({ invariant }) => void invariants.push(invariant));
  await work().finally(() => setInvariantHandler(previous));
  return invariants;
}

test('further reads stop sharing a read index request just before the Paxos core starts on it, not when it is answered', async () => {
  const reported: string[] = [];
  const { loop, inputs } = scripted([[], [], [{ kind: 'readReady', request: request(1), readSlot: 7 }]], {
    onReadTaken: () => reported.push(`taken after ${inputs.length} inputs`),
    onReadReady: ({ sequence }, slot) => reported.push(`read ${sequence} waits for ${slot}`),
  });
  loop.submit(link);
  loop.submit({ kind: 'read', request: request(1) });
  await turn();
  expect(reported).toEqual(['taken after 1 inputs']);
  loop.submit(link);
  await turn();
  expect(reported).toEqual(['taken after 1 inputs', 'read 1 waits for 7']);
});

test('the value for a reserved log slot is built when the Paxos core offers the slot, and is proposed in the same event loop iteration', async () => {
  const offer = (sequence: number): PaxosCoreEffect => ({ kind: 'slotReserved', request: request(sequence), slot: 8 });
  const { loop, inputs, done } = scripted([[], [], [deliver(7)], [offer(2)]]);
  for (const sequence of [1, 2])
    loop.reserve(request(sequence), () => {
      done.push(`make ${sequence}`);
      return Uint8Array.of(sequence);
    });
  loop.submit(link);
  await turn();
  expect(inputs.slice(0, 2)).toEqual([1, 2].map((sequence) => ({ kind: 'reserve', request: request(sequence) })));
  expect(done).toEqual(['apply 7', 'applied 7']);
  loop.submit(link);
  await turn();
  expect(done).toEqual(['apply 7', 'applied 7', 'make 2']);
  expect(inputs.at(-1)).toEqual({ kind: 'fill', request: request(2), value: Uint8Array.of(2) });
});

test.for<[string, PaxosCoreEffect]>([
  ['filled', { kind: 'slotReserved', request: request(1), slot: 7 }],
  ['refused', { kind: 'refuse', request: request(1), reason: 'noLeader' }],
])('offering a second log slot to a write whose slot reservation was %s violates an invariant', async ([, first]) => {
  const { loop } = scripted([[first, { kind: 'slotReserved', request: request(1), slot: 8 }]]);
  loop.reserve(request(1), () => Uint8Array.of(1));
  expect(await violationsOf(turn)).toEqual(['a reservation is offered one slot']);
});

test('a reserved log slot that is offered at a timer tick is filled in the same event loop iteration, before its client can disconnect', async () => {
  const { loop, inputs } = scripted([[], [{ kind: 'slotReserved', request: request(1), slot: 8 }]]);
  loop.reserve(request(1), () => Uint8Array.of(1));
  loop.submit({ kind: 'tick' });
  await turn();
  expect(inputs.map(({ kind }) => kind)).toEqual(['reserve', 'tick', 'fill']);
});

test('the Paxos core is told once that a request is abandoned, and not after the node has stopped', async () => {
  const { loop, inputs } = scripted([]);
  const abandon = (sequence: number) => ({ kind: 'abandon', request: request(sequence) }) as const;
  for (const input of [abandon(1), link]) {
    loop.submit(input);
    await turn();
  }
  loop.submit(abandon(2));
  loop.stop();
  await turn();
  expect(inputs).toEqual([abandon(1), link]);
});

test('the loop that drives the Paxos core reports a refused request differently from one whose outcome is unknown', async () => {
  const reported: string[] = [];
  const effects: PaxosCoreEffect[] = [
    { kind: 'refuse', request: request(1), reason: 'busy' },
    { kind: 'lost', request: request(2) },
    { kind: 'fetchSnapshot', from: 3, slot: 40 },
  ];
  const { loop } = scripted([effects], {
    onRefused: ({ sequence }, reason) => reported.push(`${sequence} ${reason}`),
    onLost: ({ sequence }) => reported.push(`${sequence} lost`),
    onFetchSnapshot: (from, slot) => reported.push(`fetch ${slot} from ${from}`),
  });
  loop.submit(link);
  await turn();
  expect(reported).toEqual(['1 busy', '2 lost', 'fetch 40 from 3']);
});

test('a log entry that takes several steps to apply is applied once, and its result is reported only when it is finished', async () => {
  const result = { request: request(1) } as AppliedEntry;
  const steps = ['unfinished' as const, 'unfinished' as const, result, null];
  const reported: unknown[] = [];
  const { loop, done } = scripted([[deliver(1), deliver(2)]], {
    apply: (slot) => (reported.push(slot), steps.shift() ?? null),
    onApplied: (applied) => reported.push(applied),
  });
  loop.submit(link);
  await turn();
  loop.submit(link);
  await turn();
  expect(reported).toEqual([1, 1, 1, result, 2]);
  expect(done).toEqual(['applied 2']);
});

test('the Paxos core and waiting reads are notified only of slots that are completely applied', async () => {
  let nowMs = 0;
  const { loop, inputs, done } = scripted([[deliver(7), deliver(8), deliver(9)]], {
    nowMs: () => (nowMs += 10),
    apply: (slot) => (slot === 8 && done.length < 2 ? 'unfinished' : null),
  });
  loop.submit(link);
  for (let iterations = 0; iterations < 3; iterations++) await turn();
  expect(done).toEqual(['applied 7', 'applied 7', 'applied 8', 'applied 9']);
  expect(inputs.slice(1)).toEqual([7, 8, 9].map((upTo) => ({ kind: 'applied', upTo })));
});

test('a decided value that was corrupted in memory violates an invariant before it is applied', async () => {
  const entry = { ...entryOf(7), value: Uint8Array.of(0) };
  const { loop } = scripted([[deliver(6), { kind: 'deliver', entry }]]);
  loop.submit(link);
  expect(await violationsOf(turn)).toEqual(['a chosen value in memory matches its checksum']);
});

test.for(['in its turn', 'before a snapshot'])(
  'a node that stops while it applies a log entry (%s) applies no further entry and installs no snapshot',
  async (when) => {
    const applied: number[] = [];
    const { loop, inputs, done } = scripted([[deliver(1), deliver(2)]], {
      apply: (slot) => (applied.push(slot), loop.stop(), null),
      onInstall: () => done.push('install'),
    });
    loop.submit(link);
    if (when === 'before a snapshot')
      loop.submit({ kind: 'snapshotInstalled', barrier: null, slot: 20, configuration: firstConfiguration([]) });
    await turn();
    expect({ applied, inputs, done }).toEqual({ applied: [1], inputs: [link], done: [] });
  },
);

test('a snapshot is installed only after all decided entries are applied, however long they take', async () => {
  let [nowMs, steps] = [0, 0];
  const { loop, done } = scripted([[deliver(1), deliver(2), deliver(3)]], {
    nowMs: () => (nowMs += 10),
    apply: () => (++steps % 4 === 0 ? null : 'unfinished'),
    onInstall: () => done.push(`install after ${steps} steps`),
  });
  loop.submit(link);
  await turn();
  loop.submit({ kind: 'snapshotInstalled', barrier: null, slot: 20, configuration: firstConfiguration([]) });
  await turn();
  expect(done.slice(-2)).toEqual(['applied 3', 'install after 12 steps']);
});

test('a snapshot is installed only after the decided entries that were queued behind a slow entry are applied too', async () => {
  let [nowMs, isLong] = [0, true];
  const event: PaxosCoreEffect = { kind: 'event', event: { kind: 'leaderChanged', leader: 2, ballot: 1026 } };
  const { loop, done } = scripted([[deliver(1), deliver(2)], [event]], {
    nowMs: () => (nowMs += 10),
    apply: () => (isLong ? 'unfinished' : null),
    onInstall: () => done.push('install'),
  });
  loop.submit(link);
  await turn();
  isLong = false;
  loop.submit(link);
  loop.submit({ kind: 'snapshotInstalled', barrier: null, slot: 20, configuration: firstConfiguration([]) });
  await turn();
  expect(done.slice(-3)).toEqual(['applied 1', 'applied 2', 'install']);
});

test('a log entry that is applied in several steps is not applied again if its last step stops the node', async () => {
  let steps = 0;
  const { loop } = scripted([[deliver(1)]], { apply: () => (++steps === 1 ? 'unfinished' : (loop.stop(), null)) });
  loop.submit(link);
  await turn();
  expect(steps).toBe(2);
});

test('each record that the Paxos core wants persisted is appended to the write-ahead log once, in order', async () => {
  const { loop, records } = scripted([[persist(1)], [persist(2), persist(3)]]);
  for (let iterations = 0; iterations < 3; iterations++) {
    loop.submit(link);
    await turn();
  }
  loop.stop();
  expect(records.map(({ sequence }) => sequence)).toEqual([1, 2, 3]);
});

test("an acceptor's vote is sent once, and immediately if it is already on disk", async () => {
  const { loop, done } = scripted([[send(2, 1)], [], [], [send(3, 2), send(4, 3)]], { log });
  for (const input of [link, { kind: 'durable', upTo: 2 }, { kind: 'durable', upTo: 1 }, link] as const) {
    loop.submit(input);
    await turn();
  }
  expect(done).toEqual(['send nack to 2', 'send nack to 3']);
});
