/** `synod incident export` and `open`. */
import { accessSync, constants, existsSync, openAsBlob, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Command } from 'commander';
import { readBundle } from '../../contract/bundle.ts';
import { writePrivateFile } from '../../engine/computer/private-files.ts';
import { FailureError, failureOf } from '../../engine/failures/failure.ts';
import { type GlobalOptions, note, printResult, UsageError, withEngine } from '../context.ts';
import { localPath } from '../local-path.ts';
import { type PeriodOptions, keptPeriodOf, since, upTo } from '../moment.ts';
import { observedCluster } from '../observed.ts';
import { resolveStateDir } from '../state-dir.ts';

interface ExportOptions extends PeriodOptions {
  readonly cluster?: string;
  readonly out: string;
  readonly keyNames?: boolean;
  readonly replaceAddresses?: boolean;
}

export function addBundleCommands(incident: Command, options: () => GlobalOptions): void {
  incident
    .command('export')
    .description('save everything about a period of time in one file, without secrets or stored values')
    .option('--cluster <name>', 'the cluster (default: the only one)')
    .addOption(since('15m'))
    .addOption(upTo())
    .requiredOption('--out <file>', 'the file to create')
    .option('--key-names', 'include the names of keys that operators changed, and the prefixes that clients used')
    .option('--replace-addresses', 'replace addresses and names of machines by address-1, address-2, …')
    .action((given: ExportOptions) => exportBundle(given, options()));

  incident
    .command('open')
    .argument('<file>', 'a bundle')
    .description('show a bundle, read-only; needs no state folder and no network')
    .action((file: string) => openBundle(file, options()));
}

async function exportBundle(given: ExportOptions, options: GlobalOptions): Promise<void> {
  const { keyNames, replaceAddresses } = given;
  const period = keptPeriodOf(given);
  const file = localPath(given.out);
  if (existsSync(file)) throw new UsageError(`${given.out} already exists. Choose another name for --out`);
  try {
    accessSync(dirname(file), constants.W_OK);
  } catch (error) {
    throw new UsageError(`cannot write ${given.out}: ${failureOf(error).message}`);
  }
  const { base64, missing } = await withEngine(resolveStateDir(options.state), async (client) => {
    const { clusterId } = await observedCluster(client, given.cluster);
    return client.bundles.export({ clusterId, ...period, keyNames, replaceAddresses });
  });
  const content = Buffer.from(base64, 'base64');
  await writePrivateFile(file, content).catch(async (error: NodeJS.ErrnoException) => {
    const message = `Cannot write ${given.out}: ${error.message}`;
    throw new FailureError({ kind: 'bundleNotSaved', message, nextStep: 'Choose another path for --out.' });
  });
  for (const text of missing) note(`  missing: ${text}`);
  printResult(options, { ok: true, file, bytes: content.length, missing }, () => `Saved to ${given.out}.`);
}

async function openBundle(typed: string, options: GlobalOptions): Promise<void> {
  const path = localPath(typed);
  try {
    accessSync(path, constants.R_OK);
  } catch (error) {
    throw new UsageError(`cannot read ${typed}: ${failureOf(error).message}`);
  }
  if (!statSync(path).isFile()) throw new UsageError(`${typed} is not a file`);
  const file = await openAsBlob(path);
  const { outline, fromUnixMs, toUnixMs, incidents, explanations, missing } = await readBundle(file).catch(
    (error: Error) => {
      const nextStep = 'Copy the file again, or make a new one with `synod incident export`.';
      throw new FailureError({ kind: 'badBundle', message: `${typed}: ${error.message}`, nextStep });
    },
  );
  const about = { cluster: outline.name, fromUnixMs, toUnixMs, incidents, explanation: explanations[0], missing };
  const { showBundle } = await import('../console.ts');
  await showBundle(await file.bytes(), {
    hasWindow: options.json !== true,
    onAddress: (url) => printResult(options, { ok: true, url, ...about }, () => url),
  });
}
