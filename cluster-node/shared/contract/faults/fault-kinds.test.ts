/** The limits of faults as nodes enforce them. Each is tried from both sides. */
import { expect, it } from 'vitest';
import { faultEndsProcess, faultLeaseSchema, faultSchema, MAX_NODE_PAUSE_MS, nodeFaultSchema } from './fault.ts';

const links = [{ from: 1, to: 2 }];
const isTaken = (fault: object) => nodeFaultSchema.safeParse({ links, delayMs: 5, jitterMs: 5, ...fault }).success;
const around = (min: number, max: number, step = 1) => [min - step, min, max, max + step];

it.each<[kind: string, field: string, min: number, max: number]>([
  ['slowLinks', 'delayMs', 1, 10_000],
  ['slowLinks', 'jitterMs', 0, 10_000],
  ['lossyLinks', 'lossRatio', 0.01, 0.99],
  ['slowDisk', 'delayMs', 1, 10_000],
  ['starvedCpu', 'cpuRatio', 0.02, 0.9],
  ['crashLoop', 'upMs', 100, 60_000],
])('the fault %s accepts %s from %d to %d', (kind, field, min, max) => {
  const step = max < 1 ? 0.001 : 1;
  expect(around(min, max, step).map((value) => isTaken({ kind, [field]: value }))).toEqual([false, true, true, false]);
});

it('an injected network partition may cut 1 to 1,000 links, between the member numbers 1 to 1,023', () => {
  const cuts = (some: object[]) => isTaken({ kind: 'partition', links: some });
  const answers = [
    around(1, 1000).map((length) => cuts(Array.from({ length }, () => ({ from: 1, to: 2 })))),
    around(1, 1023).map((from) => cuts([{ from, to: 2 }])),
    around(1, 1023).map((to) => cuts([{ from: 2, to }])),
  ];
  for (const taken of answers) expect(taken).toEqual([false, true, true, false]);
});

it("an injected fault's time to live is 100 ms to an hour, and an injected process pause under systemd lasts at most 15 s", () => {
  const leases = (ttlMs: number) =>
    faultLeaseSchema.safeParse({ faultId: 'f-00000001', fault: { kind: 'kill' }, ttlMs });
  expect(around(100, 3_600_000).map((ttlMs) => leases(ttlMs).success)).toEqual([false, true, true, false]);
  expect(MAX_NODE_PAUSE_MS).toEqual({ home: 3_600_000, system: 15_000 });
});

it('a fault injection with a missing setting or a fraction of a millisecond is refused', () => {
  expect([{ kind: 'crashLoop' }, { kind: 'crashLoop', upMs: 100.5 }].map(isTaken)).toEqual([false, false]);
});

it('a process pause is a valid fault to inject, but a node refuses a request to inject it into itself', () => {
  expect([faultSchema.safeParse({ kind: 'pause' }).success, isTaken({ kind: 'pause' })]).toEqual([true, false]);
});

it("of the injectable faults, only stop, kill, crash loop, power cut and failing disk end the node's process", () => {
  const ending = ['stop', 'kill', 'crashLoop', 'powerCut', 'failingDisk'] as const;
  const others = ['partition', 'pause', 'slowDisk', 'stalledDisk', 'fullDisk', 'starvedCpu'] as const;
  expect([...ending, ...others].filter(faultEndsProcess)).toEqual(ending);
});
