/** Fills the nodes' logs, for the troubles that need a snapshot or a new segment. */
import { Compare, Compare_CompareTarget, RequestOp } from '../../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { defaultSnapshotRule } from '../../../../../cluster-node/kv/snapshot-schedule.ts';
import type { EtcdClient } from '../../../../../electron/engine/hosts/etcd/client.ts';
import type { TestbedNode } from '../testbed.ts';
import { dataDirOf, MIB, type Setting } from './trouble.ts';

/** A comparison that fails fills the log and not the state, which stays below its quota. */
export function logMebibyte(client: EtcdClient): Promise<unknown> {
  const compare = Compare.create({
    key: Buffer.from('absent'),
    target: Compare_CompareTarget.VALUE,
    targetUnion: { $case: 'value', value: Buffer.alloc(MIB) },
  });
  const put = RequestOp.create({
    request: { $case: 'requestPut', value: { key: Buffer.from('filler'), value: Buffer.alloc(MIB / 16) } },
  });
  return client.txn({ compare: [compare], success: [], failure: [put] });
}

/** Resolves when the node has written these words to its log. */
export function logs({ host, unit }: TestbedNode, words: string): Promise<unknown> {
  const found = `journalctl -q -u ${unit} --since @${(Date.now() / 1000).toFixed(3)} | grep -q '${words}'`;
  return host.root(`until ${found}; do sleep 0.5; done`, { timeoutMs: 90_000 });
}

/** Writes so much that a snapshot is due at the next agreed slot, and stops shortly before that slot. */
export async function approachSnapshot({ node }: Setting): Promise<void> {
  const { slotInterval, minBytes } = defaultSnapshotRule;
  const client = node.connect();
  const slotsLeft = async () => slotInterval - (Number((await client.status()).raftIndex) % slotInterval);
  const skip = (slots: number) => Promise.all(Array.from({ length: slots }, () => client.put('filler', '')));
  try {
    if ((await slotsLeft()) < slotInterval / 2) await skip(await slotsLeft());
    const sizes = await node.host.root(`find ${dataDirOf(node)} -name '*.snapshot' -printf '%s\\n'`);
    const dueBytes = Math.max(minBytes, ...sizes.split('\n').map((size) => Number(size) * 0.6));
    for (let mib = 0; mib * MIB <= dueBytes; mib++) await logMebibyte(client);
    await skip(Math.max(0, (await slotsLeft()) - 350));
  } finally {
    client.close();
  }
}
