import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { currentPlatformArch } from '../../engine/state/computer/system.ts';
import { NODEJS_LICENCE_PATH } from './notices.ts';
import { packageJsonPathOf, packageLicenceNotices, readLicenceText } from './packages.ts';

const manifest = (name: string, more: object = { license: 'MIT' }) => JSON.stringify({ name, version: '1', ...more });

/** The notices of a project that has these files in its node_modules, and bundles each `used.js`. */
function noticesWith(files: Readonly<Record<string, string>>) {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'synod-notices-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const bundled: string[] = [];
  for (const [name, text] of Object.entries({ ...files, '../package.json': manifest('own', {}), '../used.js': '' })) {
    const path = join(root, 'node_modules', name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    if (name.endsWith('/used.js')) bundled.push(path);
  }
  return packageLicenceNotices(bundled, root);
}

it("the licence notices include a package's licence, its NOTICE and the terms of vendored code", () => {
  const notices = noticesWith({
    'a/package.json': manifest('a'),
    'a/LICENSE.md': 'its\r\nlicence\r\n',
    'a/NOTICE': 'its notice',
    'a/license.js': 'code',
    'a/used.js': '// Copyright B\n// terms of B\nb();\n/* a remark */\n/* Copyright C */\nc();',
    'a/vendor/package.json': '{ "type": "module" }',
    'a/vendor/COPYING': 'terms of D',
    'a/vendor/lib/used.js': '/* Copyright C */',
    'a/other/LICENSE': 'not bundled',
  });
  const text = 'its\nlicence\n\nits notice\n\nterms of D\n\n// Copyright B\n// terms of B\n\n/* Copyright C */';
  expect(notices).toEqual([{ name: 'a', version: '1', licence: 'MIT', text }]);
});

it('the licence notices list each version of a package once, in order', () => {
  const copy = (folder: string, version: string) => ({
    [`${folder}/package.json`]: manifest('a', { version, license: 'ISC' }),
    [`${folder}/LICENSE`]: `terms ${version}`,
    [`${folder}/used.js`]: '',
  });
  const files = { ...copy('a', '2'), ...copy('b/node_modules/a', '1'), ...copy('c/node_modules/a', '1') };
  expect(noticesWith(files).map(({ text }) => text)).toEqual(['terms 1', 'terms 2']);
});

it.each([
  ['a 1 is bundled, but it names no licence', {}, 'LICENSE'],
  ['its licence "(MIT AND GPL-3.0-only)" is unknown', { license: '(MIT AND GPL-3.0-only)' }, 'LICENSE'],
  ['it has no licence file', { license: 'MIT' }, 'NOTICE'],
  ['it belongs to no package', { version: null }, 'LICENSE'],
])('a bundled package with unclear licensing fails the build with: %s', (message, fields, file) => {
  const files = { 'a/package.json': manifest('a', fields), [`a/${file}`]: 'terms', 'a/used.js': '' };
  expect(() => noticesWith(files)).toThrow(message);
});

it.runIf(currentPlatformArch.startsWith('linux'))('the bundled Node.js licence matches the published one', () => {
  const runtime = dirname(packageJsonPathOf(`node-${currentPlatformArch}`, import.meta.dirname));
  expect(readLicenceText(NODEJS_LICENCE_PATH)).toBe(readLicenceText(join(runtime, 'LICENSE')));
});
