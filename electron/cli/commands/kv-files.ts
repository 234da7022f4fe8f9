/** `synod kv export|import`: the keys of a prefix as a JSON file. */
import { existsSync } from 'node:fs';
import { link, rename, rm, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import type { Command } from 'commander';
import type { Imported } from '../../contract/key-file.ts';
import {
  type ExportPart,
  entriesIn,
  exportParts,
  type ImportPlan,
  keysIn,
  noTallies,
  previewImport,
  MAX_KEY_FILE_BYTES,
  refuseLargeFile,
  runImport,
} from '../../contract/key-transfer.ts';
import { createPrivateFile } from '../../engine/computer/private-files.ts';
import { counted } from '../../engine/status/wording.ts';
import { again } from '../again.ts';
import { type GlobalOptions, Interrupted, printResult, UsageError } from '../context.ts';
import { localPath } from '../local-path.ts';
import { clearLive, isTerminal, printData, showLive } from '../output.ts';
import { onFirstInterrupt } from '../signals.ts';
import { readBytes } from '../text-input.ts';
import { tellFirst } from '../told-first.ts';
import { type PreviewedOptions, parseKey, previewed, type ReadOptions, reading, withData } from './data-options.ts';
import { answered, read } from './kv-next.ts';

interface ImportOptions extends PreviewedOptions {
  readonly overwrite?: boolean;
  readonly leased?: boolean;
}

export function addKeyFileCommands(program: Command, kv: Command): void {
  reading(kv.command('export').argument('[prefix]').description('write the keys of a prefix with their values as JSON'))
    .option('--out <file>', 'a new file that only you can read (default: stdout)')
    .action(async (prefix: string | undefined, given: ReadOptions & { out?: string }) => {
      const path = given.out === undefined ? null : localPath(given.out);
      if (path !== null && existsSync(path)) throw new UsageError(`${path} exists already. Choose another name`);
      if (path === null && program.opts<GlobalOptions>().json)
        throw new UsageError('with --json, give a file with --out');
      await withData(program, given, async (client, where, cluster) => {
        const parts = exportParts((page) => read(client, where.clusterId, () => client.kv.export(page)), {
          ...where,
          cluster,
          prefix: parseKey(prefix ?? ''),
        });
        if (path === null) {
          for await (const { text } of parts) await printData(text);
          return;
        }
        const { keys, revision } = await save(parts, path);
        printResult(
          program.opts(),
          { ok: true, path, keys, revision },
          () => `${counted(keys, 'key')} of revision ${revision} ${keys === 1 ? 'is' : 'are'} in ${path}.`,
        );
      });
    });

  previewed(
    kv
      .command('import')
      .argument('<file>')
      .description('write the keys of an exported file; it shows first what would change'),
  )
    .option('--overwrite', 'also write keys that have another value now')
    .option('--leased', 'also write keys that had a lease; they get none, and so never expire')
    .addHelpText('after', '\nIt deletes no key. After an interruption, run it again: no key is written twice.')
    .action(async (file: string, given: ImportOptions) => {
      const { overwrite = false, leased: withLeased = false } = given;
      const entries = entriesIn(await bytesOf(localPath(file)));
      const options = program.opts<GlobalOptions>();
      await withData(program, given, async (client, { clusterId }, cluster) => {
        const plan = await previewImport((batch) => answered(client, clusterId, () => client.kv.previewImport(batch)), {
          clusterId,
          entries,
          withLeased,
        });
        const { tallies, missing, different, leased } = plan;
        const preview = {
          title: `Import ${basename(file)} into ${cluster}`,
          ...wordsOf(plan, given),
          refusals: [],
          tallies,
          missing,
          different,
          leased,
        };
        const more = different.map((key) => `     differs: ${key}`);
        if (!(await tellFirst(preview, { options, isAgreed: given.yes === true, more }))) return;
        const about = { clusterId, overwrite, fileName: basename(file), why: given.why ?? null };
        const last = await follow(
          runImport((batch) => client.kv.import(batch), plan, about),
          plan.total,
        );
        printResult(
          options,
          { ok: true, tallies: last?.tallies ?? noTallies },
          () => last?.outcome ?? 'There are no keys to import.',
        );
      });
    });
}

function wordsOf({ tallies, leased }: ImportPlan, given: ImportOptions) {
  const others = `${counted(tallies.different, 'key')} with another value`;
  const ofLeases = `${counted(leased, 'key')} had a lease`;
  return {
    runs: [
      `Create ${counted(tallies.missing, 'key')}.`,
      ...(given.overwrite ? [`Overwrite ${others}.`] : []),
      `Leave ${counted(tallies.same, 'key')} with the same value.`,
    ],
    warnings: [
      ...(tallies.different > 0 && !given.overwrite
        ? [`This leaves ${others}. To write them too, add --overwrite.`]
        : []),
      ...(leased === 0
        ? []
        : [
            given.leased ? `${ofLeases}, and will never expire.` : `${ofLeases}. To write such keys too, add --leased.`,
          ]),
    ],
  };
}

/** Ctrl-C stops after the running batch. */
async function follow(batches: AsyncIterable<Imported>, total: number): Promise<Imported | null> {
  const pressed = new AbortController();
  const stopListening = onFirstInterrupt(() => pressed.abort());
  let last: Imported | null = null;
  try {
    for await (last of batches) {
      if (isTerminal('stderr')) showLive([last.outcome]);
      if (pressed.signal.aborted && keysIn(last.tallies) < total) throw interrupted(last.outcome, 'To go on');
    }
    return last;
  } finally {
    stopListening();
    clearLive();
  }
}

function interrupted(message: string, purpose: string): Interrupted {
  const nowhere = { host: null, step: null, command: null, exitCode: null, stderr: null };
  return new Interrupted({ ...nowhere, kind: 'interrupted', message, nextStep: `${purpose}: ${again({})}` });
}

async function bytesOf(path: string): Promise<Uint8Array> {
  refuseLargeFile((await stat(path).catch(() => null))?.size ?? 0);
  return readBytes(path, MAX_KEY_FILE_BYTES);
}

/** The file gets its name only when it is complete. Ctrl-C leaves no part of it behind: values may be secrets. */
async function save(parts: AsyncIterable<ExportPart>, path: string): Promise<Omit<ExportPart, 'text'>> {
  const aside = `${path}.${process.pid}.part`;
  const pressed = new AbortController();
  const stopListening = onFirstInterrupt(() => pressed.abort());
  const file = await createPrivateFile(aside).catch((error: NodeJS.ErrnoException) => {
    stopListening();
    throw new UsageError(
      `cannot write ${path}: ${error.code === 'ENOENT' ? 'there is no such folder' : error.message}`,
    );
  });
  try {
    let last = { keys: 0, revision: 0 };
    for await (const part of parts) {
      if (pressed.signal.aborted) throw interrupted('The export was stopped. No file was written.', 'To begin again');
      await file.writeFile(part.text);
      last = part;
    }
    await file.sync();
    // Some file systems have no links. Unlike renaming, linking overwrites nothing.
    await link(aside, path).catch(async (error: NodeJS.ErrnoException) => {
      if (error.code === 'EEXIST') throw new UsageError(`${path} exists already. Choose another name`);
      await rename(aside, path);
    });
    return last;
  } finally {
    await file.close();
    await rm(aside, { force: true });
    stopListening();
  }
}
