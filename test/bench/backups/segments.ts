/**
 * `npm run bench -- segments`: a point-in-time restore through many archived segments, beside 0.4.0. It times the whole
 * command up to its preview, which lists, fetches and replays the segments. Each segment has one write.
 *
 *   --segments N    default: 20,000
 *   --from LIST     default: host,local,s3 (a directory through SSH, the same locally, a bucket in memory with TLS)
 *   --encrypted     encrypt the segments with age
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Encrypter, generateX25519Identity, identityToRecipient } from 'age-encryption';
import { pieceFolderOf } from '../../../cluster-node/shared/contract/services/pieces.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { RecordedLog, type StoreFile } from '../../fixtures/recorded-log.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import { COMMIT_OF, releasedCommand } from '../../fixtures/released-bundle.ts';
import { childSeconds } from './replay.ts';
import { serveBucket } from './served-bucket.ts';

const SEGMENT_EVERY_MS = 30_000;
const MIN_SPEEDUP = 5;
const options = {
  segments: { type: 'string', default: '20000' },
  from: { type: 'string', default: 'host,local,s3' },
  encrypted: { type: 'boolean', default: false },
  json: { type: 'boolean' },
} as const;

const rounded = (value: number) => Number(value.toFixed(1));

export async function benchSegments(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  const segments = Number(values.segments);
  const [log, identity] = [new RecordedLog(), await generateX25519Identity()];
  const files = await archive(log, segments, values.encrypted ? identity : null);
  using bucket = await serveBucket(files);
  const folder = mkdtempSync(join(tmpdir(), 'sy-segments-'));
  const store = join(folder, 'store');
  mkdirSync(join(store, pieceFolderOf(log.generationId)), { recursive: true });
  for (const { name, bytes } of files) writeFileSync(join(store, name), bytes);
  writeFileSync(join(folder, 'key'), identity);
  writeFileSync(join(folder, 'ca'), bucket.ca);
  const sources = Object.entries({
    host: `host-1:${store}`,
    local: store,
    s3: `${bucket.url} --s3-access-key bench --s3-secret-stdin --s3-ca ca`,
  }).filter(([from]) => values.from.split(',').includes(from));
  const released = new Synod(releasedCommand(COMMIT_OF['0.4.0']), folder);
  const current = new Synod(join(root, 'dist/cli/synod.js'), folder);
  try {
    await run(released, 'lab up --hosts 1');
    await run(released, 'cluster create bench --hosts host-1');
    const baselines = [];
    for (const [from, source] of sources) baselines.push({ from, source, before: await restore(released, source) });
    await run(current, 'cluster apply bench --yes');
    for (const { from, source, before } of baselines) {
      const now = await restore(current, source);
      assert.deepEqual(now.result, { ...before.result, revision: log.machine.revision, segments });
      const speedup = before.time.seconds / now.time.seconds;
      const figures = { from, segments, released: before.time, current: now.time, speedup: rounded(speedup) };
      process.stdout.write(`${JSON.stringify({ ...figures, isInBudget: speedup >= MIN_SPEEDUP })}\n`);
    }
  } finally {
    await run(current, 'lab down --confirm lab');
    rmSync(folder, { recursive: true, force: true });
  }
}

async function archive(log: RecordedLog, segments: number, identity: string | null): Promise<StoreFile[]> {
  const encrypter = new Encrypter();
  if (identity !== null) encrypter.addRecipient(await identityToRecipient(identity));
  const startUnixMs = Date.now() - segments * SEGMENT_EVERY_MS;
  const files: StoreFile[] = log.backup(startUnixMs);
  for (let count = 1; count <= segments; count++) {
    const atUnixMs = startUnixMs + count * SEGMENT_EVERY_MS;
    log.put({ key: `/bench/key-${count % 1000}`, value: String(count).padEnd(100, '.') }, atUnixMs);
    const { name, bytes } = log.piece(atUnixMs);
    files.push(
      identity === null ? { name, bytes } : { name: `${name}.age`, bytes: Buffer.from(await encrypter.encrypt(bytes)) },
    );
  }
  return files;
}

async function run(synod: Synod, line: string, exitCode = 0): Promise<string> {
  const output = await synod.start(['--json', ...line.split(' ')], 'secret').ended;
  assert.equal(output.exitCode, exitCode, output.stdout + output.stderr);
  return output.stdout;
}

/** The CPU time is that of the command and its children, without the host and the bucket. */
async function restore(synod: Synod, source: string) {
  const [startedAtMs, cpuBefore] = [performance.now(), childSeconds()];
  const printed = await run(synod, `cluster restore ${source} --at latest --into bench --identity key`, 2);
  const time = {
    seconds: rounded((performance.now() - startedAtMs) / 1000),
    cpuSeconds: rounded(childSeconds() - cpuBefore),
  };
  const { revision, snapshotSha256, replayed } = JSON.parse(printed).preview.backup;
  return { time, result: { revision, snapshotSha256, segments: replayed.pieces } };
}
