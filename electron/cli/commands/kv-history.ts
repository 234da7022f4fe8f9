/** The history of one key. */
import { formatBytes } from '../../../cluster-node/shared/contract/common/wording.ts';
import {
  diffMarks,
  type KeyVersions,
  keyRestoreLeaseWarnings,
  type ValueDiff,
  describeEmptyDiff,
} from '../../contract/keys/key-history.ts';
import type { TableColumns } from '../../contract/basics/table-columns.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatRerunCommand } from '../printing/rerun-command.ts';
import { defineCommand } from '../parsing/command.ts';
import { confirmPreview } from '../running/consent.ts';
import { CommandFailure } from '../printing/errors.ts';
import { toCliFailure } from '../printing/failure.ts';
import { printNote, printResult } from '../printing/result.ts';
import { setRerunOptions } from '../starting/with-engine.ts';
import { verbatim } from '../printing/lines.ts';
import { integerParser, previewedChangeOptions } from '../parsing/options.ts';
import { formatTable } from '../printing/table.ts';
import {
  type ClusterCallWrapper,
  callClusterWithAdvice,
  ageIdentityOption,
  noSuchKeyFailure,
  parseKvKey,
  parseRevision,
  readClusterWithAdvice,
  currentKvReadOptions,
  kvReadOptions,
  stampColumns,
  missingHistoryLines,
  type KvReadTarget,
  resolveKvReadTarget,
} from './data.ts';
import { seenRevisionOption } from './kv.ts';

const RUNBOOK = 'synod runbook keys-deleted';

export const keyHistoryCommands = [
  defineCommand('kv versions <key>', {
    about: 'list the versions of an existing or deleted key with their time and author, newest first',
    options: {
      ...kvReadOptions,
      '--count <n>': { about: 'maximum number of versions to list', parse: integerParser(1, 1000), default: 50 },
    },
    async run(given, client) {
      const at = { ...(await resolveKvReadTarget(client, given)), key: parseKvKey(given.key) };
      const history = await historyOf(
        client,
        { ...at, limit: given.count },
        { ask: readClusterWithAdvice, enough: given.identity === undefined ? reachesCreation : () => false },
      );
      const oldest = history.versions.at(-1)?.revision ?? 1;
      if (history.hasMore)
        printNote(`For older versions: ${formatRerunCommand({ '--at': null, '--revision': String(oldest - 1) })}`);
      const columns = { ...versionColumns, ...stampColumns(history.versions) };
      printResult(given, history, () => formatTable(history.versions, columns) ?? []);
      printNote(...missingHistoryLines(history.unread));
    },
  }),
  defineCommand('kv diff <key>', {
    about: 'compare two versions of a key',
    options: {
      ...currentKvReadOptions,
      '--from <revision>': 'revision of the older version (default: the version before --to)',
      '--to <revision>': 'revision of the newer version (default: the current version)',
      ...ageIdentityOption,
    },
    async run({ key, ...given }, client) {
      const at = { ...(await resolveKvReadTarget(client, given)), key: parseKvKey(key) };
      const [from, to] = [parseRevision(given.from), parseRevision(given.to)];
      const known =
        from && to
          ? null
          : await historyOf(
              client,
              { ...at, revision: to, limit: 2 },
              { ask: readClusterWithAdvice, enough: ({ length }) => length > (from ? 0 : 1) },
            );
      const range = { from: from ?? known?.versions[1]?.readAt ?? noEarlier(key), to: to ?? known?.revision ?? 1 };
      const diff = await readClusterWithAdvice(client, client.keys.diff, { ...at, ...range });
      printNote(`- revision ${range.from}, + revision ${range.to}`);
      printResult(given, { ...range, ...diff }, () => verbatim(diffLines(diff)));
    },
  }),
  defineCommand('kv restore <key>', {
    about: 'restore an earlier value of a key, or restore a deleted key',
    options: {
      '--revision <number>': "restore the key's value at this revision (default: the value before its last change)",
      ...seenRevisionOption,
      ...ageIdentityOption,
      ...previewedChangeOptions,
    },
    async run({ key, ...given }, client) {
      const at = { ...(await resolveKvReadTarget(client, given)), key: parseKvKey(key) };
      const now = await historyOf(
        client,
        { ...at, revision: null, limit: 3 },
        { ask: callClusterWithAdvice, enough: ({ length }) => length > (at.revision ? 0 : 1) },
      );
      const [newest, ...earlier] = now.versions;
      const lastChange = newest?.revision ?? 0;
      if (lastChange > (parseRevision(given.seen) ?? lastChange)) throw changedSince(key, lastChange);
      const revision = at.revision ?? earlier.find(({ version }) => version > 0)?.readAt ?? noEarlier(key);
      const { found } = await callClusterWithAdvice(client, client.keys.get, { ...at, revision, valueBytesUpTo: 0 });
      if (found === null) throw noSuchKeyFailure(key, `at revision ${revision}`);
      const seenRevision = newest?.version ? newest.revision : 0;
      const diff = await client.keys.diff({ ...at, from: now.revision, to: revision });
      const target = seenRevision === 0 ? 'to the deleted key' : `over the value of revision ${seenRevision}`;
      const runs = [`Write the value of revision ${found.modRevision} ${target}.`];
      const preview = {
        title: `Restore ${key}`,
        runs,
        warnings: keyRestoreLeaseWarnings(found, newest),
        refusals: [],
        diff,
      };
      const pinned = { '--revision': String(revision), '--seen': String(lastChange) };
      await confirmPreview(given, preview, { more: diffLines(diff), pinned });
      const order = {
        clusterId: at.clusterId,
        archive: at.archive,
        key,
        revision,
        seenRevision,
        why: given.why ?? null,
      };
      // Pin these options for a rerun. Without them, a second run would undo the first.
      setRerunOptions(client, pinned);
      const written = await callClusterWithAdvice(client, client.keys.restore, order).catch((error: unknown) => {
        const failure = toCliFailure(error);
        if (failure.kind !== 'changeUnknown') throw error;
        const nextStep = `Check the key once the cluster responds again. This command repeats the change only if it was not applied: ${formatRerunCommand(pinned)}`;
        throw new CommandFailure({ ...failure, nextStep });
      });
      printResult(given, { revision: written.revision }, () => `${key} was restored at revision ${written.revision}.`);
    },
  }),
];

const versionColumns: TableColumns<KeyVersions['versions'][number]> = {
  revision: ({ version, revision, readAt }) =>
    version === 0 || readAt === revision ? revision : `${revision} (read it at ${readAt})`,
  version: (one) => one.version || 'deleted',
  size: (one) => (one.version === 0 ? '' : formatBytes(one.valueBytes)),
  lease: (one) => (one.version === 0 ? '' : (one.lease ?? '')),
};

const reachesCreation = (versions: KeyVersions['versions']) => versions.at(-1)?.version === 1;

/** Without a revision, the archived log is read only if the nodes do not have `enough` versions. */
async function historyOf(
  client: EngineClient,
  asked: KvReadTarget & { key: string; limit: number },
  { ask, enough }: { ask: ClusterCallWrapper; enough: (versions: KeyVersions['versions']) => boolean },
): Promise<KeyVersions> {
  const list = (archive?: KvReadTarget['archive']) => ask(client, client.keys.versions, { ...asked, archive });
  let history = await list(asked.revision === null ? undefined : asked.archive);
  if (history.unread?.archivedUpTo && !enough(history.versions)) history = await list(asked.archive);
  if (history.versions.length > 0) return history;
  const unread = missingHistoryLines(history.unread);
  const { failure } = noSuchKeyFailure(
    asked.key,
    `and the ${unread.length > 0 ? 'remaining ' : ''}history has no version of it`,
  );
  const message = [...unread, failure.message].join(' ');
  throw new CommandFailure({
    ...failure,
    message,
    nextStep: `${failure.nextStep}\nIf it was deleted long ago: ${RUNBOOK}`,
  });
}

function changedSince(key: string, revision: number): CommandFailure {
  const message = `${key} was changed at revision ${revision}, after you saw it. Nothing was changed.`;
  return new CommandFailure({
    kind: 'changedSince',
    message,
    nextStep: `To see what would change now: ${formatRerunCommand({ '--seen': null, '--yes': false })}`,
  });
}

function noEarlier(key: string): never {
  throw new CommandFailure({
    kind: 'noSuchRevision',
    message: `The history has no earlier value of ${key}: there was none, or it was compacted.`,
    nextStep: `A backup may have it: ${RUNBOOK}`,
  });
}

function diffLines(diff: ValueDiff): string[] {
  const { lines, isCut } = diff;
  if (lines.length === 0) return [describeEmptyDiff(diff)];
  return [...lines.map(({ kind, text }) => diffMarks[kind] + text), ...(isCut ? ['… the diff is truncated'] : [])];
}
