import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { parseProbedDisks, diskWriteProbeScript } from './check-in-place.ts';

describe.skipIf(process.platform !== 'linux')('the disk test before replacing a node on the same host', () => {
  let root = '';
  const at = (name: string) => join(root, name);
  /** `sync`: shell code that stands in for the program. */
  const probed = (sync: string | null, withinSeconds = 10) => {
    const folders = { old: at('old'), new: at('new') };
    const script = diskWriteProbeScript({ folders, oldDataDir: at('old/data'), withinSeconds });
    const input = sync === null ? script : `sync() { ${sync}; }\n${script}`;
    return parseProbedDisks(execFileSync('sh', ['-s'], { input, encoding: 'utf8', timeout: 30_000 }));
  };

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'synod-probe-'));
    for (const folder of ['old', 'old/data', 'new']) mkdirSync(at(folder));
    writeFileSync(at('old/data/log'), 'x'.repeat(100_000));
  });
  afterEach(() => rmSync(root, { recursive: true, force: true }));

  it('counts the space that deleting the old data frees, and leaves no files', () => {
    const found = probed(null);
    expect(found).toMatchObject({ hanging: null, isNewWritable: true });
    expect(found.freedBytes).toBeGreaterThan(0);
    expect([readdirSync(at('old')), readdirSync(at('new'))]).toEqual([['data'], []]);
  });

  it('reports the new disk as unwritable if writes fail there, but not if they fail on the old disk', () => {
    expect(probed('case $1 in */old/*) false ;; esac').isNewWritable).toBe(true);
    expect(probed('case $1 in */new/*) false ;; esac').isNewWritable).toBe(false);
  });

  it('returns while a test write still hangs, and names that disk', () => {
    expect(probed('while [ -e "$1" ]; do sleep 0.1; done', 0.2).hanging).toBe('old');
  });
});
