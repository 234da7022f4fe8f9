import { expect, test } from 'vitest';
import { Prober, type ProbeTarget } from './prober.ts';
import type { ProbeFailure } from './probes.ts';

const STEP_MS = 250;

/** One path, whose turn comes every three seconds. */
function scene(watched: readonly string[] = []) {
  const world = {
    nowMs: 0,
    result: 'ok' as 'ok' | ProbeFailure | null,
    tookMs: 0,
    target: { memberSlot: 2, nodeId: 'n-2', address: 'db2', clientPort: 2379, counts: 'always' } as ProbeTarget,
    watched,
    calls: 0,
  };
  let running: { endsAtMs: number; end: () => void }[] = [];
  const prober = new Prober({
    call: () =>
      new Promise((resolve) => {
        const { result } = world;
        world.calls += 1;
        running.push({ endsAtMs: world.nowMs + world.tookMs, end: () => resolve(result) });
      }),
    nowMs: () => world.nowMs,
    watched,
    onWatched: (now) => (world.watched = now),
  });
  const after = async (ms: number, stepMs = STEP_MS) => {
    for (const endMs = world.nowMs + ms; world.nowMs < endMs; world.nowMs += stepMs) {
      prober.poll([world.target], () => world.nowMs % 3000 === 0);
      for (const { endsAtMs, end } of running) if (endsAtMs <= world.nowMs) end();
      running = running.filter(({ endsAtMs }) => endsAtMs > world.nowMs);
      await Promise.resolve();
    }
    return prober.paths[0]?.state;
  };
  return { world, prober, after };
}

test("the network path to a node's client port counts as broken after some seconds of failed probes, and as ok after one success", async () => {
  const { world, prober, after } = scene();
  expect(await after(9000)).toBe('ok');
  expect(world.calls).toBe(3);
  Object.assign(world, { result: 'dropped', tookMs: 2000 });
  expect([await after(3000), prober.isInDoubt]).toEqual(['ok', true]);
  expect([await after(1500), prober.isInDoubt]).toEqual(['dropped', false]);
  Object.assign(world, { result: 'ok', tookMs: 0 });
  expect(await after(2500)).toBe('ok');
});

test("one failed probe does not mark the path to a node's client port as broken, even if the probing process slept through it", async () => {
  const { world, after } = scene();
  await after(3000);
  Object.assign(world, { result: 'unanswered', tookMs: 2000 });
  await after(STEP_MS, 60_000);
  world.result = 'ok';
  expect(await after(STEP_MS)).toBe('ok');
});

test('a client port that was never reachable is not reported as broken and is rarely probed, unless a certificate has expired', async () => {
  const { world, prober, after } = scene();
  world.result = 'rejected';
  expect([await after(600_000), prober.isInDoubt]).toEqual(['notWatched', false]);
  expect(world.calls).toBeLessThan(20);
  world.result = 'expired';
  expect(await after(61_000)).toBe('expired');
});

test('the prober of client ports remembers across a restart that a port was reachable, but not across an address change', async () => {
  const first = scene();
  await first.after(1000);
  const again = scene(first.world.watched);
  again.world.result = 'rejected';
  expect(await again.after(4000)).toBe('rejected');
  again.world.target = { ...again.world.target, address: 'db4' };
  expect(await again.after(4000)).toBe('notWatched');
});

test("failed probes of a node's client port do not count while that node is down or out of contact, nor afterwards", async () => {
  const { world, after } = scene();
  await after(3000);
  Object.assign(world, { result: 'dropped', tookMs: 2000 });
  expect(await after(5000)).toBe('dropped');
  for (const counts of ['skip', 'ifOk'] as const) {
    world.target = { ...world.target, counts };
    expect(await after(10_000)).toBe('untried');
  }
  world.target = { ...world.target, counts: 'always' };
  expect(await after(2500)).toBe('untried');
});

test("a probe of a client port that fails for the prober's own lack of resources does not mark the port as unreachable", async () => {
  const { world, after } = scene();
  await after(3000);
  world.result = null;
  expect(await after(20_000)).toBe('untried');
});

test('an operator may dismiss an unreachable client port as intended, and it is monitored again once it has been reachable', async () => {
  const { world, prober, after } = scene();
  await after(3000);
  expect(prober.unwatchBroken()).toEqual([]);
  world.result = 'rejected';
  await after(4000);
  expect([prober.unwatchBroken(), world.watched, await after(10_000)]).toEqual([[2], [], 'notWatched']);
  world.result = 'ok';
  await after(30_000);
  world.result = 'rejected';
  expect(await after(7000)).toBe('rejected');
});
