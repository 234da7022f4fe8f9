/**
 * `synod kv list|get|put|del`: reads and changes keys. An existing key can be changed or deleted only with the revision
 * that the person has seen.
 */
import type { Command } from 'commander';
import { MOST_REQUEST_BYTES } from '../../../cluster-node/contract/cluster-settings.ts';
import { MAX_STORED_BYTES } from '../../contract/kv.ts';
import { addConsentOption, agree, type Consent } from '../consent.ts';
import { type GlobalOptions, note, printResult, UsageError, withEngine } from '../context.ts';
import { findCluster } from '../find.ts';
import { printData, printJson } from '../output.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';
import { readBytes } from '../text-input.ts';
import { ofCluster, parseKey, parseRevision, type ReadOptions, reading, withData } from './data-options.ts';
import { addKeyFileCommands } from './kv-files.ts';
import { addKeyHistoryCommands } from './kv-history.ts';
import { change, noSuchKey, read, revisionToDelete } from './kv-next.ts';
import { addKeySearchCommands } from './kv-search.ts';

const MOST_LISTED = 10_000;

const NEWLINE = 0x0a;

const KEYS = String.raw`
Keys are typed as they are listed: \n, \t, \r, \xNN for a byte that is not printable, and \\ for a backslash.`;

interface ChangeOptions {
  readonly cluster?: string;
  readonly seen?: string;
  readonly why?: string;
}

export function addKeyValueCommands(program: Command): void {
  const kv = program.command('kv').description('read and change the keys of a cluster').addHelpText('after', KEYS);
  const stateDir = () => resolveStateDir(program.opts<GlobalOptions>().state);
  const changing = (command: Command) =>
    ofCluster(command)
      .option('--seen <revision>', 'the revision of the value that you have seen; refused if the key has changed since')
      .option('--why <text>', 'the reason, for the audit');

  reading(
    kv.command('list').argument('[prefix]').description('list keys that start with the prefix; a folder is one line'),
  )
    .option('--flat', 'list every key, without folders')
    .action(async (prefix: string | undefined, given: ReadOptions & { flat?: boolean }) => {
      await withData(program, given, async (client, from) => {
        const where = { ...from, prefix: parseKey(prefix ?? ''), from: null };
        const order = { ...where, delimiter: given.flat ? null : '/', limit: MOST_LISTED };
        const listed = await read(client, where.clusterId, () => client.kv.list(order));
        if (listed.next !== null)
          note(`Only the first ${listed.entries.length} lines are listed. Use a longer prefix.`);
        const none = prefix === undefined ? 'No keys yet.' : `No key starts with ${prefix}.`;
        printResult(program.opts(), { ok: true, ...listed }, () =>
          listed.entries.length === 0
            ? none
            : table(
                ['key', 'written at revision', 'keys'],
                listed.entries.map((entry) =>
                  entry.kind === 'folder' ? [entry.prefix, '', entry.keys] : [entry.key, entry.modRevision, ''],
                ),
              ),
        );
      });
    });

  reading(
    kv.command('get').argument('<key>').description('print the exact value on stdout, and its revision on stderr'),
  ).action(async (key: string, given: ReadOptions) => {
    await withData(program, given, async (client, from) => {
      const where = { ...from, key: parseKey(key) };
      const order = { ...where, valueBytesUpTo: MAX_STORED_BYTES };
      const answer = await read(client, where.clusterId, () => client.kv.get(order));
      const { found, node, revision } = answer;
      if (found === null) throw noSuchKey(key, `according to ${node} at revision ${revision}`);
      if (program.opts<GlobalOptions>().json) return printJson({ ok: true, ...answer });
      const lease = found.lease === null ? '' : `, deleted when lease ${found.lease} ends`;
      note(
        `version ${found.version}, written at revision ${found.modRevision}${lease}; read from ${node} at revision ${revision}`,
      );
      await printData(Buffer.from(found.value, 'base64'));
    });
  });

  changing(
    kv
      .command('put')
      .argument('<key>')
      .argument('[value]', 'default: read from stdin, unchanged; at a terminal, without the final line break'),
  )
    .description('create a key; with --seen, change an existing one')
    .addHelpText('after', '\nThe key keeps its lease, if it has one. `kv get` shows it.')
    .action(async (key: string, value: string | undefined, given: ChangeOptions) => {
      const seenRevision = parseRevision(given.seen) ?? 0;
      if (value === undefined && program.opts<GlobalOptions>().sudoPasswordStdin && !process.stdin.isTTY)
        throw new UsageError('--sudo-password-stdin has read stdin; give the value as an argument');
      const bytes = value === undefined ? await valueFromStdin(parseKey(key)) : Buffer.from(value);
      await withEngine(stateDir(), async (client) => {
        const { clusterId } = findCluster(await client.fleet.get(), given.cluster);
        const at = { clusterId, key: parseKey(key) };
        const order = { ...at, value: bytes.toString('base64'), why: given.why ?? null, seenRevision };
        const revision = await change(client, at, () => client.kv.put(order));
        printResult(program.opts(), { ok: true, revision }, () => `${key} was written at revision ${revision}.`);
      });
    });

  addConsentOption(changing(kv.command('del').argument('<key>').description('delete a key')))
    .option('--confirm <key>', 'like --yes, but only if this is the key')
    .action(async (key: string, given: ChangeOptions & Consent) => {
      const seen = parseRevision(given.seen);
      await withEngine(stateDir(), async (client) => {
        const { clusterId } = findCluster(await client.fleet.get(), given.cluster);
        const at = { clusterId, key: parseKey(key) };
        const seenRevision = await revisionToDelete(client, at, seen);
        await agree(given, { what: `This deletes ${key}, written at revision ${seenRevision}.`, name: key });
        const order = { ...at, confirmKey: key, why: given.why ?? null, seenRevision };
        const revision = await change(client, at, () => client.kv.delete(order));
        printResult(program.opts(), { ok: true, revision }, () => `${key} was deleted at revision ${revision}.`);
      });
    });

  addKeySearchCommands(program, kv);
  addKeyHistoryCommands(program, kv);
  addKeyFileCommands(program, kv);
}

async function valueFromStdin(key: string): Promise<Buffer> {
  if (process.stdin.isTTY) note(`Type the value of ${key}. Press Ctrl-D on an empty line to finish.`);
  const typed = await readBytes('-', MOST_REQUEST_BYTES);
  // The final Enter only made Ctrl-D possible, so it is not part of the value.
  return process.stdin.isTTY && typed.at(-1) === NEWLINE ? typed.subarray(0, -1) : typed;
}
