import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { failureOf } from '../../../state/failures/failure.ts';
import { sshConfigSnapshotOf } from './config-files.ts';
import { resolveSshSettings } from './settings.ts';
import { type SshConfigEnvironment, localSshConfigEnvironment } from './world.ts';

const home = mkdtempSync(join(tmpdir(), 'synod-config-'));
const path = join(home, '.ssh/config');
mkdirSync(join(home, '.ssh'));
afterAll(() => rmSync(home, { recursive: true }));

function worldWith(config: string | Buffer, overrides: Partial<SshConfigEnvironment> = {}): SshConfigEnvironment {
  writeFileSync(path, config);
  return localSshConfigEnvironment({ home, files: [{ path, kind: 'user' }], ...overrides });
}

it('an SSH configuration and its included file may have different encodings', async () => {
  writeFileSync(join(home, '.ssh/more'), Buffer.from('# B\xfcro\rHost db2\r  User j\xf6rg\r', 'latin1'));
  const world = worldWith(
    Buffer.from('\ufeffInclude %d/.ssh/more\r\nHost db1\r\n\u00a0\u00a0Port 2201\r\n', 'utf16le'),
  );
  expect((await sshConfigSnapshotOf(world)).aliases).toEqual(['db2', 'db1']);
  expect(await resolveSshSettings('db1', {}, world)).toMatchObject({ port: 2201, unknownKeywords: [] });
  expect(await resolveSshSettings('db2', {}, world)).toMatchObject({ user: 'jörg' });
});

it('an SSH configuration is refused for a value in an unknown encoding, but not for a comment', async () => {
  const world = worldWith(Buffer.from('Host a # \xcf\xf0\xe8\nHost b\n User \xcf\xf0\xe8\n', 'latin1'));
  await resolveSshSettings('a', {}, world);
  await expect(resolveSshSettings('b', {}, world)).rejects.toThrow('config line 3: the text is not in UTF-8');
});

it('an SSH configuration with more than 200,000 lines is refused', async () => {
  const hostOnLine = (number: number) => worldWith(`${'\n'.repeat(number - 1)}Host db1\n`);
  expect((await sshConfigSnapshotOf(hostOnLine(200_000))).aliases).toEqual(['db1']);
  expect(await sshConfigSnapshotOf(hostOnLine(200_001)).catch(failureOf)).toMatchObject({
    kind: 'badConfiguration',
    message: `${path} has more than 200,000 lines`,
  });
});

it('an unknown SSH configuration keyword gives a warning, unless IgnoreUnknown names it', async () => {
  const world = worldWith('IgnoreUnknown My*\nHost db1\n Username ops\n ForwardAgent yes\n MyOwn 1\nHost db2\n');
  expect((await resolveSshSettings('db1', {}, world)).unknownKeywords).toEqual([
    `${path} line 3: "Username" is not an ssh_config keyword, so the line is ignored`,
  ]);
  expect((await resolveSshSettings('db2', {}, world)).unknownKeywords).toEqual([]);
});

it("an Include with %n in an SSH configuration reads the host's file, and parsing then continues in the enclosing Host block", async () => {
  writeFileSync(join(home, '.ssh/db1.conf'), 'User ops\nHost other\n Port 1\n');
  const world = worldWith('Host db*\n Include %n.conf\n Port 2201\n');
  expect(await resolveSshSettings('db1', {}, world)).toMatchObject({ user: 'ops', port: 2201 });
});
