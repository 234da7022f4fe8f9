#!/usr/bin/env node
/**
 * Makes a deb with dpkg-deb or an rpm with rpmbuild. electron-builder calls it in place of fpm, with fpm's options, and
 * with the files as `SOURCE=PATH`. An option that it does not know is an error.
 */
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { findProgram } from '../engine/state/computer/programs.ts';

const text = { type: 'string', default: '' } as const;
const texts = { type: 'string', multiple: true } as const;
const { values: given, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    force: { type: 'boolean' },
    s: text,
    t: text,
    d: texts,
    name: text,
    version: text,
    iteration: text,
    architecture: text,
    package: text,
    description: text,
    maintainer: text,
    vendor: text,
    url: text,
    license: text,
    category: text,
    'after-install': text,
    'after-remove': text,
    'deb-priority': text,
    'deb-compression': text,
    'deb-recommends': texts,
    'rpm-summary': text,
    'rpm-os': text,
    'rpm-compression': text,
  },
});
const files = positionals.map((pair) => {
  const at = pair.lastIndexOf('=/');
  return { source: pair.slice(0, at), path: pair.slice(at + 1) };
});
/** The compression level, from 0 (none) to 9. electron-builder uses the same variable for its archives. */
const level = process.env['ELECTRON_BUILDER_COMPRESSION_LEVEL'] ?? '6';

function run(program: string, words: readonly string[]): void {
  if (findProgram([program]) === null) throw new Error(`${program} is needed for the ${given.t} package. Install it.`);
  execFileSync(program, words, { stdio: 'inherit' });
}

const fieldsOf = (fields: Record<string, string | undefined>) =>
  Object.entries(fields).flatMap(([name, value]) => (value ? [`${name}: ${value}`] : []));

function makeDeb(tree: string): void {
  const bytes = globSync('**', { cwd: tree }).reduce((sum, name) => sum + statSync(join(tree, name)).size, 0);
  const control = fieldsOf({
    Package: given.name,
    Version: [given.version, given.iteration].filter(Boolean).join('-'),
    Architecture: given.architecture,
    Maintainer: given.maintainer,
    Homepage: given.url,
    Section: given.category,
    Priority: given['deb-priority'],
    'Installed-Size': String(Math.ceil(bytes / 1024)),
    Depends: given.d?.join(', '),
    Recommends: given['deb-recommends']?.join(', '),
    Description: given.description,
  });
  const folder = join(tree, 'DEBIAN');
  mkdirSync(folder);
  writeFileSync(join(folder, 'control'), `${control.join('\n')}\n`);
  for (const [name, script] of Object.entries({ postinst: given['after-install'], postrm: given['after-remove'] })) {
    copyFileSync(script, join(folder, name));
    chmodSync(join(folder, name), 0o755);
  }
  const method = given['deb-compression'];
  const compression = level === '0' ? 'none' : ({ gz: 'gzip', zst: 'zstd' }[method] ?? method);
  run('dpkg-deb', ['--root-owner-group', `-Z${compression}`, `-z${level}`, '--build', tree, given.package]);
}

function makeRpm(tree: string, work: string): void {
  const script = (path: string) => readFileSync(path, 'utf8').replaceAll('%', '%%');
  const method = { gzip: '.gzdio', bzip2: '.bzdio' }[given['rpm-compression']] ?? 'T.xzdio';
  const spec = [
    ...fieldsOf({
      Name: given.name,
      Version: given.version,
      Release: given.iteration || '1',
      Summary: given['rpm-summary'],
      License: given.license,
      URL: given.url,
      Vendor: given.vendor,
      Packager: given.maintainer,
      Requires: given.d?.join(', '),
      AutoReqProv: 'no',
    }),
    `%description\n${given.description}`,
    `%post\n${script(given['after-install'])}`,
    `%postun\n${script(given['after-remove'])}`,
    '%files\n%defattr(-,root,root)',
    ...files.map(({ path }) => `"${path}"`),
  ];
  writeFileSync(join(work, 'spec'), `${spec.join('\n')}\n`);
  const macros = {
    _topdir: work,
    _dbpath: join(work, 'database'),
    _rpmdir: work,
    _build_name_fmt: 'made.rpm',
    _binary_payload: level === '0' ? 'w0.gzdio' : `w${level}${method}`,
    // Links to build ids would clash with those of other Electron applications.
    _build_id_links: 'none',
  };
  const defines = Object.entries(macros).flatMap(([name, value]) => ['--define', `${name} ${value}`]);
  const target = { amd64: 'x86_64', arm64: 'aarch64' }[given.architecture] ?? given.architecture;
  // The spec has no install section, so nothing strips the hosts' runtimes, whose digests are pinned.
  run('rpmbuild', ['-bb', '--quiet', '--target', target, '--buildroot', tree, ...defines, join(work, 'spec')]);
  copyFileSync(join(work, 'made.rpm'), given.package);
}

const make = { deb: makeDeb, rpm: makeRpm }[given.t];
if (make === undefined) throw new Error(`For ${given.t} packages, set CUSTOM_FPM_PATH to the real fpm.`);
process.umask(0o022);
const work = mkdtempSync(join(tmpdir(), 'synod-package-'));
try {
  const tree = join(work, 'tree');
  for (const { source, path } of files) cpSync(source, join(tree, path), { recursive: true, verbatimSymlinks: true });
  run('chmod', ['-R', 'u=rwX,go=rX', tree]);
  make(tree, work);
} finally {
  rmSync(work, { recursive: true, force: true });
}
