/** The keys of a prefix as a JSON file. */
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { pluralize } from '../../../cluster-node/shared/contract/common/wording.ts';
import { KeyFileError, MAX_KEY_FILE_BYTES, validateKeyFile } from '../../shared/key-file-reader.ts';
import {
  type KeyExportChunk,
  exportKeyChunks,
  type KeyImportPlan,
  totalKeyCount,
  emptyImportCounts,
  overwriteRefusalOf,
  previewKeyImport,
  runKeyImport,
} from '../../shared/key-transfer.ts';
import { formatRerunCommand } from '../printing/rerun-command.ts';
import { runBatches, withBatchProgress } from '../running/batches.ts';
import { defineCommand, type OptionValues } from '../parsing/command.ts';
import { confirmPreview } from '../running/consent.ts';
import { Interrupted, UsageError } from '../printing/errors.ts';
import { printResult } from '../printing/result.ts';
import { fetchStoredCluster } from '../parsing/find.ts';
import { showProgress } from '../running/progress.ts';
import { openLargeInput } from '../parsing/large-input.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import { integerParser, previewedChangeOptions } from '../parsing/options.ts';
import { saveOutputFile } from '../running/output-file.ts';
import { clearProgressLines, isTerminal, printRawData, showProgressLines } from '../printing/output.ts';
import { wasInterrupted } from '../starting/signals.ts';
import {
  callClusterWithAdvice,
  parseKvKey,
  readClusterWithAdvice,
  kvReadOptions,
  resolveKvReadTarget,
} from './data.ts';

const parseChangedAfter = integerParser(1, Number.MAX_SAFE_INTEGER);

const importOptions = {
  '--changed-after <revision>': {
    about: 'from a file of etcdctl, import only the keys that were last changed after this revision',
    parse: parseChangedAfter,
  },
  '--overwrite': 'overwrite existing keys that have a different value',
  '--leased': 'also import keys that had a lease; the imported keys will never expire',
  ...previewedChangeOptions,
};

export const keyFileCommands = [
  defineCommand('kv export [prefix]', {
    about: 'export keys and their values as JSON',
    options: {
      ...kvReadOptions,
      '--changed-after <revision>': {
        about: 'export only the keys that were last changed after this revision',
        parse: parseChangedAfter,
      },
      '--out <file>': 'output file to create, readable only by you (default: stdout)',
    },
    prepare({ out, json }) {
      const path = out === undefined ? null : resolveLocalPath(out);
      if (path !== null && existsSync(path)) throw new UsageError(`${path} already exists. Choose another name`);
      if (path === null && json) throw new UsageError('with --json, specify a file with --out');
      return path;
    },
    async run(given, client, path) {
      const { name: cluster } = await fetchStoredCluster(client, given.cluster);
      const order = {
        ...(await resolveKvReadTarget(client, given)),
        cluster,
        prefix: parseKvKey(given.prefix ?? ''),
        changedAfter: given.changedAfter,
      };
      const parts = exportKeyChunks((page) => readClusterWithAdvice(client, client.keys.export, page), order);
      if (path !== null) {
        const { keys, revision } = await save(withBatchProgress(parts, exportProgress), path);
        const text = `Exported ${pluralize(keys, 'key')} at revision ${revision} to ${path}.`;
        return printResult(given, { path, keys, revision }, () => text);
      }
      for await (const { text } of isTerminal('stdout') ? parts : withBatchProgress(parts, exportProgress))
        await printRawData(text);
    },
  }),
  defineCommand('kv import <file>', {
    about:
      'preview and import keys from a file of "kv export", "etcdctl get -w json" or "consul kv export"; never deletes keys and is safe to repeat',
    options: importOptions,
    async prepare({ file, changedAfter }) {
      const input = await openLargeInput(resolveLocalPath(file), MAX_KEY_FILE_BYTES);
      const stopTelling = showProgress(() => ['  validating the file']);
      try {
        return { input, file: await validateKeyFile({ ...input, changedAfter }) };
      } catch (error) {
        await input[Symbol.asyncDispose]();
        throw error instanceof KeyFileError ? new KeyFileError(`${file}: ${error.message}`, error.nextStep) : error;
      } finally {
        stopTelling();
      }
    },
    async run(given, client, { input, file }) {
      await using _ = input;
      const { overwrite = false, leased: withLeased = false, why = null } = given;
      const { clusterId, name } = await fetchStoredCluster(client, given.cluster);
      const plan = await previewKeyImport((batch) => callClusterWithAdvice(client, client.keys.previewImport, batch), {
        clusterId,
        file,
        withLeased,
      });
      const { tallies, missing, different, leased } = plan;
      const fileName = basename(given.file);
      const title = `Import ${fileName} into ${name}`;
      const preview = { title, ...wordsOf(plan, given), tallies, missing, different, leased };
      await confirmPreview(given, preview, { more: different.map((key) => `     differs: ${key}`) });
      const batches = runKeyImport((batch) => client.keys.import(batch), plan, { clusterId, overwrite, fileName, why });
      const last = await runBatches(batches, ({ outcome }) => showProgressLines([outcome])).finally(clearProgressLines);
      if (last !== null && totalKeyCount(last.tallies) < plan.total)
        throw new Interrupted(last.outcome, `To continue: ${formatRerunCommand({})}`);
      printResult(
        given,
        { tallies: last?.tallies ?? emptyImportCounts },
        () => last?.outcome ?? 'There are no keys to import.',
      );
    },
  }),
];

function wordsOf(plan: KeyImportPlan, given: OptionValues<typeof importOptions>) {
  const { tallies, leased, file } = plan;
  const refusal = overwriteRefusalOf(plan);
  const others = `${pluralize(tallies.different, 'key')} with a different value`;
  const ofLeases = `${pluralize(leased, 'key')} had a lease`;
  return {
    runs: [
      `Create ${pluralize(tallies.missing, 'key')}.`,
      ...(given.overwrite ? [`Overwrite ${others}.`] : []),
      `Skip ${pluralize(tallies.same, 'key')} with the same value.`,
    ],
    refusals: given.overwrite && refusal !== null ? [refusal] : [],
    warnings: [
      ...file.warnings,
      ...(tallies.different > 0 && !given.overwrite
        ? [`This skips ${others}.${refusal === null ? ' To write such keys too, add --overwrite.' : ''}`]
        : []),
      ...(leased === 0
        ? []
        : [
            given.leased ? `${ofLeases}, and will never expire.` : `${ofLeases}. To write such keys too, add --leased.`,
          ]),
    ],
  };
}

function exportProgress(last: KeyExportChunk | null): string | undefined {
  return wasInterrupted() ? undefined : (last?.progress ?? 'reading the first keys');
}

function save(parts: AsyncGenerator<KeyExportChunk>, path: string): Promise<Pick<KeyExportChunk, 'keys' | 'revision'>> {
  return saveOutputFile(path, async (write) => {
    let last = { keys: 0, revision: 0 };
    for await (const part of parts) {
      await write(part.text);
      last = part;
    }
    return last;
  }).finally(clearProgressLines);
}
