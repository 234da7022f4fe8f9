import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { withLabLock } from '../../hosts/lab/lab.ts';
import { openStateFolder } from '../store/state-folder.ts';
import { FleetStore } from '../store/store.ts';
import { makePrivateFolder } from './private-files.ts';

describe.skipIf(process.platform === 'win32')('the state directory', () => {
  let dir: string;
  let umask: number;
  beforeEach(() => {
    umask = process.umask(0o000);
    dir = mkdtempSync(join(tmpdir(), 'synod-private-'));
  });
  afterEach(() => {
    process.umask(umask);
    rmSync(dir, { recursive: true });
  });
  const wide = (folder: string) =>
    readdirSync(folder).filter((name) => (statSync(join(folder, name)).mode & 0o077) !== 0);

  it('has only files that are private to the user, whatever the umask', async () => {
    const folder = openStateFolder(join(dir, 'a', 'state'), 0);
    const store = new FleetStore({ path: folder.file('fleet.db'), clock: () => 0 });
    store.appendEvent({ clusterId: null, hostId: null, nodeId: null, subject: 's', level: 'action', text: 't' });
    mkdirSync(folder.file('lab'), { mode: 0o700 });
    await withLabLock(folder.file('lab', 'lock'), async () => expect(wide(folder.file('lab'))).toEqual([]));
    expect(readdirSync(folder.path)).toEqual(expect.arrayContaining(['engine.lock', 'fleet.db', 'fleet.db-wal']));
    expect(wide(folder.path)).toEqual([]);
    expect(wide(join(dir, 'a'))).toEqual([]);
    store.close();
    folder.release();
  });

  it('stays locked by this process when the mode of its lock file is tightened', () => {
    const folder = openStateFolder(join(dir, 'state'), 0);
    chmodSync(folder.file('engine.lock'), 0o644);
    expect(() => openStateFolder(folder.path, 0)).toThrow(/Another engine/);
    expect(wide(folder.path)).toEqual([]);
    const script = `new (require('node:sqlite').DatabaseSync)(${JSON.stringify(folder.file('engine.lock'))}).exec('BEGIN EXCLUSIVE')`;
    expect(spawnSync(process.execPath, ['-e', script], { encoding: 'utf8' }).stderr).toContain('database is locked');
    folder.release();
  });

  it('is made private if an earlier build left it readable by others', () => {
    const path = join(dir, 'state');
    mkdirSync(path);
    chmodSync(path, 0o755);
    writeFileSync(join(path, 'engine.lock'), '');
    const folder = openStateFolder(path, 0);
    expect(statSync(path).mode & 0o777).toBe(0o700);
    expect(wide(path)).toEqual([]);
    folder.release();
  });

  it.skipIf(process.geteuid?.() !== 0)('is left unchanged by root if it belongs to another user', () => {
    const path = join(dir, 'state');
    mkdirSync(path, { mode: 0o755 });
    chownSync(path, 65_534, 65_534);
    expect(() => openStateFolder(path, 0)).toThrow('belongs to user 65534');
    expect([readdirSync(path), statSync(path).mode & 0o777]).toEqual([[], 0o755]);
  });

  it.skipIf(process.platform !== 'linux')('gives a clear error if it cannot be created', () => {
    expect(() => makePrivateFolder('/proc/nope/deeper')).toThrow(/ENOENT|EACCES|EPERM/);
    expect(() => openStateFolder('/proc/nope', 0)).toThrow(/The state directory \/proc\/nope cannot be used/);
    writeFileSync(join(dir, 'file'), '');
    expect(() => openStateFolder(join(dir, 'file', 'state'), 0)).toThrow('a part of its path is not a directory');
  });
});
