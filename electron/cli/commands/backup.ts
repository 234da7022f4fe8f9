/** Backups: those taken by hand, and those that the nodes take by themselves. */

import { formatBytes } from '../../../cluster-node/shared/contract/common/wording.ts';
import {
  type BackupDestination,
  backupDestinationSchema,
  ageRecipientsSchema,
  S3_ENCRYPTION_ALGORITHMS,
} from '../../../cluster-node/shared/contract/services/backups.ts';
import { firstRestorableUnixMs, type RestorePoint } from '../../../cluster-node/shared/contract/services/periods.ts';
import type { BackupContent, ListedBackup } from '../../contract/changes/backup.ts';
import {
  type BackupSettingsChange,
  backupSettingsSentences,
  describeBackupCopies,
  describeRestoreGap,
  restorablePeriodSuffix,
  RETENTION_FORMATS,
  parseRetention,
  type ScheduledBackup,
  type ScheduledBackups,
  formatRetention,
} from '../../contract/model/scheduled-backups.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import {
  resolveBackupLocation,
  openBackup,
  closingBackup,
  s3LoginOf,
  s3Options,
  partialS3LoginOf,
  backupSourceOptions,
} from '../running/backup-source.ts';
import { clusterSettingOptions } from '../parsing/cluster-options.ts';
import { type CommandArgs, defineCommand, defineCommandGroup, type OptionValues } from '../parsing/command.ts';
import { makeChange } from '../running/change.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import { findCluster, findNodeOrFormerMember, fetchStoredCluster } from '../parsing/find.ts';
import { followAndPrintOperation, printOperationOutcome } from '../running/follow.ts';
import { verbatim } from '../printing/lines.ts';
import { withWaitIndicator } from '../running/progress.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { parseOrThrow, repeatedOption, requiredOption, integerParser, auditReasonOption } from '../parsing/options.ts';
import type { ReadOnlyClient } from '../starting/reading-client.ts';
import { describeRestoreRehearsals, isBackupDestination, runRestoreRehearsal } from '../running/rehearsal.ts';
import { formatGrid } from '../printing/table.ts';
import { formatInstant, formatSecond } from '../printing/times.ts';
import { applyingOptions, changeSettings, checkApplyingOptions } from './change-settings.ts';
import { singleNodeReadOption } from './data.ts';

export const generationOption = {
  '--generation <number>': {
    about:
      'use this copy of old data; the hosts keep a numbered copy at each restore or recovery, and "cluster set-aside" lists the copies',
    parse: integerParser(1, 1_000_000),
  },
};
const toOption = { '--to <file>': requiredOption('backup file to create, readable only by you') };
const encryptionOption = {
  '--encrypt-to <key>': repeatedOption(
    `encrypt the file with this public key from age-keygen, or "off" (default: the cluster's keys from "backup configure")`,
  ),
};
const listOptions = {
  '--cluster <name>': 'list only the backups of this cluster (same as the cluster argument)',
  '--from <location>':
    'list the backups at an S3 URL, in HOST:/DIRECTORY or in a local directory; no cluster is required',
  ...s3Options,
};
const configureOptions = {
  '--backup-every <time>': clusterSettingOptions['--backup-every <time>'],
  '--keep <ages>': `backups to keep: 12h,5d,2w means 12 hourly, 5 daily and 2 weekly backups (default: ${formatRetention()})`,
  '--encrypt-to <key>': repeatedOption(
    'encrypt backups with this public key from age-keygen; "off" disables encryption',
  ),
  '--to <destination>':
    'backup destination: an S3 URL (https://HOST[:PORT]/BUCKET[/PREFIX] or https://BUCKET.HOST[/PREFIX]), a shared directory mounted on every host, or "off" to keep backups only on the hosts',
  ...s3Options,
  '--s3-sse <algorithm>': { about: 'request server-side encryption', choices: [...S3_ENCRYPTION_ALGORITHMS, 'off'] },
  '--s3-sse-kms-key-id <key>': 'the KMS key for --s3-sse aws:kms',
  ...applyingOptions,
};

export const backupCommands = [
  defineCommand('cluster backup [cluster]', {
    about: 'save a backup with all acknowledged writes to a file on this computer',
    options: {
      ...toOption,
      '--force': 'replace an existing file',
      ...encryptionOption,
      ...singleNodeReadOption,
      ...generationOption,
      ...auditReasonOption,
    },
    isRepeatable: true,
    async run({ force = false, generation, why = null, ...given }, client) {
      const cluster = await fetchStoredCluster(client, given.cluster);
      const asKnownBy = given.asKnownBy === undefined ? null : findNodeOrFormerMember(cluster, given.asKnownBy).nodeId;
      const [path, recipients] = [resolveLocalPath(given.to), given.encryptTo && recipientsOf(given.encryptTo)];
      const order = { clusterId: cluster.clusterId, path, force, asKnownBy, recipients, generation, why };
      await followAndPrintOperation(given, client, client.backups.take(order), { path });
    },
  }),
  defineCommandGroup('backup', 'list and verify backups, and configure scheduled backups'),
  defineCommand('backup list [cluster]', {
    about: 'list backups, newest first, and the time ranges available for point-in-time restore',
    options: listOptions,
    engine: 'reading',
    async run(given, client) {
      const found = await findBackups(client, given);
      const rows = found.backups.map((one) => rowOf(one, given));
      printResult(given, found, () =>
        rows.length === 0
          ? 'No backups are known to this console.'
          : {
              outcome: formatGrid(['taken', 'cluster', 'revision', 'size', 'backup'], rows),
              details: describePeriods(found),
              full: () => [
                verbatim(
                  rows.map(([taken, cluster, revision, ...rest]) =>
                    [taken, cluster, `revision ${revision}`, ...rest].join('  '),
                  ),
                ),
                describePeriods(found),
              ],
            },
      );
      for (const line of found.rehearsals ? describeRestoreRehearsals(found.rehearsals) : []) printNote(line);
      for (const { place, reason } of found.unknown) printNote(`unknown: ${place} could not be read: ${reason}.`);
    },
  }),
  defineCommand('backup configure <cluster>', {
    about: 'set the interval, retention, encryption and destination of scheduled backups',
    options: configureOptions,
    notes: 'A new interval restarts the nodes, so it waits for --apply. All other options take effect at once.',
    run: configure,
  }),
  defineCommand('backup test <cluster>', {
    about: 'test the backup settings by taking a backup now and sending it to the backup destination',
    options: auditReasonOption,
    async run(given, client) {
      const { clusterId } = await awaitObservedCluster(client, given.cluster);
      await followAndPrintOperation(given, client, client.backups.test({ clusterId }));
    },
  }),
  defineCommand('backup save <backup>', {
    about: 'download a scheduled backup to this computer; an encrypted backup stays encrypted',
    options: { ...toOption, ...encryptionOption, ...s3Options },
    engine: 'reading',
    async run(given, client) {
      const request = {
        from: resolveBackupLocation(given.backup),
        login: await s3LoginOf(given),
        to: resolveLocalPath(given.to),
        recipients: given.encryptTo && recipientsOf(given.encryptTo),
      };
      const { path, isEncrypted } = await withWaitIndicator('fetching the backup', client.backups.save(request));
      printResult(given, { path }, () => `Saved to ${path}${isEncrypted ? ', encrypted' : ''}.`);
    },
  }),
  defineCommand('backup verify [file]', {
    about:
      'check a backup file for damage, or test a restore from the bucket or directory that receives scheduled backups',
    args: {
      file: 'backup or backup destination to verify; a destination is an S3 URL, HOST:/DIRECTORY or a local directory',
    },
    options: {
      '--cluster <cluster>': 'cluster whose backups are used for the test restore',
      ...backupSourceOptions,
    },
    notes: `
A test restore (rehearsal) runs on this computer and does not change any host. It downloads and
decrypts the latest backup, replays the writes archived since then, and verifies checksums.
The restored data is then deleted.

The exit code is 1 if the restore fails, if the restored data is much older than the live data,
or if backup files are damaged or missing.`,
    engine: 'reading',
    prepare({ file, cluster }) {
      if (file !== undefined && cluster !== undefined && !isBackupDestination(file))
        throw new UsageError(`--cluster needs a backup destination, and ${file} is not a directory`);
    },
    async run(given, client) {
      if (given.file === undefined || isBackupDestination(given.file)) return runRestoreRehearsal(client, given);
      const path = await openBackup(client, given.file, given);
      await using _ = closingBackup(client, path);
      const manifest = await withWaitIndicator(`reading ${given.file}`, client.backups.verify({ path }));
      printResult(given, { manifest }, () => describeBackupContent(manifest));
    },
  }),
];

async function configure(given: CommandArgs<typeof configureOptions> & { cluster: string }, client: EngineClient) {
  const cluster = await fetchStoredCluster(client, given.cluster);
  const {
    clusterId,
    name,
    heartbeatMs,
    electionTimeoutMs,
    backups: { settings },
  } = cluster;
  const change = await changeOf(given, settings.store);
  const hasChange = Object.keys(change).length > 0;
  const wanted = { heartbeatMs, electionTimeoutMs, settings: given.backupEvery };
  if (given.apply && hasChange)
    throw new UsageError(
      '--apply is only for --backup-every. The other options take effect immediately, so give them in a separate command without --apply',
    );
  if (!hasChange) {
    if (!given.backupEvery)
      throw new UsageError(`specify at least one option. ${backupSettingsSentences(name, settings)}`);
    const { result, report } = await changeSettings(given, client, { cluster, wanted });
    return printResult(given, result, () => report);
  }
  if (given.backupEvery) checkApplyingOptions(given);
  const request = { ...change, kind: 'backupSettings', clusterId } as const;
  const { operation } = await makeChange(given, client, { request, hasNoRisks: true });
  const interval = given.backupEvery && (await changeSettings(given, client, { cluster, wanted }));
  if (!interval) printOperationOutcome(given, operation);
  else {
    const { outcome, next } = interval.report;
    printResult(given, { operation, interval: interval.result }, () => ({
      outcome: [operation.outcome ?? operation.title, outcome],
      next,
    }));
  }
  printNote(`To test the settings: ${formatSynodCommand(['backup', 'test', name])}`);
}

/** Collects public keys of age, or none for "off". The message does not repeat the value, which may be a secret key by mistake. */
function recipientsOf(texts: readonly string[]): string[] {
  if (texts.join() === 'off') return [];
  return parseOrThrow(
    ageRecipientsSchema,
    texts.flatMap((text) => text.split(',')),
    '--encrypt-to',
  );
}

export function describeBackupContent(manifest: BackupContent): string {
  if ('format' in manifest) {
    const { format, revision, auth, snapshotBytes, snapshotSha256 } = manifest;
    return [
      `The backup is complete: a snapshot in ${format === 'etcd' ? "etcd's" : "Synod's"} format up to revision ${revision}`,
      ...(auth ? [`users: ${auth.users}, roles: ${auth.roles}, authentication ${auth.isEnabled ? 'on' : 'off'}`] : []),
      `${snapshotBytes} bytes, SHA-256 ${snapshotSha256}`,
    ].join('; ');
  }
  const { clusterName, clusterId, revision, slot, nodeName, nodeVersion, createdAtUnixMs, snapshotBytes } = manifest;
  return [
    `The backup is complete: ${clusterName} (${clusterId}) up to revision ${revision} and slot ${slot},`,
    `taken from ${nodeName} (${nodeVersion}) at ${formatInstant(createdAtUnixMs)}; ${snapshotBytes} bytes,`,
    `SHA-256 ${manifest.snapshotSha256}`,
  ].join(' ');
}

async function findBackups(client: ReadOnlyClient, given: OptionValues<typeof listOptions>) {
  const { cluster, from } = given;
  const login = await s3LoginOf(given);
  if (from === undefined && login !== undefined) throw new UsageError('S3 credentials can only be used with --from');
  const fleet = await client.fleet.get();
  const chosen = cluster === undefined || from !== undefined ? null : findCluster(fleet, cluster);
  const asked: Promise<ScheduledBackups>[] =
    from === undefined
      ? (chosen ? [chosen] : fleet.clusters).map(({ clusterId }) => client.backups.scheduled({ clusterId }))
      : [client.backups.stored({ location: resolveBackupLocation(from), login })];
  const found = await withWaitIndicator('looking for backups', Promise.all(asked));
  const byHand = from === undefined ? await client.backups.list({ clusterId: chosen?.clusterId ?? null }) : [];
  const scheduled = found
    .flatMap(({ backups }) => backups)
    .filter(({ clusterName, clusterId }) => chosen !== null || [undefined, clusterName, clusterId].includes(cluster))
    .map((one) => ({ ...one, isScheduled: true, isThere: true, isKnownOnly: false }));
  const rehearsals = chosen && (await client.restores.lastRehearsals({ clusterId: chosen.clusterId }));
  const isListed = ({ clusterId }: { clusterId: string }) => scheduled.some((one) => one.clusterId === clusterId);
  return {
    backups: [...byHand.map((one) => ({ ...one, isScheduled: false })), ...scheduled].sort(
      (a, b) => b.createdAtUnixMs - a.createdAtUnixMs,
    ),
    unknown: found.flatMap(({ unknown }) => unknown),
    periods: found.flatMap(({ periods }) => periods).filter(isListed),
    gaps: found.flatMap(({ gaps }) => gaps).filter(isListed),
    rehearsals,
  };
}

/** Lists the restorable periods, newest first. Times are rounded inwards, so that a restore accepts each of them. */
function describePeriods({ backups, periods, gaps }: Awaited<ReturnType<typeof findBackups>>): string[] {
  if (periods.length === 0) return [];
  const nameOf = (id: string) => backups.find(({ clusterId }) => clusterId === id)?.clusterName ?? id;
  const begin = (restorePoint: RestorePoint) => formatSecond(firstRestorableUnixMs(restorePoint));
  const span = (from: RestorePoint, to: RestorePoint) =>
    to.atUnixMs - from.atUnixMs < 1000
      ? `${new Date(from.atUnixMs).toISOString()} to ${new Date(to.atUnixMs).toISOString()}`
      : `${begin(from)} to ${formatSecond(to.atUnixMs)}`;
  const rows = [
    ...periods.map((period) => {
      const { clusterId, from, to } = period;
      const revisions = `revisions ${from.revision} to ${to.revision}${restorablePeriodSuffix(period)}`;
      return { atUnixMs: from.atUnixMs, text: `${span(from, to)}  ${nameOf(clusterId)}  ${revisions}` };
    }),
    ...gaps.map((gap) => ({
      atUnixMs: gap.from.atUnixMs,
      text: `${formatSecond(gap.from.atUnixMs)} ${gap.to ? `to ${begin(gap.to)}` : 'and later'}  ${nameOf(gap.clusterId)}  gap: ${describeRestoreGap(gap)}`,
    })),
  ];
  return [
    '',
    'You can restore to any point in time in these periods:',
    ...rows
      .sort((a, b) => a.atUnixMs - b.atUnixMs)
      .map(({ text }) => text)
      .reverse(),
  ];
}

function rowOf(backup: ListedBackup | ScheduledBackup, { from }: OptionValues<typeof listOptions>) {
  const { clusterName, createdAtUnixMs, revision, snapshotBytes, path } = backup;
  const where =
    'copies' in backup
      ? `${from === undefined ? `${backup.name}  (${describeBackupCopies(backup)})` : path}${backup.isDiscarded ? '  (discarded history)' : ''}`
      : `${path}${backup.isCutOff ? '  (truncated)' : backup.isThere ? '' : '  (no longer there)'}`;
  return [formatSecond(createdAtUnixMs), clusterName, revision, formatBytes(snapshotBytes), where] as const;
}

/** Options for S3 that are not given stay as they are, unless the endpoint changes. Throws UsageError. */
async function changeOf(
  given: OptionValues<typeof configureOptions>,
  before: BackupDestination | undefined,
): Promise<BackupSettingsChange> {
  const { encryptTo, s3Sse, s3SseKmsKeyId } = given;
  const keep = given.keep === undefined ? undefined : parseRetention(given.keep);
  if (keep === null) throw new UsageError(`--keep takes ${RETENTION_FORMATS}, each up to 1000`);
  const recipients = encryptTo && (encryptTo.join() === 'off' ? null : recipientsOf(encryptTo));
  const change = { ...(keep && { keep }), ...(recipients !== undefined && { recipients }) };
  const { secretKey, sessionToken, ...login } = await partialS3LoginOf(given);
  const isOfLogin =
    (secretKey ?? sessionToken ?? s3Sse ?? s3SseKmsKeyId) !== undefined || Object.keys(login).length > 0;
  const to = given.to?.replace(/\/+$/, '') ?? (isOfLogin && before?.kind === 's3' ? before.url : undefined);
  if (to === undefined || to === 'off' || to.startsWith('/')) {
    if (isOfLogin) throw new UsageError('the S3 options require --to with a URL');
    if (to === undefined) return change;
    return {
      ...change,
      store: to === 'off' ? null : parseOrThrow(backupDestinationSchema, { kind: 'folder', path: to }, '--to'),
    };
  }
  if (!/^https?:\/\//.test(to))
    throw new UsageError('--to takes https://HOST[:PORT]/BUCKET[/PREFIX], an absolute path on the hosts, or off');
  const kept = before?.kind === 's3' && URL.parse(to)?.origin === new URL(before.url).origin ? before : null;
  if (kept === null && login.accessKey === undefined)
    throw new UsageError('S3 needs --s3-access-key and --s3-secret-stdin');
  const sse = s3Sse === 'off' ? undefined : (s3Sse ?? kept?.sse);
  const sseKmsKeyId = s3SseKmsKeyId ?? (sse?.startsWith('aws:kms') ? kept?.sseKmsKeyId : undefined);
  const store = parseOrThrow(
    backupDestinationSchema,
    { ...kept, ...login, sse, sseKmsKeyId, kind: 's3', url: to },
    'the backup destination',
  );
  return { ...change, store, ...(secretKey !== undefined && { secretKey }), ...(sessionToken && { sessionToken }) };
}
