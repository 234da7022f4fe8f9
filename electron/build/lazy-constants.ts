/**
 * Makes the command line create a schema, or load one of Node's modules, at its first use. A command imports most of the
 * contract for a few texts and limits, and creating all schemas in those files would take longer than the command itself.
 *
 *     export const idSchema = z.string();   becomes   export const idSchema$ = lazy$(() => z.string());
 *     idSchema.parse(text)                  becomes   idSchema$.value.parse(text)
 *
 * The original name is then unbound, so esbuild's `define` replaces its uses and respects local names. Import such a
 * constant by name: a use through `import * as` fails the build.
 */
import { readFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { type Plugin, transform } from 'esbuild';
import { type ESTree, parseSync } from 'vite';

const REWRITTEN = /^(electron|cluster-node|node_modules\/commander)\//;
/** These modules have no side effects, so it does not matter when their constants are computed. Generated code has no schemas. */
const PURE = /^(electron\/(contract|shared)|cluster-node\/shared\/contract)\/(?!etcd\/)/;
const CHEAP = new Set(['Literal', 'ArrowFunctionExpression']);

const HELPER_PATH = 'synod:lazy';
const HELPER = `export const lazy$ = (create) => ({
  get value() {
    return Object.defineProperty(this, 'value', { value: create() }).value;
  },
});`;

interface Edit extends ESTree.Span {
  readonly text: string;
}

interface Module {
  readonly source: string;
  readonly edits: Edit[];
  /** The expression that replaces each name. */
  readonly define: Record<string, string>;
  readonly lazyExports: Set<string>;
}

export function lazyConstantsPlugin(root: string): Plugin {
  const modules = new Map<string, Module>();
  const nameOf = (path: string) => relative(root, path).replaceAll(sep, '/');
  const moduleAt = (path: string): Module => {
    const isLazy: IsLazy = (from, name) =>
      from.startsWith('.') && moduleAt(join(dirname(path), from)).lazyExports.has(name);
    return modules.getOrInsertComputed(path, () => readModule(path, PURE.test(nameOf(path)), isLazy));
  };
  return {
    name: 'lazy-constants',
    setup(build) {
      build.initialOptions.logOverride = { 'import-is-undefined': 'error' };
      build.onResolve({ filter: new RegExp(`^${HELPER_PATH}$`) }, () => ({ path: 'lazy', namespace: 'synod' }));
      build.onLoad({ filter: /^lazy$/, namespace: 'synod' }, () => ({ contents: HELPER }));
      build.onLoad({ filter: /\.[jt]s$/ }, async ({ path }) => {
        if (!REWRITTEN.test(nameOf(path))) return undefined;
        const { source, edits, define } = moduleAt(path);
        if (edits.length === 0) return undefined;
        const edited = edits.reduceRight(
          (all, { start, end, text }) => all.slice(0, start) + text + all.slice(end),
          source,
        );
        const options = { loader: 'ts', sourcefile: path, define } as const;
        return { contents: (await transform(`${edited}\nimport { lazy$ } from '${HELPER_PATH}';`, options)).code };
      });
    },
  };
}

/** Whether another module's export is a lazy constant. */
type IsLazy = (from: string, name: string) => boolean;

function readModule(path: string, isPure: boolean, isLazy: IsLazy): Module {
  const module: Module = { source: readFileSync(path, 'utf8'), edits: [], define: {}, lazyExports: new Set() };
  for (const statement of parseSync(path, module.source).program.body) {
    const declared = statement.type === 'ExportNamedDeclaration' ? statement.declaration : statement;
    if (declared?.type === 'VariableDeclaration' && declared.kind === 'const')
      rewriteConstants(module, declared, isPure);
    else if (statement.type === 'ImportDeclaration' && statement.importKind !== 'type')
      rewriteImport(module, statement, isLazy);
    else if (statement.type === 'ExportNamedDeclaration') rewriteReExport(module, statement, isLazy);
  }
  return module;
}

const lazily = (name: string, expression: string) => `${name}$ = /* @__PURE__ */ lazy$(() => (${expression}))`;
const textOf = (name: ESTree.ModuleExportName) => (name.type === 'Identifier' ? name.name : name.value);

function rewriteConstants(module: Module, { declarations }: ESTree.VariableDeclaration, isPure: boolean): void {
  for (const { id, init, start, end } of declarations) {
    if (id.type !== 'Identifier' || init === null || CHEAP.has(init.type)) continue;
    if (!isPure && !id.name.endsWith('Schema')) continue;
    module.edits.push({ start, end, text: lazily(id.name, module.source.slice(init.start, init.end)) });
    module.define[id.name] = `${id.name}$.value`;
    module.lazyExports.add(id.name);
  }
}

function rewriteImport({ edits, define }: Module, statement: ESTree.ImportDeclaration, isLazy: IsLazy): void {
  const from = statement.source.value;
  const builtin = from.startsWith('node:') ? `builtin${statement.start}` : null;
  if (builtin !== null)
    edits.push({ ...statement, text: `const ${lazily(builtin, `globalThis.process.getBuiltinModule('${from}')`)};` });
  for (const specifier of statement.specifiers) {
    if (specifier.type === 'ImportSpecifier' && specifier.importKind === 'type') continue;
    const local = specifier.local.name;
    const name = specifier.type === 'ImportSpecifier' ? textOf(specifier.imported) : null;
    if (builtin !== null) define[local] = name === null ? `${builtin}$.value` : `${builtin}$.value.${name}`;
    else if (name !== null && isLazy(from, name)) {
      edits.push({ ...specifier, text: `${name}$ as ${local}$` });
      define[local] = `${local}$.value`;
    }
  }
}

function rewriteReExport(module: Module, { source, specifiers }: ESTree.ExportNamedDeclaration, isLazy: IsLazy): void {
  for (const { local, exported, start, end } of specifiers) {
    if (source === null || !isLazy(source.value, textOf(local))) continue;
    module.edits.push({ start, end, text: `${textOf(local)}$ as ${textOf(exported)}$` });
    module.lazyExports.add(textOf(exported));
  }
}
