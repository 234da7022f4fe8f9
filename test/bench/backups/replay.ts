/**
 * `npm run bench -- replay`: how many small writes a restore to a moment replays in a second, with the shipped program.
 * The time is that of the whole process: it decrypts and checks the pieces, executes them, and writes the seed.
 *
 *   --writes N    default: 1,000,000, of 100 bytes each on 100,000 keys
 */
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Encrypter, generateX25519Identity, identityToRecipient } from 'age-encryption';
import { FILE_END, partStart } from '../../../cluster-node/shared/formats/file-stream.ts';
import { runReplay } from '../../../electron/engine/changes/restore/moment/replay-process.ts';
import { nodeBundle } from '../../fixtures/built.ts';
import { RecordedLog } from '../../fixtures/recorded-log.ts';
import { encodeSnapshot } from '../../simulation/fleet/node/snapshot-bytes.ts';

const KEYS = 100_000;
const WRITES_PER_PIECE = 5000;
const BUDGET_PER_SECOND = 50_000;

export async function benchReplay(args: readonly string[]): Promise<void> {
  const options = { writes: { type: 'string', default: '1000000' }, json: { type: 'boolean' } } as const;
  const writes = Number(parseArgs({ args: [...args], options }).values.writes);
  const folder = mkdtempSync(join(tmpdir(), 'sy-replay-'));
  const [snapshot, path, to] = [join(folder, 'snapshot'), join(folder, 'pieces'), join(folder, 'seed')];
  try {
    const identity = await generateX25519Identity();
    const encrypter = new Encrypter();
    encrypter.addRecipient(await identityToRecipient(identity));
    const log = new RecordedLog();
    const names: string[] = [];
    writeFileSync(snapshot, encodeSnapshot(log.machine, null));
    for (let count = 1; count <= writes; count++) {
      log.put({ key: `/bench/key-${(count * 7919) % KEYS}`, value: String(count).padEnd(100, '.') }, count);
      if (count % WRITES_PER_PIECE !== 0 && count < writes) continue;
      const { name, bytes } = log.piece(count);
      const sealed = await encrypter.encrypt(bytes);
      appendFileSync(path, Buffer.concat([partStart(sealed.length), sealed, FILE_END]));
      names.push(`${name}.age`);
    }
    const job = {
      snapshot,
      files: [{ path, names }],
      identity,
      target: { kind: 'time', atUnixMs: writes },
      to,
    } as const;
    const [startedAtMs, cpuBefore] = [performance.now(), childSeconds()];
    const outcome = await runReplay(
      { nodeExecutable: process.execPath, nodeBundlePath: nodeBundle },
      { ...job, files: [...job.files] },
      { signal: new AbortController().signal, onSlot: () => {} },
    );
    const [seconds, cpuSeconds] = [(performance.now() - startedAtMs) / 1000, childSeconds() - cpuBefore];
    assert.equal(outcome.kind, 'reached');
    assert.ok(readFileSync(to).equals(encodeSnapshot(log.machine, null)), 'the seed is the state that the node had');
    const [perSecond, perCpuSecond] = [Math.round(writes / seconds), Math.round(writes / cpuSeconds)];
    const figures = {
      writes,
      pieces: names.length,
      perSecond,
      perCpuSecond,
      isInBudget: perSecond >= BUDGET_PER_SECOND,
    };
    process.stdout.write(`${JSON.stringify(figures)}\n`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The CPU time of the children that have ended, with all their threads. */
export function childSeconds(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]?.split(' ') ?? [];
  return (Number(fields[13]) + Number(fields[14])) / 100;
}
