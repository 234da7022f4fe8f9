import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { folderAccessFinding, folderAccessScript, parseFolderAccess } from './folder-access.ts';

const said = (folder: string) => execFileSync('sh', ['-s'], { input: folderAccessScript(folder), encoding: 'utf8' });
const found = (folder: string) => folderAccessFinding(parseFolderAccess(said(folder)), folder)?.found;

it.skipIf(process.platform !== 'linux')('the install check finds directories a node cannot access', () => {
  expect(found('/home/ops/data')).toContain('its systemd unit hides /home');
  expect(found('/var/tmp')).toContain('its systemd unit hides /var/tmp');
  expect(found('/homes/data')).toBeUndefined();
  expect(found('/var/lib/not/there')).toBeUndefined();
  const own = mkdtempSync(join(tmpdir(), 'synod-closed-'));
  onTestFinished(() => rmSync(own, { recursive: true }));
  symlinkSync('/home', join(own, 'link'));
  const lines = said(join(own, 'link/data')).split('\n');
  expect(lines).toEqual(expect.arrayContaining(['closed\thidden\t/home', `closed\tmode\t${own}`]));
});
