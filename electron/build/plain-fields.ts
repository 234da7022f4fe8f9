/**
 * Compiles the `#private` members on a node's request path to ordinary properties. V8's quick compiler (Maglev) makes a
 * generic call for every assignment to a private field, which costs several percent of the CPU time per write.
 *
 * The properties are enumerable, so instances of these classes must not be spread, serialized or logged.
 */
import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import type { Plugin } from 'esbuild';
import { type ESTree, parseSync, Visitor } from 'vite';

const REQUEST_PATH =
  /[\\/]cluster-node[\\/](paxos|kv|storage|shared[\\/]basics|server[\\/](api|clients|loop|peer|telemetry))[\\/].*\.ts$/;

export const lowerPrivateFieldsPlugin: Plugin = {
  name: 'plain-fields',
  setup(build) {
    build.onLoad({ filter: REQUEST_PATH }, async ({ path }) => ({
      contents: lowerPrivateFields(await readFile(path, 'utf8'), basename(path)),
      loader: 'ts',
    }));
  },
};

/**
 * Replaces `#name` with `$name`. A file stays as it is if a subclass in it has private members, because they could repeat a
 * name of the base class, or be logged as part of an error. So does a file that tests `#name in object`.
 */
export function lowerPrivateFields(source: string, filename: string): string {
  const offsets = new Set<number>();
  const obstacles: ESTree.Node[] = [];
  const checkClass = ({ superClass, body }: ESTree.Class) => {
    const hasPrivate = body.body.some((member) => 'key' in member && member.key.type === 'PrivateIdentifier');
    if (superClass && hasPrivate) obstacles.push(superClass);
  };
  new Visitor({
    PrivateIdentifier: ({ start }) => offsets.add(start),
    ClassDeclaration: checkClass,
    ClassExpression: checkClass,
    BinaryExpression: ({ left }: { left: ESTree.Node }) => left.type === 'PrivateIdentifier' && obstacles.push(left),
  }).visit(parseSync(filename, source).program);
  if (obstacles.length > 0) return source;
  return source.replaceAll('#', (hash, offset: number) => (offsets.has(offset) ? '$' : hash));
}
