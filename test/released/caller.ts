/**
 * Runs a built `synod` again and again in this one process, which saves loading it for each call. Each message holds
 * the arguments of a call, and is answered with its output.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';
import type { Output } from './synod.ts';

const [node = '', , script = ''] = process.argv;
const written = { stdout: '', stderr: '' };

for (const name of ['stdout', 'stderr'] as const) {
  process[name].setMaxListeners(0);
  process[name].write = (chunk: string | Uint8Array) => {
    written[name] += Buffer.from(chunk).toString();
    return true;
  };
}

/** The entry point as a function, so that it is compiled once. Each call evaluates it again, but not the chunks that it imports. */
async function loadEntryPoint(): Promise<() => Promise<void>> {
  const imports = /^import (?:[^;'"`]+ from )?['"][^'"]+['"];$/gm;
  const text = readFileSync(script, 'utf8');
  const source = `${text.match(imports)?.join('\n')}\nexport default async () => {\n${text.replace(imports, '')}\n};`;
  const hooks = registerHooks({
    load: (url, context, next) =>
      url.endsWith('?again') ? { format: 'module', source, shortCircuit: true } : next(url, context),
  });
  const loaded = (await import(`${pathToFileURL(script).href}?again`)) as { default: () => Promise<void> };
  hooks.deregister();
  return loaded.default;
}

let main: (() => Promise<void>) | undefined;

async function call(words: readonly string[]): Promise<Output> {
  process.argv = [node, script, ...words];
  written.stdout = written.stderr = '';
  main ??= await loadEntryPoint();
  await main();
  // A command that would keep its own process from ending gets no answer here either.
  process.channel?.unref();
  await once(process, 'beforeExit');
  process.channel?.ref();
  const exitCode = Number(process.exitCode ?? 0);
  process.exitCode = 0;
  return { exitCode, ...written };
}

process.on('message', (words: string[]) => void call(words).then((output) => process.send?.(output)));
process.on('disconnect', () => process.exit());
