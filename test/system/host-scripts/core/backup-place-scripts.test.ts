import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { MultiFileStreamReader } from '../../../../cluster-node/shared/formats/file-stream.ts';
import {
  listBackups,
  listSegmentFiles,
  readBackupFile,
  streamSegmentFiles,
} from '../../../../electron/engine/backups/place-scripts.ts';

describe.skipIf(process.platform !== 'linux')('the scripts that read backups on a host', () => {
  let folder = '';
  const run = (shell: unknown, env = process.env) => {
    const { command, stdin: input } = shell as { command: string; stdin?: string };
    return spawnSync('sh', ['-c', command], { encoding: 'utf8', input, env });
  };
  const read = (name: string, isHomePlace = false) =>
    run(readBackupFile.shell({ path: join(folder, name), asNode: false, isHomePlace }));
  beforeAll(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'sy-links-')));
    for (const name of ['secret', 'a.c-1.1.backup', 'a.c-1.1.backup.json', 'a.c-1.2.backup', 'a.c-1.3.backup.json'])
      writeFileSync(join(folder, name), name);
    for (const name of ['a.c-1.2.backup.json', 'a.c-1.3.backup']) symlinkSync('secret', join(folder, name));
    symlinkSync('.', join(folder, 'link'));
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it('do not follow a symlink to a file', () => {
    const listed = run(listBackups.shell({ path: folder, asNode: false, clusterId: null, mayBeMissing: false }));
    expect(listed).toMatchObject({ status: 0, stdout: 'a.c-1.1.backup.json\na.c-1.1.backup\n' });
    expect(read('a.c-1.3.backup')).toMatchObject({ status: 1, stdout: '' });
  });

  it('say why a directory cannot be opened', () => {
    const at = { path: join(folder, 'missing'), asNode: false, clusterId: 'c-1', mayBeMissing: false };
    const stderr = 'the directory cannot be opened (No such file or directory); check its mount and permissions\n';
    for (const script of [listBackups, listSegmentFiles])
      expect(run(script.shell(at))).toMatchObject({ status: 1, stderr });
  });

  it('list archived log segments, and read several up to the first that is not a regular file', () => {
    const at = { path: folder, asNode: false };
    const list = () => run(listSegmentFiles.shell({ ...at, clusterId: 'c-1' }));
    expect(list()).toMatchObject({ status: 0, stdout: '' });
    mkdirSync(join(folder, 'c-1.log'));
    writeFileSync(join(folder, 'c-1.log/a'), '12\n3');
    writeFileSync(join(folder, 'c-1.log/empty'), '');
    symlinkSync('../secret', join(folder, 'c-1.log/link'));
    expect(list().stdout.split('\n').sort()).toEqual(['', 'c-1.log/a 4', 'c-1.log/empty 0']);
    mkdirSync(join(folder, 'c-1.log-receipts'));
    const [linked, plain] = ['c-1.log-receipts/a.l-7.m1.knone.b4.c9', 'c-1.log-receipts/a.m1.knone.b4.c9'];
    for (const name of [linked, plain]) writeFileSync(join(folder, name), '');
    expect(list().stdout.split('\n').slice(2)).toEqual([linked, '']);
    const names = ['a', 'empty', 'a', 'link', 'a'].map((name) => `c-1.log/${name}`);
    writeFileSync(join(folder, 'tar'), 'exit 127', { mode: 0o755 });
    const withoutTar = { PATH: `${folder}:${process.env['PATH']}` };
    for (const env of [process.env, withoutTar]) {
      const { status, stdout } = run(streamSegmentFiles.shell({ ...at, names }), env);
      const parts = new MultiFileStreamReader()
        .add(Buffer.from(stdout))
        .map((part) => part && Buffer.from(part).toString());
      expect({ status, parts }).toEqual({ status: 1, parts: ['12\n3', null, null, '12\n3', null] });
    }
  });

  it.skipIf(process.getuid?.() !== 0)('follow no directory symlink as root, unless nodes run as root too', () => {
    expect(read('link/a.c-1.1.backup')).toMatchObject({ status: 1, stdout: '' });
    expect(read('link/a.c-1.1.backup', true)).toMatchObject({ status: 0, stdout: 'a.c-1.1.backup' });
  });
});
