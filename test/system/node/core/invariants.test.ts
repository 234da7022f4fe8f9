/** A real node with one injected bug, which SIGUSR2 activates. All other code is unchanged. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { nodeExitCodes } from '../../../../cluster-node/shared/contract/common/exit-codes.ts';
import { exitInLogLine } from '../../../../cluster-node/programs/supervisor/fatal-line.ts';
import { buildNodeBundle } from '../../../fixtures/node-bundle.ts';
import { createTestCluster, type TestCluster } from '../../../fixtures/test-cluster.ts';

const SWITCH = {
  file: 'cluster-node/main/run-node.ts',
  instead: 'process.umask(0o077);',
  put: "process.umask(0o077); process.on('SIGUSR2', () => { globalThis.isBroken = true; });",
};

const BUGS = [
  {
    about: 'acknowledges before its disk has synced',
    invariant: 'only durable entries are acknowledged',
    file: 'cluster-node/paxos/acceptor.ts',
    instead: 'if (out.durableUpTo >= out.lastRecord)',
    put: 'if (globalThis.isBroken || out.durableUpTo >= out.lastRecord)',
  },
  {
    about: 'applies an entry twice, inside a catch that ignores errors',
    invariant: 'each slot is applied once, in order',
    file: 'cluster-node/main/node-loop.ts',
    instead: 'state.apply(slot, value),',
    put: '{ if (globalThis.isBroken) try { state.apply(slot - 1, value); } catch {} return state.apply(slot, value); },',
  },
  {
    about: 'fails an assertion where errors count as disk failures',
    invariant: 'a rule of the log',
    file: 'cluster-node/storage/log-driver.ts',
    instead: 'this.planner.done(command);',
    put: "if (globalThis.isBroken) require('../shared/basics/invariant.ts').reportInvariantViolation('a rule of the log', { before }); this.planner.done(command);",
  },
  {
    about: 'has a chosen value changed in memory',
    invariant: 'a chosen value in memory matches its checksum',
    file: 'cluster-node/server/loop/core-loop.ts',
    instead: 'this.#decided.push(effect.entry);',
    put: 'this.#decided.push(globalThis.isBroken ? { ...effect.entry, value: effect.entry.value.map((byte) => byte ^ 1) } : effect.entry);',
  },
];

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster(3);
  await cluster.begin();
});
afterAll(() => cluster.close());

test.for(BUGS)('a node that $about exits with the violated invariant, and restarts with all writes', async (bug) => {
  const leader = await cluster.leader();
  const node = cluster.node((leader.member.memberSlot % 3) + 1);
  const bundle = await buildNodeBundle(cluster.root, { name: `${BUGS.indexOf(bug)}.cjs`, sabotage: [SWITCH, bug] });
  await node.kill();
  node.start(node.configPath, bundle);
  await cluster.level();
  const writer = cluster.write(leader, bug.about);
  await expect.poll(() => writer.acknowledged.size).toBeGreaterThan(10);

  node.signal('SIGUSR2');
  expect(await node.exited()).toBe(nodeExitCodes.invariantViolated);
  const lastLine = () => node.log.trim().split('\n').at(-1) ?? '';
  await expect.poll(lastLine).toContain(`invariant violated: ${bug.invariant} (`);
  expect(exitInLogLine(lastLine())).toEqual({ exitReason: 'invariantViolated', lastError: expect.any(String) });
  await expect.poll(() => writer.acknowledged.size).toBeGreaterThan(writer.acknowledged.size + 10);
  await writer.stop();

  node.start();
  await cluster.level();
  expect(await cluster.missingWrites(node, writer.acknowledged)).toEqual([]);
  expect((await node.sample()).activeAlarms).toEqual([]);
});
