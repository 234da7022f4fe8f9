/** Commands for bundles, which hold a period's diagnostic data in one file. */
import { accessSync, constants, existsSync, openAsBlob, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { readBundle } from '../../contract/incidents/bundle.ts';
import { errorReason } from '../../engine/state/computer/error-text.ts';
import { FailureError } from '../../engine/state/failures/failure.ts';
import { defineCommand } from '../parsing/command.ts';
import { Interrupted, UsageError } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import type { GlobalOptions } from '../starting/global-options.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { clusterOption, historyPeriodFromOptions, outputFileOption, periodOptions } from '../parsing/options.ts';
import { outputFileError, saveOutputFile } from '../running/output-file.ts';

export const incidentBundleCommands = [
  defineCommand('incident export', {
    about: 'save all diagnostic data for a period in one file (a bundle); secrets and the values of keys are left out',
    options: {
      ...clusterOption,
      ...periodOptions('15m'),
      ...outputFileOption,
      '--key-names':
        'include the names of keys that operators changed, and the key prefixes in client traffic statistics',
      '--replace-addresses': 'replace addresses and machine names with address-1, address-2, …',
    },
    prepare(given) {
      const [period, file] = [historyPeriodFromOptions(given), resolveLocalPath(given.out)];
      if (existsSync(file)) throw new UsageError(`${given.out} already exists. Choose another name for --out`);
      try {
        accessSync(dirname(file), constants.W_OK);
      } catch (error) {
        throw outputFileError(given.out, error);
      }
      return { period, file };
    },
    async run({ keyNames, replaceAddresses, ...given }, client, { period, file }) {
      const { clusterId } = await awaitObservedCluster(client, given.cluster);
      const { base64, missing } = await client.bundles.export({ clusterId, ...period, keyNames, replaceAddresses });
      const content = Buffer.from(base64, 'base64');
      await saveOutputFile(given.out, (write) => write(content)).catch((error: Error) => {
        if (error instanceof Interrupted) throw error;
        const nextStep = 'Choose another path for --out.';
        throw new FailureError({ kind: 'bundleNotSaved', message: error.message, nextStep });
      });
      for (const text of missing) printNote(`  missing: ${text}`);
      printResult(given, { file, bytes: content.length, missing }, () => `Saved to ${given.out}.`);
    },
  }),
  defineCommand('incident open <file>', {
    about: 'view a file from "incident export" in a read-only console; needs no setup or network access',
    engine: 'none',
    run: (given) => openBundle(given.file, given),
  }),
];

async function openBundle(typed: string, options: GlobalOptions): Promise<void> {
  const path = resolveLocalPath(typed);
  try {
    accessSync(path, constants.R_OK);
  } catch (error) {
    throw new UsageError(`cannot read ${typed}: ${errorReason(error)}`);
  }
  if (!statSync(path).isFile()) throw new UsageError(`${typed} is not a file`);
  const file = await openAsBlob(path);
  const { outline, fromUnixMs, toUnixMs, incidents, explanations, missing } = await readBundle(file).catch(
    (error: Error) => {
      const nextStep = 'Copy the file again, or export a new bundle: synod incident export --out FILE';
      throw new FailureError({ kind: 'badBundle', message: `${typed}: ${error.message}`, nextStep });
    },
  );
  const about = { cluster: outline.name, fromUnixMs, toUnixMs, incidents, explanation: explanations[0], missing };
  const { showIncidentBundle } = await import('../window/console.ts');
  await showIncidentBundle(await file.bytes(), {
    hasWindow: options.json !== true,
    onAddress: (url) => printResult(options, { url, ...about }, () => url),
  });
}
