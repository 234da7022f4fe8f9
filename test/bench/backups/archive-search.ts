/**
 * `npm run bench -- archive-search`: finds one deletion in an encrypted archive, and replays the same archive for a
 * point-in-time restore, in turns. Both list and fetch the files from a directory, and start the shipped program.
 *
 *   --writes N    default: 1,000,000, of 100 bytes each on 100,000 keys, with a compaction after every 100,000
 *   --rounds N    default: 3
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { createRouterClient } from '@orpc/server';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { encrypterFor } from '../../../electron/engine/changes/backup/age.ts';
import { Archives, archiveParts } from '../../../electron/engine/changes/kv/archive/archives.ts';
import { kvHandlers } from '../../../electron/engine/changes/kv/kv-calls.ts';
import { anyChange } from '../../../electron/engine/changes/kv/selection.ts';
import { findStored } from '../../../electron/engine/changes/restore/moment/find-store.ts';
import type { MomentParts } from '../../../electron/engine/changes/restore/moment/moments.ts';
import { reach } from '../../../electron/engine/changes/restore/moment/reach.ts';
import { nodeBundle } from '../../fixtures/built.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';
import { partsFor } from '../../fixtures/fake-engine/keys.ts';
import { RecordedLog } from '../../fixtures/recorded-log.ts';
import { median } from '../node/figures.ts';
import { childSeconds } from './replay.ts';

const KEYS = 100_000;
const WRITES_PER_SEGMENT = 5000;
const WRITES_PER_COMPACTION = 100_000;
const MAX_RATIO = 1.5;
const DELETED = '/bench/deleted';

export async function benchArchiveSearch(args: readonly string[]): Promise<void> {
  const options = {
    writes: { type: 'string', default: '1000000' },
    rounds: { type: 'string', default: '3' },
    json: { type: 'boolean' },
  } as const;
  const { values } = parseArgs({ args: [...args], options });
  const writes = Number(values.writes);
  const from = mkdtempSync(join(tmpdir(), 'sy-search-'));
  const node = new SingleMachinePort();
  const served = await partsFor(node);
  try {
    const identity = await generateX25519Identity();
    const { machine, generationId } = await writeArchive(from, { writes, identity });
    node.machine = machine;
    const resources = { nodeExecutable: process.execPath, nodeBundlePath: nodeBundle };
    const parts = { resources, store: { listClusters: () => [] } } as unknown as MomentParts;
    const target = { kind: 'latest' } as const;
    const list = () => findStored(parts, { from, target });
    const inFolder = <T>(work: (folder: string) => Promise<T>) => work(mkdtempSync(join(from, 'work-')));
    const replay = async (folder: string) => {
      const work = { folder, identity, signal: new AbortController().signal, show: () => {} };
      const { description } = await reach(await list(), { ...parts, target, to: join(folder, 'seed') }, work);
      assert.equal(description.revision, machine.revision);
    };
    const search = async () => {
      const describe = () => ({ generationId, isArchiving: true });
      const archives = new Archives({ ...archiveParts(parts), describe, list, inFolder });
      const source = { clusterId: generationId, asKnownBy: null, archive: { identity } };
      const filter = { ...anyChange, prefix: '', match: ['/bench/*'], onlyDeletions: true, upTo: null, limit: 50 };
      const kv = createRouterClient(kvHandlers(served.parts, archives));
      const { changes } = await kv.changes({ ...source, ...filter }).finally(() => archives.close());
      assert.deepEqual(
        changes.map(({ prefix }) => prefix),
        [DELETED],
      );
    };
    const rounds = [];
    while (rounds.length < Number(values.rounds))
      rounds.push({ replay: await timed(() => inFolder(replay)), search: await timed(search) });
    const ratio = median(rounds.map((one) => one.search.ms / one.replay.ms));
    const cpuRatio = median(rounds.map((one) => one.search.childCpuMs / one.replay.childCpuMs));
    process.stdout.write(`${JSON.stringify({ writes, rounds, ratio, cpuRatio, isInBudget: ratio <= MAX_RATIO })}\n`);
  } finally {
    await served.close();
    rmSync(from, { recursive: true, force: true });
  }
}

/** The deletion comes first, so a search from the newest change must pass all others. */
async function writeArchive(folder: string, { writes, identity }: { writes: number; identity: string }) {
  const log = new RecordedLog();
  const encrypter = await encrypterFor([await identityToRecipient(identity)]);
  mkdirSync(join(folder, `${log.generationId}.log`));
  for (const { name, bytes } of log.backup(1)) writeFileSync(join(folder, name), bytes);
  log.put({ key: DELETED }, 1);
  log.execute(
    { kind: 'deleteRange', request: { key: Buffer.from(DELETED), rangeEnd: Buffer.alloc(0), prevKv: false } },
    1,
  );
  for (let count = 1; count <= writes; count++) {
    log.put({ key: `/bench/key-${(count * 7919) % KEYS}`, value: String(count).padEnd(100, '.') }, count);
    if (count % WRITES_PER_COMPACTION === 0 || count === writes)
      log.execute({ kind: 'compact', request: { revision: BigInt(log.machine.revision), physical: false } }, count);
    if (count % WRITES_PER_SEGMENT !== 0 && count < writes) continue;
    const { name, bytes } = log.piece(count);
    writeFileSync(join(folder, `${name}.age`), await encrypter.encrypt(bytes));
  }
  return log;
}

async function timed(work: () => Promise<void>) {
  const [startedAtMs, cpuBefore] = [performance.now(), childSeconds()];
  await work();
  return {
    ms: Math.round(performance.now() - startedAtMs),
    childCpuMs: Math.round(1000 * (childSeconds() - cpuBefore)),
  };
}
