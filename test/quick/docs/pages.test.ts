/** The manual names only what is there: links with their headings, and files and folders of the tree. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join, relative } from 'node:path';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../../..');
const TREES = ['app', 'electron', 'cluster-node', 'test', 'docs'];
const tree = TREES.flatMap((top) => [
  top,
  ...readdirSync(join(root, top), { recursive: true, encoding: 'utf8' }).map((path) => join(top, path)),
]);
const pages = [...readdirSync(root), ...tree].filter((path) => /^(docs\/.*|[A-Z]+)\.md$/.test(path));

const textOf = (path: string) => readFileSync(join(root, path), 'utf8');
const withoutCode = (text: string) => text.replace(/^```.*?^```/gms, '');

/** As GitHub names them. */
function anchorsOf(page: string): string[] {
  const headings = [...withoutCode(textOf(page)).matchAll(/^#+ (.+)$/gm)].map(([, heading]) => heading as string);
  return headings.map((heading) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

function isBroken(page: string, link: string): boolean {
  if (/^[a-z]+:/.test(link)) return false;
  const [file, anchor] = link.split('#') as [string, string?];
  const target = file === '' ? page : relative(root, join(root, dirname(page), file));
  return !existsSync(join(root, target)) || (anchor !== undefined && !anchorsOf(target).includes(anchor));
}

/** `cluster-node/paxos/`, or the end of a path, such as `clients/lease-clock.ts`. */
function isMissing(name: string): boolean {
  const path = name.replace(/\/$/, '');
  const isOurs = TREES.includes(path.split('/')[0] as string) ? path.includes('/') : /^[\w./-]+\.tsx?$/.test(path);
  return isOurs && !/[*<…]/.test(path) && !tree.some((one) => one === path || one.endsWith(`/${path}`));
}

it.each(pages)('%s', (page) => {
  const text = withoutCode(textOf(page));
  const links = [...text.matchAll(/\]\(([^)\s]+)\)|src="([^"]+)"/g)].map(
    ([, link, image]) => (link ?? image) as string,
  );
  expect(links.filter((link) => isBroken(page, link))).toEqual([]);
  const names = [...text.matchAll(/`([^`\s]+)`/g)].map(([, name]) => name as string);
  expect(names.filter(isMissing)).toEqual([]);
});

it('the map of the engine has all its folders, in the order that the check holds', () => {
  const { forbidden } = createRequire(import.meta.url)('../../../.dependency-cruiser.cjs') as {
    forbidden: { name: string }[];
  };
  const within = (part: string) => forbidden.flatMap(({ name }) => name.split(`${part}-order: `)[1] ?? []);
  const order = within('engine').flatMap((part) => [part, ...within(part)]);
  const map =
    textOf('docs/internals/code-map.md')
      .split(/^ {2}engine\/.*$/m)[1]
      ?.split(/^ {2}\S/m)[0] ?? '';
  expect([...map.matchAll(/^ {4,6}([a-z/-]+)\//gm)].map(([, folder]) => folder)).toEqual(order);
});

it('decisions are headed by the number of their file', () => {
  const decisions = tree.filter((path) => path.startsWith('docs/internals/adr/'));
  expect(decisions.length).toBeGreaterThan(0);
  for (const path of decisions)
    expect(textOf(path)).toMatch(new RegExp(`^# ${Number.parseInt(basename(path), 10)}\\. `));
});

it('no comment begins with "Of" or "By", which leaves out its subject', () => {
  const sources = tree.filter((path) => /\.[jt]sx?$/.test(path) && !path.includes('/contract/etcd/'));
  const clipped = sources.filter((path) => /(?:\/\*\*(?:\n +\*)?|\/\/) (?:Of|By) (?!default)/.test(textOf(path)));
  expect(clipped).toEqual([]);
});

it('comments name pages that are there', () => {
  const sources = tree.filter((path) => /\.[jt]sx?$/.test(path));
  const named = sources.flatMap((path) => [...textOf(path).matchAll(/\bdocs\/[\w/-]+\.md\b/g)].map(([page]) => page));
  expect(named.filter((page) => !pages.includes(page))).toEqual([]);
});

it('the contents list every page', () => {
  const contents = textOf('docs/README.md');
  const listed = pages.filter((page) => /^docs\/\w+\/[\w-]+\.md$/.test(page));
  expect(listed.length).toBeGreaterThan(0);
  expect(listed.filter((page) => !contents.includes(`](${relative('docs', page)})`))).toEqual([]);
});
