import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { AutoCompaction } from '../../shared/contract/cluster/cluster-settings.ts';
import { PutRequest } from '../../shared/contract/etcd/rpc.ts';
import { encodeCommand, type KvOperation } from '../../kv/command.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { AutoCompactor } from './auto-compactor.ts';
import { openRevisionAgeStore } from './revision-ages.ts';

/** A node that makes one revision a second. */
function nodeWith(rule: AutoCompaction) {
  const machine = new KeyValueMachine();
  const apply = (operation: KvOperation) => {
    const slot = machine.appliedUpTo + 1;
    const envelope = { request: { origin: 1, boot: 1, sequence: slot }, acknowledgedBelow: slot };
    return machine.apply(slot, encodeCommand(envelope, operation))!.result;
  };
  const propose = (operation: KvOperation) => {
    node.proposals++;
    return node.hasQuorum ? Promise.resolve(apply(operation)) : Promise.reject(new Error('no quorum'));
  };
  const directory = mkdtempSync(join(tmpdir(), 'synod-compaction-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'compaction.json');
  let nowMs = 0;
  let startedAtUnixMs = 1e12;
  let saving = Promise.resolve();
  const start = (generationId: string) => {
    const file = openRevisionAgeStore({
      path,
      generationId,
      nowUnixMs: () => startedAtUnixMs + nowMs,
      logger: { warn: () => undefined },
    });
    return new AutoCompactor({ machine, propose }, rule, { ...file, save: (ages) => (saving = file.save(ages)) });
  };
  let compactor = start('first');
  const node = {
    path,
    restart({ clockStepMs = 0, generationId = 'first' } = {}) {
      startedAtUnixMs += nowMs + clockStepMs;
      nowMs = 0;
      compactor = start(generationId);
    },
    leads: true,
    hasQuorum: true,
    isWritten: true,
    proposals: 0,
    /** Returns the number of revisions that are kept after each second. */
    async run(seconds: number): Promise<number[]> {
      const kept: number[] = [];
      for (let second = 0; second < seconds; second++, nowMs += 1000) {
        if (node.isWritten) apply({ kind: 'put', request: PutRequest.fromPartial({ key: Buffer.from('key') }) });
        compactor.compactIfDue(nowMs, () => node.leads);
        await Promise.all([nextTurn(), saving]);
        kept.push(machine.revision - Math.max(1, machine.history.compactedUpTo));
      }
      return kept;
    },
  };
  return node;
}

const periodic: AutoCompaction = { mode: 'periodic', retentionMs: 100_000 };
const rules: AutoCompaction[] = [periodic, { mode: 'revision', revisions: 100 }];

test.for(rules)('$mode auto-compaction keeps the configured revisions, and at most a tenth more', async (rule) => {
  const node = nodeWith(rule);
  await node.run(100);
  expect(node.proposals).toBe(0);
  const kept = await node.run(300);
  expect([Math.min(...kept), Math.max(...kept), node.proposals]).toEqual([100, 109, 30]);
});

test.for(rules)('$mode compaction is proposed only by a leader with a quorum, and then at once', async (rule) => {
  const node = nodeWith(rule);
  node.leads = false;
  await node.run(299);
  expect(node.proposals).toBe(0);
  Object.assign(node, { leads: true, hasQuorum: false });
  expect(await node.run(1)).toEqual([300]);
  node.hasQuorum = true;
  expect(await node.run(1)).toEqual([100]);
});

test.for(rules)('$mode compaction adds no log entries to an idle cluster', async (rule) => {
  const node = nodeWith(rule);
  await node.run(200);
  node.isWritten = false;
  await node.run(120);
  node.proposals = 0;
  await node.run(300);
  expect(node.proposals).toBe(0);
});

test.for([3, 37])('auto-compaction keeps its schedule when the node restarts every %i s', async (seconds) => {
  const node = nodeWith(periodic);
  const kept: number[] = [];
  while (kept.length < 200) {
    kept.push(...(await node.run(seconds)));
    node.restart();
  }
  expect([Math.min(...kept.slice(100)), Math.max(...kept)]).toEqual([100, 109]);
});

test.for([
  [1e11, 95],
  [-1e11, 105],
] as const)(
  'a clock step of %i ms during a restart moves the compaction schedule by less than one interval',
  async ([clockStepMs, kept]) => {
    const node = nodeWith(periodic);
    await node.run(55);
    node.restart({ clockStepMs });
    const after = await node.run(90);
    expect(Math.min(...after.slice(60))).toBe(kept);
  },
);

test.for(['a restore', 'damage to its file'])('the auto-compaction schedule starts over after %s', async (event) => {
  const node = nodeWith(periodic);
  await node.run(90);
  if (event !== 'a restore') writeFileSync(node.path, '{');
  node.restart(event === 'a restore' ? { generationId: 'second' } : {});
  expect((await node.run(101)).slice(-2)).toEqual([190, 100]);
});
