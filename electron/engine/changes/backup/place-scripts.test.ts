import { spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { listBackups, readBackupFile } from './place-scripts.ts';

describe.skipIf(process.platform !== 'linux')('reading backups on a host', () => {
  let folder = '';
  const run = (shell: unknown) => spawnSync('sh', ['-c', (shell as { command: string }).command], { encoding: 'utf8' });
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

  it('follows no link to a file', () => {
    const listed = run(listBackups.shell({ path: folder, asNode: false, clusterId: null, mayBeMissing: false }));
    expect(listed).toMatchObject({ status: 0, stdout: 'a.c-1.1.backup.json\n' });
    expect(read('a.c-1.3.backup')).toMatchObject({ status: 1, stdout: '' });
  });

  it.skipIf(process.getuid?.() !== 0)('follows no link to a folder as root, unless the nodes are root too', () => {
    expect(read('link/a.c-1.1.backup')).toMatchObject({ status: 1, stdout: '' });
    expect(read('link/a.c-1.1.backup', true)).toMatchObject({ status: 0, stdout: 'a.c-1.1.backup' });
  });
});
