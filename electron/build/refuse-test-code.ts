import { relative, sep } from 'node:path';
import type { Plugin } from 'esbuild';

/** Fails the build of a bundle that would contain a test or a test's helper. */
export function refuseTestCodePlugin(root: string): Plugin {
  return {
    name: 'refuse-test-code',
    setup: (build) =>
      build.onLoad({ filter: /test/ }, ({ path }) => {
        const file = relative(root, path).replaceAll(sep, '/');
        const isTestCode = !file.includes('node_modules/') && /^test\/|under-test|\.test\.tsx?$/.test(file);
        return isTestCode ? { errors: [{ text: `${file} is test code, which is not shipped.` }] } : undefined;
      }),
  };
}
