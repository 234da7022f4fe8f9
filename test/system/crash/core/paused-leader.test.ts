/** The leader is suspended for longer than an election takes. When it resumes, it must not serve stale reads. */
import { setTimeout as pause } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { measured } from '../../../fixtures/measured.ts';
import {
  createTestCluster,
  TEST_ELECTION_TIMEOUT_MS,
  type TestCluster,
  type TestNode,
} from '../../../fixtures/test-cluster.ts';
import { Load } from '../../../fixtures/crash/load.ts';
import { crashSeed, eventually, faultRounds, longRunMs, PATIENCE_MS } from '../../../fixtures/crash/patience.ts';
import { expectNothingWrong } from '../../../fixtures/crash/verdict.ts';

vi.setConfig({ testTimeout: longRunMs * 3 + 300_000, hookTimeout: 90_000 });

let cluster: TestCluster;

afterEach(() => cluster.close());

/** Reads that reach the node while it sleeps, so that they are the first thing it finds when it wakes up. */
async function readThrough(sleeper: TestNode, load: Load): Promise<void> {
  const client = cluster.client(sleeper);
  const reads: Promise<unknown>[] = [];
  for (let at = 0; at < 10; at++) {
    const key = load.registers[at % load.registers.length] as string;
    reads.push(load.recorder.ask(client, { kind: 'get', key }, { by: 500 + at, timeoutMs: 10_000 }));
    await pause(20);
  }
  sleeper.signal('SIGCONT');
  await Promise.all(reads);
  client.close();
}

test('a leader that was paused serves no stale read when it resumes, and follows the new leader', async () => {
  cluster = await createTestCluster(3);
  await cluster.begin(PATIENCE_MS);
  const load = new Load(cluster.clients(), { seed: crashSeed, clients: 6 });
  let pauses = 0;
  for (const _ of faultRounds(6)) {
    const sleeper = await cluster.leader(cluster.nodes, PATIENCE_MS);
    const others = cluster.nodes.filter((node) => node !== sleeper);
    const warm = cluster.client(sleeper);
    await eventually('a first answer', () =>
      load.recorder.ask(warm, { kind: 'get', key: load.registers[0] as string }, { by: 499, timeoutMs: 1000 }),
    );
    warm.close();
    const { promised: ballot } = await sleeper.sample();
    sleeper.signal('SIGSTOP');
    await pause(TEST_ELECTION_TIMEOUT_MS * 2);
    await cluster.leader(others, PATIENCE_MS);
    const answered = load.answered;
    await eventually('changes under the next leader', () => load.answered > answered + 20);
    await readThrough(sleeper, load);
    // Whoever leads by now, and that may be this one again, it must be under a later ballot than before.
    await eventually('the one that slept to follow', async () => (await sleeper.sample()).leaderBallot > ballot);
    pauses++;
  }
  await load.stop();
  measured('SIGSTOP of the leader', pauses, 'times');
  measured('SIGSTOP, longest time without an acknowledged change', load.longestGapMs, 'ms');
  const early = load.recorder.history.filter(({ client, returned }) => client >= 500 && returned !== null);
  expect(early.length).toBeGreaterThan(0);
  await expectNothingWrong(cluster, load);
});
