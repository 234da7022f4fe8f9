/**
 * `npm run test:long -- moments`: restores to random revisions, after the loss of everything but the store. etcd's Go client
 * writes and keeps its own record through kills, changes of leader, a compaction and an outage of SeaweedFS. Then all
 * hosts and the state folder are deleted. A new console restores each revision as a new cluster, which the client reads
 * and which must equal the record, key by key. It needs `age`, and SeaweedFS (conda-forge's `seaweedfs`).
 *
 *   --weed PROGRAM    default: weed
 *   --restores N      default: 20
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { restorableRangesSchema } from '../../../../cluster-node/shared/contract/services/periods.ts';
import { backupManifestSchema } from '../../../../electron/contract/changes/backup.ts';
import { until } from '../../../fixtures/until.ts';
import { buildLoad } from '../../../bench/load/program.ts';
import { consoleIn } from '../../../bench/backups/console.ts';
import { accessSchema, type Pair, Recorder, readKeys } from './record.ts';
import { startSeaweed } from '../../../bench/backups/seaweed.ts';

/** Longer than the time between two pieces. */
const OUTAGE_MS = 70_000;
const CALM_MS = 5000;
const PATIENCE_MS = 300_000;

type Console = ReturnType<typeof consoleIn>;
type S3 = Awaited<ReturnType<typeof startSeaweed>>;

export async function benchMoments(args: readonly string[]): Promise<void> {
  const options = { weed: { type: 'string', default: 'weed' }, restores: { type: 'string', default: '20' } } as const;
  const { values } = parseArgs({ args: [...args], options });
  const place = mkdtempSync(join(tmpdir(), 'sy-moments-'));
  const key = join(place, 'key');
  const [first, second] = [consoleIn(join(place, 'first')), consoleIn(join(place, 'second'))];
  try {
    await buildLoad();
    using s3 = await startSeaweed(values.weed, join(place, 's3'));
    execFileSync('age-keygen', ['-o', key], { stdio: 'ignore' });
    const recipient = String(execFileSync('age-keygen', ['-y', key])).trim();
    const login = `--s3-access-key ${s3.accessKey} --s3-secret-stdin --s3-ca ${s3.caPath}`;
    const stdin = s3.secretKey;

    await first.run('lab up --hosts 3');
    await first.run('cluster create orders --hosts host-1,host-2,host-3');
    await first.run(`backup configure orders --encrypt-to ${recipient} --to ${s3.url} ${login}`, { stdin });
    await first.run('backup test orders');
    using record = new Recorder(await accessOf(first, 'orders'));
    await badDay(first, { record, s3 });
    await record.stop();
    const { ordered } = record;
    const [from = 0, last = 0] = [ordered[0], ordered.at(-1)];
    assert.equal(ordered.length, last - from + 1, 'the record has every revision');
    const isSent = async () => {
      const { periods } = restorableRangesSchema.parse(
        JSON.parse(await first.run('backup list orders --json', { isQuiet: true })),
      );
      return periods.some((one) => one.from.revision <= from && one.to.revision >= last);
    };
    await until('one period with all revisions', isSent, PATIENCE_MS);
    await first.close();

    await second.run('lab up --hosts 1');
    await second.run(`backup list --from ${s3.url} ${login}`, { stdin });
    const restore = `cluster restore ${s3.url} --name old --hosts host-1 --bump-revision 0 --identity ${key} ${login}`;
    assert.match(
      await second.run(`${restore} --revision ${last + 1}`, { stdin, exitCode: 1 }),
      new RegExp(`--revision ${last}\\b`),
    );
    const compared: Record<number, number> = {};
    for (const revision of drawn(ordered, Number(values.restores))) {
      const printed = await second.run(`${restore} --revision ${revision} --json`, { stdin, isQuiet: true });
      assert.equal(z.object({ manifest: backupManifestSchema }).parse(JSON.parse(printed)).manifest.revision, revision);
      const [access, expected] = [await accessOf(second, 'old'), record.keysAt(revision)];
      assert.deepEqual(readKeys(access, revision), expected);
      // Leases go on in the new cluster, and expire. Nothing else of a later revision may be there.
      assert.deepEqual(lasting(readKeys(access, 0)), lasting(expected));
      compared[revision] = expected.length;
      await second.run('cluster destroy old --confirm old', { isQuiet: true });
    }
    const figures = { revisions: ordered.length, compactedAt: record.compactedAt, equalKeysByRevision: compared };
    process.stdout.write(`${JSON.stringify(figures)}\n`);
  } finally {
    await Promise.all([first.close(), second.close()]);
    rmSync(place, { recursive: true, force: true });
  }
}

async function badDay({ run }: Console, { record, s3 }: { record: Recorder; s3: S3 }): Promise<void> {
  // Each node is killed in turn, so the leader and the sender of the log are among them. Its supervisor starts it again.
  const kill = async (node: string) => {
    await sleep(CALM_MS);
    await run(`node kill ${node} --yes`);
    await sleep(CALM_MS);
    await until(`${node} to lead`, () => run(`failover ${node} --yes`), PATIENCE_MS);
  };
  await kill('node-1');
  await run('backup test orders');
  await s3.stop();
  const outage = sleep(OUTAGE_MS);
  await kill('node-2');
  record.compact();
  await until('the compaction', () => record.compactedAt !== null, PATIENCE_MS);
  await outage;
  await s3.start();
  await kill('node-3');
  // It leads now.
  await kill('node-3');
}

async function accessOf({ run }: Console, cluster: string) {
  return accessSchema.parse(JSON.parse(await run(`cluster access ${cluster} --json`, { isQuiet: true })));
}

function drawn(revisions: readonly number[], count: number): number[] {
  const left = [...revisions];
  return Array.from({ length: count }, () => left.splice(randomInt(left.length), 1)).flat();
}

const lasting = (pairs: readonly Pair[]) => pairs.filter(({ key }) => !key.startsWith('leased/'));
