import { expect, test } from 'vitest';
import { PutRequest } from '../../shared/contract/etcd/rpc.ts';
import { encodeCommand, type KvOperation } from '../../kv/command.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { MemoryMonitor } from '../telemetry/memory-monitor.ts';
import { reclaimMemoryAtStart, reclaimMemoryOnTick } from './reclaim.ts';

const MIB = 2 ** 20;

/** A machine that has applied 3 MiB of history without a tick in between. */
function replayed({ quotaBytes = 2 * MIB, isCompacted = true } = {}) {
  const machine = new KeyValueMachine();
  const apply = (operation: KvOperation) => {
    const sequence = machine.appliedUpTo + 1;
    const envelope = { request: { origin: 1, boot: 1, sequence }, acknowledgedBelow: sequence };
    machine.apply(sequence, encodeCommand(envelope, operation));
  };
  const request = PutRequest.fromPartial({ key: Buffer.from('key'), value: Buffer.alloc(1024) });
  for (let count = 0; count < 3072; count++) apply({ kind: 'put', request });
  if (isCompacted) apply({ kind: 'compact', request: { revision: BigInt(machine.revision), physical: false } });
  const alarms: boolean[] = [];
  const limits = { heapBytes: 1024 * MIB, machineBytes: 4096 * MIB, takenBytes: 0 };
  const memory = new MemoryMonitor({ quotaBytes, onChange: (isShort) => alarms.push(isShort) }, () => limits);
  return { machine, memory, alarms };
}

test.for([true, false])(
  'a node that replays more history than its quota starts with a memory alarm only if none was compacted (compacted: %s)',
  async (isCompacted) => {
    const { machine, memory, alarms } = replayed({ isCompacted });
    await reclaimMemoryAtStart(machine, memory, 0);
    memory.poll(machine.held, 0);
    expect(alarms).toEqual(isCompacted ? [] : [true]);
  },
);

test('a node above its quota that applies a compaction frees the compacted history at once instead of raising the memory alarm', () => {
  const { machine, memory, alarms } = replayed();
  reclaimMemoryOnTick(machine, memory, 0, 4);
  expect(alarms).toEqual([]);
});

test('a node well below its quota frees compacted history gradually, so that neither its start nor its event loop is delayed', async () => {
  const { machine, memory } = replayed({ quotaBytes: 64 * MIB });
  await reclaimMemoryAtStart(machine, memory, 0);
  expect(reclaimMemoryOnTick(machine, memory, 0, 4)).toBe(true);
  expect(machine.held.versions).toBeGreaterThan(2600);
});
