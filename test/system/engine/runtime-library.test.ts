/** The libatomic replacement for the hosts' Node.js runtime, and the patches that load it, checked with binutils. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { copyPatchedRuntime } from '../../../electron/build/patched-runtime.ts';
import { nodeJsRuntimeResources } from '../../../electron/cli/starting/resources.ts';
import { HostRuntimes } from '../../../electron/engine/changes/install/host/runtimes.ts';
import { sha256OfFile } from '../../../electron/engine/hosts/ssh/upload.ts';
import { hostRuntimes, runtimePatchesAt } from '../../../electron/engine/state/computer/host-runtime.ts';
import { dist, root } from '../../fixtures/built.ts';

const sources = join(root, 'cluster-node/libatomic');
const folder = mkdtempSync(join(tmpdir(), 'synod-library-'));
afterAll(() => rmSync(folder, { recursive: true }));

const run = (program: string, ...words: string[]) =>
  execFileSync(program, words, { encoding: 'utf8', maxBuffer: 2 ** 26 });
const readElf = (option: string, path: string) => run('readelf', '--wide', option, path);
const symbolsOf = (path: string) => readElf('--dyn-syms', path).split('\n');

it('the committed libatomic replacements match a build from their source', () => {
  run('sh', join(sources, 'build.sh'), folder);
  for (const name of ['x64.so', 'arm64.so'])
    expect(readFileSync(join(folder, name)).equals(readFileSync(join(sources, name))), name).toBe(true);
});

it('the compare-and-exchange of the libatomic replacement handles every size and alignment, and loses no update', () => {
  const option = process.arch === 'x64' ? '-mcx16' : '-mno-outline-atomics';
  const [source, trial] = [join(root, 'test/fixtures/compare-exchange-trial.c'), join(folder, 'trial')];
  run('gcc', '-O2', '-fno-strict-aliasing', '-pthread', option, '-o', trial, source);
  expect(run(trial)).toBe('ok\n');
});

describe.for([
  ['x64', 'x86_64'],
  ['arm64', 'aarch64'],
] as const)('the Node.js runtime for %s', ([architecture, machine]) => {
  const pinned = hostRuntimes[architecture];
  const patched = join(folder, architecture, 'node');
  let published = '';

  beforeAll(async () => {
    const runtimeCacheDir = join(root, '.cache/runtimes');
    published = await new HostRuntimes({ ...nodeJsRuntimeResources(dist), runtimeCacheDir }).pathFor(machine, 'a host');
    copyPatchedRuntime(published, patched, architecture);
  }, 300_000);

  it('imports no libatomic symbol that the replacement library lacks', () => {
    const namesIn = (path: string, pattern: RegExp) => symbolsOf(path).flatMap((line) => pattern.exec(line)?.[1] ?? []);
    const imported = namesIn(published, / UND (\S+@LIBATOMIC\S*|__atomic\S*)/);
    const exported = namesIn(join(sources, `${architecture}.so`), / FUNC .* \d+ (\S+)/);
    expect(imported).toEqual(exported.map((name) => name.replace('@@', '@')));
  });

  it('has patch offsets that match its ELF sections', () => {
    const sections = readElf('--sections', published);
    const startOf = (name: string) => Number(`0x${new RegExp(`\\${name} +\\w+ +\\w+ (\\w+)`).exec(sections)?.[1]}`);
    const entries = Number(/contains (\d+) entries/.exec(readElf('--dynamic', published))?.[1]);
    const [bytes, strings] = [readFileSync(published), startOf('.dynstr')];
    const offsets = {
      strings,
      libraryName: bytes.indexOf('\0libatomic.so.1\0', strings) + 1,
      unusedName: bytes.indexOf('\0__gmon_start__\0', strings) + 1,
      unusedEntry: startOf('.dynamic') + 16 * (entries - 1),
    };
    expect(pinned.patches, JSON.stringify(offsets)).toEqual(runtimePatchesAt(offsets));
  });

  it('differs after the patches only in the name of its library, its search path and an unused symbol', async () => {
    const linesOf = (path: string) =>
      new Set([...readElf('--dynamic', path).split('\n'), ...symbolsOf(path)].filter((line) => line.startsWith(' ')));
    const [before, after] = [linesOf(published), linesOf(patched)];
    expect([...after.difference(before)]).toEqual([
      expect.stringMatching(/\(NEEDED\).*\[node\.parts\.so]$/),
      expect.stringMatching(/\(RUNPATH\).*\[\$ORIGIN]$/),
      expect.stringMatching(/WEAK +DEFAULT +UND \$ORIGIN$/),
    ]);
    expect([...before.difference(after)]).toEqual([
      expect.stringContaining('[libatomic.so.1]'),
      expect.stringContaining('__gmon_start__'),
    ]);
    expect(after.values().some((line) => line.includes('(NULL)'))).toBe(true);
    expect(await sha256OfFile(patched)).toBe(pinned.patchedSha256);
  });
});

it("the patched Node.js runtime prefers the host's libatomic if there is one", () => {
  const bindings = run('sh', '-c', 'LD_DEBUG=bindings "$0" --version 2>&1', join(folder, process.arch, 'node'));
  expect(bindings).toMatch(/\/node .* to \S+\/libatomic\.so\.1 .*`__atomic_compare_exchange'/);
});
