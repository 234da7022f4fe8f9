import { createHook } from 'node:async_hooks';
import { expect, onTestFinished, test } from 'vitest';
import { WarmUpCluster } from './scratch-cluster.ts';
import { JitWarmUp } from './warm-up.ts';

interface Host {
  readonly isServing?: (nowMs: number) => boolean;
  readonly hasCapacity?: (nowMs: number) => boolean;
  /** The share of a core that real work uses. */
  readonly load?: number;
  readonly cpuMsPerWrite?: number;
}

/** Returns the times at which the scratch database changed. */
async function warmUpOn({ isServing = () => false, hasCapacity = () => true, load = 0, cpuMsPerWrite = 50 }: Host) {
  const writtenAtMs: number[] = [];
  let nowMs = 0;
  let writes = 0;
  const cpuMs = () => nowMs * load + writes * cpuMsPerWrite;
  const sleep = async (ms: number) => {
    const revision = Math.max(1, ...(warmUp.scratch?.nodes.map(({ port }) => port.machine.revision) ?? []));
    if (revision - 1 > writes) writtenAtMs.push(nowMs);
    writes = revision - 1;
    nowMs += ms;
  };
  const conditions = { isServing: () => isServing(nowMs), hasCapacity: () => hasCapacity(nowMs) };
  const warmUp: JitWarmUp = new JitWarmUp(conditions, { nowMs: () => nowMs, cpuMs, sleep });
  const outcome = await warmUp.run();
  return { ...outcome, scratch: warmUp.scratch, writtenAtMs, endMs: nowMs, cpuMs: cpuMs() };
}

test('the JIT warm-up completes in the gaps between ten real requests per second', { timeout: 60_000 }, async () => {
  const isServing = (nowMs: number) => nowMs % 100 < 20;
  const { isComplete, writtenAtMs } = await warmUpOn({ isServing, load: 0.05, cpuMsPerWrite: 1 });
  expect(isComplete).toBe(true);
  expect(writtenAtMs.length).toBeGreaterThan(100);
  expect(writtenAtMs.filter((atMs) => atMs < 5000 || isServing(atMs))).toEqual([]);
});

test.for<[string, Host]>([
  ['requests are always in progress', { isServing: () => true }],
  ['the node is busy', { load: 0.3 }],
  ['the host is busy', { hasCapacity: () => false }],
  ['the host is busy every other second', { hasCapacity: (nowMs) => nowMs % 2000 < 1000 }],
])("a node's JIT warm-up gives up without starting if %s", async ([, host]) => {
  const { scratch, endMs } = await warmUpOn(host);
  expect(scratch).toBeNull();
  expect(endMs).toBeLessThan(30_000);
});

test("a node's JIT warm-up pauses while the host is busy", async () => {
  const { writtenAtMs } = await warmUpOn({ hasCapacity: (nowMs) => nowMs < 10_000 || nowMs > 20_000 });
  expect(new Set(writtenAtMs.map((atMs) => Math.floor(atMs / 10_000)))).toEqual(new Set([0, 2]));
});

test("a node's JIT warm-up uses a fifth of a slow CPU core, and still ends within 30 s", async () => {
  const { isComplete, cpuMs, endMs } = await warmUpOn({});
  expect(isComplete).toBe(false);
  expect(cpuMs / (endMs - 5000)).toBeCloseTo(0.2, 1);
  expect(endMs).toBeLessThan(30_000);
});

test("a node's JIT warm-up opens no file, socket or thread", async () => {
  const resources = new Set<string>();
  const hook = createHook({ init: (_, type) => void resources.add(type) }).enable();
  await warmUpOn({}).finally(() => hook.disable());
  expect(resources).toContain('Immediate');
  expect([...resources].filter((type) => /^(FS|FILE|TCP|UDP|PIPE|TLS|WORKER)/.test(type))).toEqual([]);
});

test("a node's JIT warm-up leaves no trace in the data or the metrics of the real nodes in the process", async () => {
  const tracesIn = (cluster: WarmUpCluster | null) =>
    cluster?.nodes.flatMap(({ port: { machine, meter } }) => [
      machine.revision > 1,
      meter.totals().receivedBytes > 0,
      [...meter.methods.values()].some(({ started }) => started > 0),
    ]);
  const bystanders = new WarmUpCluster();
  onTestFinished(() => bystanders.close());
  const { scratch } = await warmUpOn({});
  expect(new Set(tracesIn(scratch))).toEqual(new Set([true]));
  expect(new Set(tracesIn(bystanders))).toEqual(new Set([false]));
});
