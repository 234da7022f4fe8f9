/**
 * Keeps what a usual command needs in one chunk, and keeps out what it does not need.
 *
 * esbuild makes a chunk for each set of entries that share a file, and Node.js takes about a millisecond to load each
 * chunk. So every module that is loaded later also imports `first`, whose files are then shared by all entries.
 */
import { join, relative } from 'node:path';
import type { Plugin } from 'esbuild';

/** The WebSocket library requires these at its start, but the engine's socket uses neither TLS nor compression. */
const UNUSED_BY_WS = /^(https|tls|zlib)$/;

/** The RPC library tests each message with `instanceof FormData`. Reading that global loads all of Node's `fetch`. */
const LAZY_FORM_DATA = `
function LazyFormData() { return new globalThis['Form' + 'Data'](); }
Object.defineProperty(LazyFormData, Symbol.hasInstance, { value: (one) => one?.[Symbol.toStringTag] === 'FormData' });
export { LazyFormData as FormData };`;

/** `first` is relative to `root`. */
export function firstChunkPlugin(root: string, first: string): Plugin {
  const quoted = JSON.stringify;
  return {
    name: 'first-chunk',
    setup(build) {
      build.initialOptions.inject = ['synod:form-data'];
      build.onResolve({ filter: /^synod:form-data$/ }, () => ({ path: 'form-data', namespace: 'form-data' }));
      build.onLoad({ filter: /./, namespace: 'form-data' }, () => ({ contents: LAZY_FORM_DATA }));
      build.onResolve({ filter: UNUSED_BY_WS }, ({ path, importer }) =>
        /[\\/]node_modules[\\/]ws[\\/]/.test(importer) ? { path, namespace: 'lazy-builtin' } : undefined,
      );
      build.onLoad({ filter: /./, namespace: 'lazy-builtin' }, ({ path }) => ({
        contents: `module.exports = new Proxy({}, { get: (_, name) => process.getBuiltinModule(${quoted(path)})[name] });`,
      }));
      build.onResolve({ filter: /^\..*\.ts$/ }, ({ kind, path, resolveDir }) =>
        kind === 'dynamic-import' ? { path: relative(root, join(resolveDir, path)), namespace: 'later' } : undefined,
      );
      build.onLoad({ filter: /./, namespace: 'later' }, ({ path }) => ({
        contents: `import ${quoted(join(root, first))}; export * from ${quoted(join(root, path))};`,
        resolveDir: root,
      }));
    },
  };
}
