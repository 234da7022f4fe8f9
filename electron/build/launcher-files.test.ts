/** The launcher is not bundled, so each kind of package must list every file that it imports. */
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';

const read = (path: string) => readFileSync(join(import.meta.dirname, '../..', path), 'utf8');

function withImports(path: string): string[] {
  const imports = [...read(path).matchAll(/(?:from |import\()'(\.[^']+)'/g)];
  return [path, ...imports.flatMap(([, relative = '']) => withImports(posix.join(path, '..', relative)))];
}

const launcherFiles = [...new Set(withImports('electron/cli/launch.js'))].sort();

it('the npm package includes the unbundled launcher script and every file that it imports', () => {
  const { files } = z.object({ files: z.array(z.string()) }).parse(JSON.parse(read('package.json')));
  expect(files.filter((file) => file.startsWith('electron/')).sort()).toEqual(launcherFiles);
});

it('the desktop packages include the unbundled launcher script and every file that it imports', () => {
  const resource = z.object({ from: z.string(), filter: z.array(z.string()).default([]) });
  const { extraResources } = z.object({ extraResources: z.array(resource) }).parse(parse(read('electron-builder.yml')));
  const files = extraResources.find(({ from }) => from === 'electron')?.filter.map((file) => `electron/${file}`);
  expect(files?.sort()).toEqual(launcherFiles);
});
