import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { build } from 'esbuild';
import { expect, it, onTestFinished } from 'vitest';
import { lazyConstantsPlugin } from './lazy-constants.ts';

/** What the program logs, and the modules of Node that it loads, in order. */
async function run(main: string, contract = ''): Promise<unknown[]> {
  const root = mkdtempSync(join(tmpdir(), 'lazy-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'electron/contract'), { recursive: true });
  writeFileSync(join(root, 'electron/contract/a.ts'), contract);
  writeFileSync(join(root, 'electron/contract/again.ts'), "export { a as c } from './a.ts';");
  const entry = join(root, 'electron/main.ts');
  writeFileSync(entry, main);
  const plugins = [lazyConstantsPlugin(root)];
  const { outputFiles } = await build({
    entryPoints: [entry],
    bundle: true,
    write: false,
    logLevel: 'silent',
    plugins,
  });
  const logged: unknown[] = [];
  const log = (value: unknown) => logged.push(value);
  const getBuiltinModule = (name: string) => log(name) && process.getBuiltinModule(name);
  runInNewContext(outputFiles[0]?.text ?? '', { log, process: { getBuiltinModule } });
  return logged;
}

it('the bundler plugin for lazy constants evaluates a constant of the API contract modules only once, at its first use', async () => {
  const contract = "/* … */ const inner = log('inner'); export const a: object = { inner }, unused = log('unused');";
  const main =
    "import { c as b } from './contract/again.ts'; log('start'); log(b === b); log({ b }); ((b) => log(b))(7);";
  expect(await run(main, contract)).toEqual(['start', 'inner', true, { b: { inner: 2 } }, 7]);
});

it('outside the API contract modules, the bundler plugin for lazy constants defers only the construction of validation schemas', async () => {
  expect(await run("const aSchema = log('schema'); const b = log('other'); log(aSchema);")).toEqual([
    'other',
    'schema',
    2,
  ]);
});

it("the bundler plugin for lazy constants loads Node's built-in modules only at their first use", async () => {
  const main = `import { basename as base } from 'node:path'; import tls from 'node:tls'; import util from 'node:util';
    log('start'); log(base('a/b') || tls); log(util.format('%d', 1));`;
  expect(await run(main)).toEqual(['start', 'node:path', 'b', 'node:util', '1']);
});

it('the bundler plugin for lazy constants fails the build if a deferred constant is used through a namespace import', async () => {
  await expect(run("import * as all from './contract/a.ts'; log(all.a);", 'export const a = [];')).rejects.toThrow(
    'no matching export',
  );
});
