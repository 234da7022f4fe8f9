/** The manual names only what exists: links with their headings, files and directories, and symbols of the code. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join, relative } from 'node:path';
import { describe, expect, it } from 'vitest';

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

it.each(pages)('%s has no broken link and names no missing file', (page) => {
  const text = withoutCode(textOf(page));
  const links = [...text.matchAll(/\]\(([^)\s]+)\)|src="([^"]+)"/g)].map(
    ([, link, image]) => (link ?? image) as string,
  );
  expect(links.filter((link) => isBroken(page, link))).toEqual([]);
  const names = [...text.matchAll(/`([^`\s]+)`/g)].map(([, name]) => name as string);
  expect(names.filter(isMissing)).toEqual([]);
});

describe('the references to code in ARCHITECTURE.md and docs/internals', () => {
  const withoutComments = (code: string) => code.replace(/^\s*\/\*.*?\*\/|(?:^|\s)\/\/[^\n]*/gms, '');
  const wordsIn = (code: string) => new Set(withoutComments(code).match(/[\w$]+/g));
  /** A decision may name what the code deliberately does not use. */
  const REJECTED = ['O_DIRECT'];
  const thisFile = relative(root, import.meta.filename);
  const sources = tree.filter((path) => /\.(?:[jt]sx?|pml|sh)$/.test(path) && path !== thisFile);
  const code = [...sources, 'package.json'].map((path) => withoutComments(textOf(path))).join('\n');
  const words = new Set([...REJECTED, ...(code.match(/[\w$]+/g) ?? [])]);
  const paths = [...tree, ...readdirSync(root).filter((name) => name.includes('.'))].map((path) => `/${path}`);
  function pathsEndingWith(name: string): string[] {
    const end = new RegExp(`/${name.replaceAll('.', '\\.').replaceAll('*', '[^/]*')}$`);
    return paths.filter((path) => end.test(path));
  }

  /** A path of the tree, or a file that the code names, such as `born-<number>.json` or `CLUSTER-ID.log/`. */
  function pathExists(name: string): boolean {
    const path = name.replace(/\/$/, '').replace(/<\w+>/g, '*');
    if (pathsEndingWith(path).length > 0) return true;
    const isSource = /\.tsx?$/.test(path) || pathsEndingWith(path.split('/')[0] as string).length > 0;
    return !isSource && path.split(/-?(?:\*|\b[A-Z][A-Z-]*\b)|\//).every((part) => code.includes(part));
  }

  /** A symbol that is followed by its file, as in "`name` (`file.ts`)", must be in that file. */
  function symbolExists(symbol: string, file: string | undefined): boolean {
    const candidates = file === undefined ? [words] : pathsEndingWith(file).map((path) => wordsIn(textOf(path)));
    return candidates.some((known) => symbol.split('.').every((word) => known.has(word)));
  }

  function unknownNamesIn(text: string): string[] {
    const spans = [...withoutCode(text).matchAll(/`([^`\n]+)`(?=(?: \(`([^`]+\.tsx?)`\))?)/g)];
    const unknown = spans.flatMap(([, name = '', file]) => {
      if (/^[\w.<*][\w./<>*-]*$/.test(name) && /\/|\.(?:[cm]?[jt]sx?|jsonl?|md|db|pml)$/.test(name))
        return pathExists(name) ? [] : name;
      const symbol = /^([A-Za-z_]\w*(?:\.\w+)*)(?:\(.*\))?$/.exec(name)?.[1];
      return symbol === undefined || symbolExists(symbol, file) ? [] : name;
    });
    const inCommands = text.match(/(?<= )(?:app|electron|cluster-node|test)\/[\w./-]*\w/g) ?? [];
    return [...unknown, ...inCommands.filter((path) => !tree.includes(path))];
  }

  /** The indentation gives each line's parent. A description names subdirectories as "name/:", and files by name. */
  function unknownPathsInMap(map: string): string[] {
    const parents: string[] = [];
    return [...map.matchAll(/^( *)((?:[\w/-]+\/ ?)+)(.*)$/gm)].flatMap(([, indent = '', names = '', text = '']) => {
      parents.length = indent.length / 2;
      const directories = names
        .trim()
        .split(' ')
        .map((name) => join(...parents, name));
      parents.push(names.trim());
      const children = text.match(/[\w/-]+\/(?=[:,]| and | is )|[\w-]+\.ts\b/g) ?? [];
      const exists = (path: string) => existsSync(join(root, path));
      return [
        ...directories.filter((path) => !exists(path)),
        ...children.filter((child) => !directories.some((path) => exists(join(path, child)))),
      ];
    });
  }

  it.each(pages.filter((page) => /^ARCHITECTURE|^docs\/internals/.test(page)))(
    '%s names only paths and symbols that exist',
    (page) => expect(unknownNamesIn(textOf(page))).toEqual([]),
  );

  it('the documented map of the source tree lists only directories that exist', () => {
    const map = textOf('docs/internals/code-map.md').split('```')[1] as string;
    expect(map).toContain('\ncluster-node/\n');
    expect(unknownPathsInMap(map)).toEqual([]);
  });

  it.each([
    ['`judgeHealthily`', 'judgeHealthily'],
    ['`HostAccess.noSuchMethod()`', 'HostAccess.noSuchMethod()'],
    ['`createEngine` (`electron/cli/main.ts`)', 'createEngine'],
    ['`server/paxos`', 'server/paxos'],
    ['`no-such-file.ts`', 'no-such-file.ts'],
    ['`shared/judgement/*-nothing.ts`', 'shared/judgement/*-nothing.ts'],
    ['```sh\nnpm test -- test/quick/nothing.test.ts\n```', 'test/quick/nothing.test.ts'],
  ])('the check finds the wrong name in %j', (text, name) => expect(unknownNamesIn(text)).toEqual([name]));

  it('the check finds a directory under the wrong parent, and a wrong subdirectory', () => {
    const map = 'electron/\n  paxos/   the protocol\ncluster-node/\n  kv/   keys; admin/: users; nothing/: wrong';
    expect(unknownPathsInMap(map)).toEqual(['electron/paxos/', 'nothing/']);
  });
});

it("the documented map of the source tree lists the backend's directories in the layer order that dependency-cruiser enforces", () => {
  const { forbidden } = createRequire(import.meta.url)('../../../.dependency-cruiser.cjs') as {
    forbidden: { name: string }[];
  };
  const within = (part: string) =>
    forbidden.flatMap(({ name }) => (name.startsWith(`${part}-order: `) ? name.slice(`${part}-order: `.length) : []));
  const order = within('engine').flatMap((part) => [part, ...within(part)]);
  const map =
    textOf('docs/internals/code-map.md')
      .split(/^ {2}engine\/.*$/m)[1]
      ?.split(/^ {2}\S/m)[0] ?? '';
  expect([...map.matchAll(/^ {4,6}([a-z/-]+)\//gm)].map(([, folder]) => folder)).toEqual(order);
});

it("each architecture decision record's heading has the number in its file name", () => {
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

it('every page of the manual that a source file mentions exists', () => {
  const sources = tree.filter((path) => /\.[jt]sx?$/.test(path));
  const named = sources.flatMap((path) => [...textOf(path).matchAll(/\bdocs\/[\w/-]+\.md\b/g)].map(([page]) => page));
  expect(named.filter((page) => !pages.includes(page))).toEqual([]);
});

it("the manual's table of contents lists every page", () => {
  const contents = textOf('docs/README.md');
  const listed = pages.filter((page) => /^docs\/\w+\/[\w-]+\.md$/.test(page));
  expect(listed.length).toBeGreaterThan(0);
  expect(listed.filter((page) => !contents.includes(`](${relative('docs', page)})`))).toEqual([]);
});
