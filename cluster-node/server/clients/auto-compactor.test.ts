import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { AutoCompaction } from '../../shared/contract/cluster/cluster-settings.ts';
import { PutRequest } from '../../shared/contract/etcd/rpc.ts';
import { encodeCommand, type Operation } from '../../kv/command.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { AutoCompactor } from './auto-compactor.ts';

/** A node that makes one revision a second. */
function nodeWith(rule: AutoCompaction) {
  const machine = new KeyValueMachine();
  const apply = (operation: Operation) => {
    const slot = machine.appliedUpTo + 1;
    const envelope = { request: { origin: 1, boot: 1, sequence: slot }, acknowledgedBelow: slot };
    return machine.apply(slot, encodeCommand(envelope, operation))!.result;
  };
  const propose = (operation: Operation) => {
    node.proposals++;
    return node.hasQuorum ? Promise.resolve(apply(operation)) : Promise.reject(new Error('no quorum'));
  };
  const compactor = new AutoCompactor({ machine, propose }, rule);
  let nowMs = 0;
  const node = {
    leads: true,
    hasQuorum: true,
    isWritten: true,
    proposals: 0,
    /** Returns the number of revisions that are kept after each second. */
    async run(seconds: number): Promise<number[]> {
      const kept: number[] = [];
      for (let second = 0; second < seconds; second++, nowMs += 1000) {
        if (node.isWritten) apply({ kind: 'put', request: PutRequest.fromPartial({ key: Buffer.from('key') }) });
        compactor.tick(nowMs, () => node.leads);
        await nextTurn();
        kept.push(machine.revision - Math.max(1, machine.history.compactedUpTo));
      }
      return kept;
    },
  };
  return node;
}

const rules: AutoCompaction[] = [
  { mode: 'periodic', retentionMs: 100_000 },
  { mode: 'revision', revisions: 100 },
];

test.for(rules)('$mode: keeps what was asked for, and at most a tenth more', async (rule) => {
  const node = nodeWith(rule);
  await node.run(100);
  expect(node.proposals).toBe(0);
  const kept = await node.run(300);
  expect([Math.min(...kept), Math.max(...kept), node.proposals]).toEqual([100, 109, 30]);
});

test.for(rules)('$mode: a follower proposes nothing, and compacts as soon as it leads a quorum', async (rule) => {
  const node = nodeWith(rule);
  node.leads = false;
  await node.run(299);
  expect(node.proposals).toBe(0);
  Object.assign(node, { leads: true, hasQuorum: false });
  expect(await node.run(1)).toEqual([300]);
  node.hasQuorum = true;
  expect(await node.run(1)).toEqual([100]);
});

test.for(rules)('$mode: an idle cluster gets no log entries', async (rule) => {
  const node = nodeWith(rule);
  await node.run(200);
  node.isWritten = false;
  await node.run(120);
  node.proposals = 0;
  await node.run(300);
  expect(node.proposals).toBe(0);
});
