import { expect, test } from 'vitest';
import { KeyValueMachine } from '../../kv/machine.ts';
import { exampleMember } from '../../programs/simulator/example-member.ts';
import { entry, LOW, LoneCore, MID, voters } from '../../programs/simulator/under-test/lone-core.ts';
import { encodeBarrier, generationKeyOf } from '../../shared/contract/cluster/barrier.ts';
import { generationIdOf } from '../../shared/contract/cluster/generation.ts';
import type { NodeConfig } from '../../shared/contract/cluster/node-config.ts';
import { createPaxosCore } from './create-core.ts';

const FIRST = { clusterId: 'c-test0001', heartbeatMs: 100, electionTimeoutMs: 1000 } as NodeConfig;
const SECOND = { ...FIRST, generation: { number: 2, startedAtUnixMs: 5, nextMemberSlot: 4 } };

/** A node that has restarted with a barrier of the `barrierOf` generation in slot 1. */
function restart(config: NodeConfig, barrierOf: NodeConfig): LoneCore {
  const machine = new KeyValueMachine();
  machine.apply(1, encodeBarrier({ generationKey: generationKeyOf(generationIdOf(barrierOf)), ballot: MID }));
  const recovered = { promised: MID, decidedUpTo: 1, accepted: [], faulty: [] };
  const core = createPaxosCore(
    { config, self: exampleMember(1) },
    { configuration: voters(3), machine, core: recovered },
    1,
  );
  return Object.assign(new LoneCore(), { core });
}

const takeOver = (node: LoneCore) =>
  node.campaign().promise(2, { fromSlot: 2, decidedUpTo: 1, entries: [entry(2, LOW, 'earlier')] }).written;

test.for([FIRST, SECOND])("after a restart, a leader still discards a deposed leader's proposal (%#)", (config) => {
  expect(takeOver(restart(config, config))).toEqual(['', 'barrier']);
});

test("a leader's takeover marker from before a restore does not make a new leader discard an entry accepted under a lower ballot", () => {
  expect(takeOver(restart(SECOND, FIRST))).toEqual(['earlier', 'barrier']);
});

test('the first leader of a restored cluster writes no entry of its own after the restored snapshot, and leaves that slot to a client', () => {
  const lead = (config: NodeConfig) => restart(config, FIRST).campaign().promise(2, { fromSlot: 2, decidedUpTo: 1 });
  const seed = { file: 'seed', slot: 1, sha256: '', revisionBump: 0 };
  expect([lead(SECOND).written, lead({ ...SECOND, seed }).written]).toEqual([['barrier'], []]);
});
