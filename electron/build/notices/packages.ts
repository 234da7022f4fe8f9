/** Finds the npm packages that bundled files come from, and reads their licences. */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import * as z from 'zod';
import type { LicenceNotice } from '../../shared/notices.ts';

/** Licences that only require Synod to pass on their text and copyright lines. */
const KNOWN_LICENCES = new Set([
  '0BSD',
  'Apache-2.0',
  'BlueOak-1.0.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  'ISC',
  'MIT',
  'MIT-0',
  'OFL-1.1',
  'Unlicense',
]);

/** These packages are published with their dependencies built in, so no bundler sees those dependencies. */
const PREBUNDLED = new Set(['d3-array']);

/** Published without a licence file. The comments in their sources state the terms. */
const LICENSED_IN_COMMENTS = new Set(['@bufbuild/protobuf']);

const LICENCE_FILE = /^(licen[cs]e|copying)/i;
const LEGAL_FILE = /^(licen[cs]e|copying|notice|copyright-?notice|third-?party)[\w-]*(\.(md|txt))?$/i;

const manifestSchema = z.object({
  name: z.string(),
  version: z.string(),
  license: z.string().optional().catch(undefined),
  /** npm's deprecated form of `license`. */
  licenses: z.array(z.object({ type: z.string() })).catch([]),
  dependencies: z.record(z.string(), z.string()).catch({}),
});
type Package = z.infer<typeof manifestSchema> & { readonly folder: string };

/** One notice for each package and version. Throws if a licence is unknown. Files of `root`'s own package need none. */
export function packageLicenceNotices(bundled: readonly string[], root: string): LicenceNotice[] {
  const packages = new Map<string, { owner: Package; files: string[] }>();
  const owners = new Map<string, Package>();
  // The set grows during iteration.
  const queue = new Set(bundled.toSorted());
  for (const file of queue) {
    const owner = owners.getOrInsertComputed(dirname(file), () => packageOf(file));
    if (owner.folder === root) continue;
    const key = `${owner.name} ${owner.version}`;
    if (!packages.has(key)) packages.set(key, { owner, files: [] });
    packages.get(key)?.files.push(file);
    if (PREBUNDLED.has(owner.name))
      for (const name of Object.keys(owner.dependencies)) queue.add(packageJsonPathOf(name, owner.folder));
  }
  return [...packages].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, { owner, files }]) => noticeOf(owner, files));
}

function noticeOf({ name, version, license, licenses, folder }: Package, files: readonly string[]): LicenceNotice {
  const refuse = (problem: string, remedy: string) =>
    new Error(`${name} ${version} is bundled, but ${problem}. Read its terms in ${folder}. Then ${remedy}.`);
  const orListIt = (list: string) => `stop using it, or extend ${list} in electron/build/notices/packages.ts`;

  const licence = license ?? licenses.map(({ type }) => type).join(' OR ');
  if (licence === '') throw refuse('it names no licence', 'use a version that names one, or another package');
  const parts = licence.replaceAll(/[()]/g, '').split(/ AND | OR /);
  if (!parts.every((part) => KNOWN_LICENCES.has(part)))
    throw refuse(`its licence "${licence}" is unknown`, orListIt('KNOWN_LICENCES'));
  if (!legalFilesIn(folder).some((file) => LICENCE_FILE.test(file)) && !LICENSED_IN_COMMENTS.has(name))
    throw refuse('it has no licence file', orListIt('LICENSED_IN_COMMENTS'));

  // Third-party code within a package has its licence in one of its parent folders, or in a comment.
  const folders = [...new Set(files.flatMap(ancestors))].filter((path) => path.startsWith(folder)).sort();
  const texts = folders.flatMap((path) => legalFilesIn(path).map((file) => readLicenceText(join(path, file))));
  // Only a helper of Vite is bundled, and none of the many packages that its licence goes on to list.
  const ownTexts = name === 'vite' ? texts.map((text) => text.replace(/\s+# Licenses of bundled.*/s, '')) : texts;
  const comments = copyrightComments(files.filter((file) => /\.([cm]?js|css)$/.test(file)));
  return { name, version, licence, text: [...ownTexts, ...comments].join('\n\n') };
}

const legalFilesIn = (folder: string) =>
  readdirSync(folder, { withFileTypes: true })
    .flatMap((entry) => (entry.isFile() && LEGAL_FILE.test(entry.name) ? [entry.name] : []))
    .sort();

/** Returns each copyright comment once. The bundlers' "legal comments" need a marker, which many comments lack. */
export function copyrightComments(files: readonly string[]): string[] {
  const hasCopyright = (text: string) => /copyright/i.test(text);
  const sources = files.map(readLicenceText).filter(hasCopyright);
  const comments = sources.flatMap((source) => source.match(/^[ \t]*\/\*[^]*?\*\/|(?:^[ \t]*\/\/.*\n)+/gm) ?? []);
  return [...new Set(comments.filter(hasCopyright).map((comment) => comment.trimEnd()))];
}

export const readLicenceText = (file: string): string => readFileSync(file, 'utf8').replaceAll('\r\n', '\n').trimEnd();

/** The package.json of the package that `specifier` names when it is imported in `from`. */
export function packageJsonPathOf(specifier: string, from: string): string {
  const name = specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/');
  const places = [from, ...ancestors(from)].map((folder) => join(folder, 'node_modules', name, 'package.json'));
  const found = places.find((path) => existsSync(path));
  if (found === undefined) throw new Error(`${specifier} is bundled, but no package ${name} is found from ${from}.`);
  return realpathSync(found);
}

/** Passes over a package.json that only sets the type of a folder's modules. */
function packageOf(file: string): Package {
  for (const folder of ancestors(file)) {
    if (basename(folder) === 'node_modules') break;
    const path = join(folder, 'package.json');
    const manifest = existsSync(path) ? manifestSchema.safeParse(JSON.parse(readLicenceText(path))).data : undefined;
    if (manifest !== undefined) return { ...manifest, folder };
  }
  throw new Error(`${file} is bundled, but it belongs to no package, so its licence is unknown.`);
}

/** The parent folders of a path, nearest first. */
function ancestors(path: string): string[] {
  const parent = dirname(path);
  return parent === path ? [] : [parent, ...ancestors(parent)];
}
