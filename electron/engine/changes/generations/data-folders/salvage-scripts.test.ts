/** The listing of a data folder, in a real shell, on a host without a runtime. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { describe, expect, it, onTestFinished } from 'vitest';
import { SUPERSEDED_MARKER_FILE } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { hostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { listDataFolders } from './salvage-scripts.ts';

const NOBODY = 65534;
const owner = { clusterId: 'c-aaaaaaaa', nodeId: 'n-aaaaaaaa' };

/** As 0.1.0 to 0.5.0 write it. Never change this. */
function releasedSuperblock(intactCopies: number): Buffer {
  const fields = { formatVersion: 2, ...owner, memberSlot: 1, incarnation: '0613a22d98812115', createdAtUnixMs: 1 };
  const text = Buffer.from(JSON.stringify(fields));
  const copy = Buffer.alloc(4096);
  copy.writeUInt32LE(text.length, 0);
  copy.writeUInt32LE(crc32(text), 4);
  text.copy(copy, 8);
  const damaged = Buffer.from(copy).fill('b', 60, 61);
  return Buffer.concat([0, 1, 2, 3].map((index) => (index < 4 - intactCopies ? damaged : copy)));
}

function hostWith(name: string, content: Buffer) {
  const home = mkdtempSync(join(tmpdir(), 'synod-data-'));
  onTestFinished(() => {
    chmodSync(home, 0o700);
    rmSync(home, { recursive: true });
  });
  mkdirSync(dirname(join(home, 'data', name)), { recursive: true });
  writeFileSync(join(home, 'data', name), content);
  const input = {
    place: hostPaths('home', home),
    nodeId: owner.nodeId,
    dataDir: join(home, 'data'),
    generation: 1,
    withSetAside: false,
  };
  const list = (uid?: number) => {
    const script = listDataFolders.shell(input) as string;
    return listDataFolders.read(execFileSync('/bin/sh', ['-c', script], { encoding: 'utf8', cwd: '/', uid }), input);
  };
  return { home, list };
}

describe.skipIf(process.platform !== 'linux')('listing a data directory without a Node runtime (needs Linux)', () => {
  it('finds the marker that disables old data, even in the directory to which a restore has moved that data', () => {
    const { list } = hostWith(`generation-3/${SUPERSEDED_MARKER_FILE}`, Buffer.from('c-aaaaaaaa.4\n'));
    expect(list()).toMatchObject({ supersededBy: undefined, fences: ['c-aaaaaaaa.4'] });
  });

  it.for([
    ['superblock', 4, owner],
    ['superblock', 2, owner],
    ['superblock', 1, null],
    ['superblock.former', 4, owner],
    ['generation-1.part/superblock', 4, owner],
  ] as const)('a file %s with %i intact copies identifies the owning node as %o', ([name, copies, named]) => {
    expect(hostWith(name, releasedSuperblock(copies)).list().withoutRuntime).toEqual({ owner: named });
  });

  it('reports a directory that the SSH user cannot enter as inaccessible, not as empty', () => {
    const { home, list } = hostWith('superblock', releasedSuperblock(4));
    expect(list().closed).toBeUndefined();
    chmodSync(home, 0);
    const { closed } = list(process.getuid?.() === 0 ? NOBODY : undefined);
    expect(home.startsWith(closed ?? 'nothing')).toBe(true);
  });
});
