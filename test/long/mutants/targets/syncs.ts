/** Removes each sync of the node in turn: system calls, flags, and calls of the helpers in `storage/files.ts`. */
import { dirname, relative } from 'node:path';
import ts from 'typescript';
import { descendants } from '../mutants.ts';
import type { Target } from './target.ts';

const FS = "process.getBuiltinModule('node:fs/promises')";
const ONLY_SYNCS = /^(.+\.(data)?sync|f(data)?syncSync|syncFolder(Sync)?|syncAncestorFolders)$/;

export const syncs: Target = {
  sources: ['cluster-node/!(programs)/**/*.ts', 'cluster-node/programs/!(simulator)/**/*.ts'],
  tests: ['cluster-node/**/power-cut*.test.ts'],
  lastTests: [],
  writesFiles: false,
  changes: (source) =>
    descendants(source).flatMap((node) => {
      const replacement = withoutSync(node);
      return replacement === null ? [] : { node, replacement };
    }),
};

/** The same operation without its sync. null: this node does not sync. */
function withoutSync(node: ts.Node): string | null {
  const { parent } = node;
  if (ts.isCallExpression(node)) return ONLY_SYNCS.test(node.expression.getText()) ? 'Promise.resolve()' : null;
  if (ts.isPropertyAccessExpression(node)) return /^O_D?SYNC$/.test(node.name.text) ? '0' : null;
  if (ts.isObjectLiteralExpression(node)) {
    const flag = node.properties.find((one) => /^(sync|(flush|isDurable): (?!false)\w+)$/.test(one.getText()));
    return flag ? `{ ...${node.getText()}, ${flag.name?.getText()}: false }` : null;
  }
  if (!ts.isIdentifier(node) || ts.isImportSpecifier(parent) || ts.isFunctionDeclaration(parent)) return null;
  if (node.text === 'renameDurably') return `${FS}.rename`;
  if (node.text === 'removeDurably')
    return `(async (paths) => { for (const path of paths) await ${FS}.rm(path, { force: true }); })`;
  if (node.text !== 'writeFileDurably') return null;
  const helpers = relative(dirname(node.getSourceFile().fileName), 'cluster-node/storage/files.ts');
  return `(async (...args) => (await import('./${helpers}')).replaceFile(...args))`;
}
