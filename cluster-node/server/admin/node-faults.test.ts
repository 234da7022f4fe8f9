import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { NodeFaultLease, Link } from '../../shared/contract/faults/fault.ts';
import { LinkFaultFilter } from '../peer/link-filter.ts';
import { DiskFaultGate } from '../../storage/disk-gate.ts';
import { NodeFaults } from './node-faults.ts';

let nowMs = 0;
let ended: string[] = [];
let filter: LinkFaultFilter;
let gate: DiskFaultGate;
let faults: NodeFaults;
let draws: number[] = [];
const downtime = { arm: vi.fn(), endProcess: vi.fn() };

beforeEach(() => {
  vi.useFakeTimers();
  nowMs = 1000;
  ended = [];
  filter = new LinkFaultFilter(1);
  gate = new DiskFaultGate();
  faults = new NodeFaults({
    filter,
    clients: { add: vi.fn() },
    gate,
    downtime,
    random: () => draws.shift() ?? 0.5,
    nowMs: () => nowMs,
    onEnd: (id, reason) => ended.push(`${id} ${reason}`),
  });
});
afterEach(() => {
  faults.close();
  vi.useRealTimers();
});

function pass(ms: number): void {
  nowMs += ms;
  vi.advanceTimersByTime(ms);
}

const cut = (faultId: string, ttlMs: number, ...links: [number, number][]): NodeFaultLease => ({
  faultId,
  fault: { kind: 'partition', links: links.map(([from, to]): Link => ({ from, to })) },
  ttlMs,
});

test('an injected network partition cuts only the named links, in the named direction', () => {
  faults.inject(cut('f-00000001', 1000, [1, 2], [3, 1], [2, 3]));
  expect([filter.dropsTo(2), filter.dropsTo(3)]).toEqual([true, false]);
  expect([filter.dropsFrom(3), filter.dropsFrom(2)]).toEqual([true, false]);
  expect(faults.list()).toMatchObject([{ faultId: 'f-00000001', droppedMessages: 2, remainingMs: 1000 }]);
});

test('an injected fault ends by itself when it is not renewed in time', () => {
  faults.inject(cut('f-00000001', 1000, [1, 2]));
  pass(999);
  expect(filter.dropsTo(2)).toBe(true);
  pass(1);
  expect(filter.dropsTo(2)).toBe(false);
  expect(ended).toEqual(['f-00000001 expired']);
  expect(faults.list()).toEqual([]);
});

test('an injected fault ends at its deadline even when its timer is late', () => {
  faults.inject(cut('f-00000001', 1000, [1, 2]));
  nowMs += 1000;
  expect(filter.dropsTo(2)).toBe(false);
});

test('injecting a fault with the same ID again extends its deadline, replaces the links it cuts and keeps its count of dropped messages', () => {
  faults.inject(cut('f-00000001', 1000, [1, 2]));
  filter.dropsTo(2);
  pass(900);
  expect(faults.inject(cut('f-00000001', 1000, [1, 3]))).toMatchObject({ droppedMessages: 1, remainingMs: 1000 });
  pass(900);
  expect([filter.dropsTo(2), filter.dropsTo(3)]).toEqual([false, true]);
  expect(ended).toEqual([]);
});

test('a link between nodes that several injected faults cut stays cut until the last of them ends', () => {
  faults.inject(cut('f-00000001', 500, [1, 2]));
  faults.inject(cut('f-00000002', 1000, [1, 2], [1, 2]));
  expect(filter.dropsTo(2)).toBe(true);
  expect(faults.list().map((fault) => fault.droppedMessages)).toEqual([1, 1]);
  pass(500);
  expect(filter.dropsTo(2)).toBe(true);
  expect(faults.heal('f-00000002')).toBe(true);
  expect(faults.heal('f-00000002')).toBe(false);
  expect(filter.dropsTo(2)).toBe(false);
  expect(ended).toEqual(['f-00000001 expired', 'f-00000002 healed']);
});

const faultId = 'f-00000001';
const links = [
  { from: 1, to: 2 },
  { from: 2, to: 1 },
];
const inject = (fault: NodeFaultLease['fault']) => faults.inject({ faultId, fault, ttlMs: 60_000 });

test('with injected packet loss only the sending node drops messages, so that the loss ratio is not applied twice', () => {
  inject({ kind: 'lossyLinks', links, lossRatio: 0.3 });
  draws = [0.29, 0.3, 0];
  expect([filter.dropsTo(2), filter.dropsTo(2), filter.dropsFrom(2)]).toEqual([true, false, false]);
  expect(faults.list()).toMatchObject([{ droppedMessages: 1, hasBitten: true }]);
});

test('a link with injected latency keeps messages in order in spite of jitter, and ending the fault sends the delayed messages', () => {
  inject({ kind: 'slowLinks', links, delayMs: 100, jitterMs: 50 });
  const sent: string[] = [];
  const send = (name: string) => filter.delay(2, 10, () => sent.push(name));
  draws = [1, 0];
  send('150 ms');
  send('50 ms');
  pass(149);
  expect(sent).toEqual([]);
  send('last');
  pass(1);
  expect(sent).toEqual(['150 ms', '50 ms']);
  expect([filter.delaysTo(2), filter.delaysTo(3)]).toEqual([true, false]);
  faults.heal(faultId);
  expect([sent.at(-1), filter.delaysTo(2)]).toEqual(['last', false]);
});

test('a link with injected latency buffers only a limited number of bytes of delayed messages', () => {
  inject({ kind: 'slowLinks', links, delayMs: 100, jitterMs: 0 });
  const send = vi.fn();
  for (let count = 0; count < 100; count++) filter.delay(2, 2 ** 20, send);
  pass(100);
  expect(send).toHaveBeenCalledTimes(32);
});

test('ending an injected disk stall lets the waiting disk write proceed', async () => {
  inject({ kind: 'stalledDisk' });
  const written = vi.fn();
  const writing = gate.pass().then(written);
  await vi.advanceTimersByTimeAsync(100);
  expect(written).not.toHaveBeenCalled();
  faults.heal(faultId);
  await writing;
  expect(gate.isOpen).toBe(true);
});

test("an injected kill does not end the node's process if the time for its restart cannot be stored", () => {
  downtime.arm.mockImplementationOnce(() => {
    throw new Error('no space');
  });
  expect(() => inject({ kind: 'kill' })).toThrow('no space');
  expect(downtime.endProcess).not.toHaveBeenCalled();
  expect(faults.list()).toEqual([]);
});
