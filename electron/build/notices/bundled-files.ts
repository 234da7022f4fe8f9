/** Which files a bundler has put into its output, as absolute paths. A package.json stands for a whole package. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Metafile } from 'esbuild';
import type { Plugin } from 'vite';
import { packageJsonPathOf } from './packages.ts';

export function filesBundledByEsbuild(metafile: Metafile, root: string): string[] {
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.entries(output.inputs));
  const files = inputs.filter(([, input]) => input.bytesInOutput > 0).map(([path]) => resolve(root, path));
  // esbuild adds helpers of its own.
  return [...files, packageJsonPathOf('esbuild', root)];
}

/** Vite's `build.license` would miss fonts, imported style sheets, the bundler's helpers and NOTICE files. */
export function bundledFilesVitePlugin(report: (files: readonly string[]) => void): Plugin {
  return {
    name: 'bundled-files',
    generateBundle(_options, bundle) {
      const { root } = this.environment.config;
      for (const output of Object.values(bundle)) {
        if (output.type === 'asset') report(output.originalFileNames.map((path) => resolve(root, path)));
        else report(output.moduleIds.flatMap((id) => filesOfModule(id, root)));
      }
    },
  };
}

function filesOfModule(id: string, root: string): string[] {
  // A helper that is named after its package, such as "\0rolldown/runtime.js".
  if (id.startsWith('\0')) return [packageJsonPathOf(id.slice(1), root)];
  const file = resolve(id.replace(/\?.*/, ''));
  if (!file.endsWith('.css')) return [file];
  // Imported style sheets are inlined before the bundler sees them.
  const imports = readFileSync(file, 'utf8').match(/(?<=^@(?:import|plugin) ["'])[^."'][^"']*/gm) ?? [];
  return [file, ...imports.map((specifier) => packageJsonPathOf(specifier, file))];
}
