/**
 * `npm run test:long -- kv-import`: the peak memory of `kv import`, with the engine in the same process.
 *
 *   --mebibytes N     the size of the file; default: 255
 *   --value-bytes N   default: 1,000
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from '../../fixtures/cli/synod.ts';
import { consoleIn } from '../../bench/backups/console.ts';

const MAX_PEAK_MB = 400;
/** `maxRSS` would include the memory of the process that started this one. */
const PRINT_STATUS = `data:text/javascript,import fs from 'node:fs';
  process.on('exit', () => fs.writeSync(2, fs.readFileSync('/proc/self/status')))`;
const options = {
  mebibytes: { type: 'string', default: '255' },
  'value-bytes': { type: 'string', default: '1000' },
  json: { type: 'boolean' },
} as const;

export async function benchKeyImport(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  const value = 'v'.repeat(Number(values['value-bytes']));
  const entry = (at: number) => `\n${JSON.stringify({ key: `/bench/${1e8 + at}`, value })}`;
  const keys = Math.floor((Number(values.mebibytes) * 2 ** 20) / (entry(0).length + 1));
  const folder = mkdtempSync(join(tmpdir(), 'sy-import-'));
  const file = join(folder, 'keys.json');
  const synod = consoleIn(join(folder, 'console'));
  try {
    const entries = Array.from({ length: keys }, (_, at) => entry(at));
    writeFileSync(file, `{"format":"synod-keys","version":1,"keys":[${entries.join()}]}`);
    await synod.run('lab up --hosts 1', { isQuiet: true });
    await synod.run('cluster create bench --hosts host-1', { isQuiet: true });
    const command = [join(root, 'dist/cli/synod.js'), '--state', synod.state, '--json', 'kv', 'import', file, '--yes'];
    const startedAtMs = performance.now();
    const { stdout, stderr } = spawnSync(process.execPath, ['--import', PRINT_STATUS, ...command], {
      encoding: 'utf8',
    });
    const seconds = Math.round((performance.now() - startedAtMs) / 1000);
    assert.equal(JSON.parse(stdout).tallies?.missing, keys, stdout);
    const peakMB = Math.round(Number(/VmHWM:\s*(\d+)/.exec(stderr)?.[1]) * 1.024e-3);
    process.stdout.write(`${JSON.stringify({ keys, seconds, peakMB })}\n`);
    assert(peakMB < MAX_PEAK_MB, `the import needed ${peakMB} MB, and the limit is ${MAX_PEAK_MB} MB`);
  } finally {
    await synod.close();
    rmSync(folder, { recursive: true, force: true });
  }
}
