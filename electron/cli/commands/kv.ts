/** Reads and changes keys. An existing key is changed or deleted only at the revision that the person has seen. */
import { MAX_REQUEST_BYTES } from '../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { pluralize } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { KeySearchResult } from '../../contract/keys/key-search.ts';
import { MAX_STORED_VALUE_BYTES } from '../../contract/keys/kv.ts';
import { keySizeColumns, keySizeRows } from '../../shared/tables.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatRerunCommand, formatSynodCommand } from '../printing/rerun-command.ts';
import { defineCommand, defineCommandGroup } from '../parsing/command.ts';
import { requireConsent, checkConfirmedName } from '../running/consent.ts';
import { CommandFailure, UsageError } from '../printing/errors.ts';
import { toCliFailure } from '../printing/failure.ts';
import { printNote, printResult } from '../printing/result.ts';
import { fetchStoredCluster } from '../parsing/find.ts';
import { clusterOption, consentOptions, integerParser, auditReasonOption } from '../parsing/options.ts';
import { printRawData, printJson } from '../printing/output.ts';
import { formatGrid, formatTable } from '../printing/table.ts';
import { readInputBytes } from '../parsing/text-input.ts';
import {
  callClusterWithAdvice,
  noSuchKeyFailure,
  parseKvKey,
  parseRevision,
  readClusterWithAdvice,
  kvReadOptions,
  resolveKvReadTarget,
} from './data.ts';

const MAX_LISTED = 10_000;
const NEWLINE = 0x0a;
const KEYS = String.raw`To type special characters in a key, use these escapes: \n, \t, \r, \xNN for other bytes, and \\ for a backslash.`;

export const seenRevisionOption = {
  '--seen <revision>': 'change the key only if it has not been modified since this revision',
};

export const keyCommands = [
  defineCommandGroup('kv', 'read and change the keys of a cluster', KEYS),
  defineCommand('kv list [prefix]', {
    about: 'list keys, grouped by prefix like directories',
    options: { ...kvReadOptions, '--flat': 'list every key instead of grouping keys by prefix' },
    async run(given, client) {
      const where = { ...(await resolveKvReadTarget(client, given)), prefix: parseKvKey(given.prefix ?? '') };
      const order = { ...where, from: null, delimiter: given.flat ? null : '/', limit: MAX_LISTED };
      const page = await readClusterWithAdvice(client, client.keys.list, order);
      if (page.next !== null) printNote(`Only the first ${page.entries.length} lines are listed. Use a longer prefix.`);
      const rows = page.entries.map((one) =>
        one.kind === 'folder' ? [one.prefix, '', one.keys] : [one.key, one.modRevision, ''],
      );
      printResult(given, page, () =>
        rows.length === 0 ? noKeys(given.prefix) : formatGrid(['key', 'written at revision', 'keys'], rows),
      );
    },
  }),
  defineCommand('kv get <key>', {
    about: "print a key's exact value on stdout, and its revision on stderr",
    options: kvReadOptions,
    async run(given, client) {
      const order = {
        ...(await resolveKvReadTarget(client, given)),
        key: parseKvKey(given.key),
        valueBytesUpTo: MAX_STORED_VALUE_BYTES,
      };
      const answer = await readClusterWithAdvice(client, client.keys.get, order);
      const { found } = answer;
      const source = `${answer.node} at revision ${answer.revision}`;
      if (found === null) throw noSuchKeyFailure(given.key, `according to ${source}`);
      if (given.json) return printJson({ ok: true, ...answer });
      const lease = found.lease === null ? '' : `, deleted when lease ${found.lease} expires`;
      printNote(`version ${found.version}, written at revision ${found.modRevision}${lease}; read from ${source}`);
      await printRawData(Buffer.from(found.value, 'base64'));
    },
  }),
  defineCommand('kv put <key> [value]', {
    about:
      'create or update a key; an update requires --seen with the "written at" revision that "kv get" prints, and keeps any lease on the key',
    args: {
      value: 'value to write (default: read from stdin); piped input is stored unchanged, including any final newline',
    },
    options: { ...clusterOption, ...seenRevisionOption, ...auditReasonOption },
    async prepare({ key, value, seen, sudoPasswordStdin }) {
      const seenRevision = parseRevision(seen) ?? 0;
      if (value === undefined && sudoPasswordStdin && !process.stdin.isTTY)
        throw new UsageError('--sudo-password-stdin already uses stdin; specify the value as an argument');
      const bytes = value === undefined ? await valueFromStdin(parseKvKey(key)) : Buffer.from(value);
      return { seenRevision, value: bytes.toString('base64') };
    },
    async run({ key, why = null, ...given }, client, written) {
      const at = { clusterId: (await fetchStoredCluster(client, given.cluster)).clusterId, key: parseKvKey(key) };
      const revision = await change(client, at, () => client.keys.put({ ...at, ...written, why }));
      printResult(given, { revision }, () => `${key} was written at revision ${revision}.`);
    },
  }),
  defineCommand('kv del <key>', {
    about: 'delete a key',
    options: { ...clusterOption, ...seenRevisionOption, ...consentOptions('key'), ...auditReasonOption },
    prepare: (given) => parseRevision(given.seen),
    async run({ key, why = null, ...given }, client, seen) {
      const at = { clusterId: (await fetchStoredCluster(client, given.cluster)).clusterId, key: parseKvKey(key) };
      const seenRevision = await revisionToDelete(client, at, seen);
      checkConfirmedName(given, key);
      await requireConsent(given, { what: `This deletes ${key}, written at revision ${seenRevision}.` });
      const revision = await change(client, at, () =>
        client.keys.delete({ ...at, confirmKey: key, why, seenRevision }),
      );
      printResult(given, { revision }, () => `${key} was deleted at revision ${revision}.`);
    },
  }),
  defineCommand('kv find [text]', {
    about: 'list keys that contain the text, ignoring case',
    options: {
      ...kvReadOptions,
      '--prefix <prefix>': 'search only keys with this prefix',
      '--values': 'also search the values',
      '--deleted': 'search the keys deleted since the last compaction',
      '--count <n>': { about: 'maximum number of keys to list', parse: integerParser(1, 10_000), default: 1000 },
    },
    prepare({ text, prefix = '', values: inValues = false, deleted = false }) {
      if (text === undefined && !deleted) throw new UsageError('specify the text to search for, or --deleted');
      return { text: parseKvKey(text ?? ''), prefix: parseKvKey(prefix), inValues, deleted };
    },
    async run({ count, ...given }, client, search) {
      const where = await resolveKvReadTarget(client, given);
      const found: KeySearchResult['found'] = [];
      const findPage = (from: KeySearchResult['next']): Promise<KeySearchResult> =>
        readClusterWithAdvice(client, client.keys.find, { ...where, ...search, from, limit: count - found.length });
      let last: KeySearchResult | null = null;
      while (last === null || (last.next !== null && found.length < count)) {
        last = await findPage(last?.next ?? null);
        found.push(...last.found);
      }
      const { node, revision, next } = last;
      if (next !== null)
        printNote(`The list stops after ${pluralize(found.length, 'key')}. Use --prefix, or a higher --count.`);
      const when = `${search.deleted ? 'deleted' : 'written'} at revision`;
      const lines = () => formatTable(found, { key: (one) => one.key, [when]: (one) => one.modRevision });
      const none = search.deleted ? 'No matching key was deleted since the last compaction.' : 'No key was found.';
      printResult(given, { node, revision, found, hasMore: next !== null }, () => lines() ?? none);
      if (!search.deleted) return;
      const { name } = await fetchStoredCluster(client, given.cluster);
      printNote(
        `For deletions before a compaction: ${formatSynodCommand(['kv', 'changes', '--deletions', '--cluster', name])}`,
      );
    },
  }),
  defineCommand('kv sizes [prefix]', {
    about: 'show the data size under each key prefix, excluding history',
    options: {
      ...kvReadOptions,
      '--delimiter <text>': { about: 'separator used to group keys by prefix', default: '/' },
    },
    async run({ prefix, delimiter, ...given }, client) {
      const order = { ...(await resolveKvReadTarget(client, given)), prefix: parseKvKey(prefix ?? ''), delimiter };
      const sizes = await readClusterWithAdvice(client, client.keys.sizes, order);
      const rows = [...keySizeRows(sizes), { ...sizes.total, name: '(all)' }].filter(({ keys }) => keys > 0);
      printResult(given, sizes, () => formatTable(rows, keySizeColumns) ?? noKeys(prefix));
    },
  }),
];

const noKeys = (prefix?: string) => (prefix === undefined ? 'No keys yet.' : `No key starts with ${prefix}.`);

async function valueFromStdin(key: string): Promise<Buffer> {
  if (process.stdin.isTTY) printNote(`Type the value of ${key}. Press Ctrl-D on an empty line to finish.`);
  const typed = await readInputBytes('-', MAX_REQUEST_BYTES);
  // The final Enter only made Ctrl-D possible, so it is not part of the value.
  return process.stdin.isTTY && typed.at(-1) === NEWLINE ? typed.subarray(0, -1) : typed;
}

interface Key {
  readonly clusterId: string;
  readonly key: string;
}

/**
 * Changes a key and returns the new revision. If the key has changed since it was read, the failure includes the
 * command that overwrites the current revision.
 */
async function change(client: EngineClient, key: Key, make: () => Promise<{ revision: number }>): Promise<number> {
  try {
    return (await callClusterWithAdvice(client, make, key)).revision;
  } catch (error) {
    const failure = toCliFailure(error);
    if (failure.kind !== 'changedSince') throw error;
    throw new CommandFailure({ ...failure, nextStep: asItIsNow(await revisionOf(client, key)) });
  }
}

/**
 * The revision of the value to delete. Throws before asking for confirmation, if it is not the revision that the person
 * has seen.
 */
async function revisionToDelete(client: EngineClient, key: Key, seen: number | null): Promise<number> {
  const current = await callClusterWithAdvice(client, (at) => revisionOf(client, at), key);
  if (current === null && seen === null) throw noSuchKeyFailure(key.key, 'so there is nothing to delete');
  if (current !== null && (seen === null || seen === current)) return current;
  const now = current === null ? 'was deleted' : `was written at revision ${current}, not at ${seen}`;
  const nextStep = current === null ? 'For a list of keys: synod kv list' : asItIsNow(current);
  throw new CommandFailure({ kind: 'changedSince', message: `${key.key} ${now}. Nothing was changed.`, nextStep });
}

function asItIsNow(revision: number | null): string {
  const seen = revision === null ? null : String(revision);
  return `Check the current value. To change it anyway: ${formatRerunCommand({ '--seen': seen })}`;
}

/** The revision at which the value was written. null: the key does not exist. */
async function revisionOf(client: EngineClient, key: Key): Promise<number | null> {
  const { found } = await client.keys.get({ ...key, asKnownBy: null, revision: null, valueBytesUpTo: 0 });
  return found === null ? null : found.modRevision;
}
