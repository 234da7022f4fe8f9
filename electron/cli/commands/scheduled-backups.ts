/** `synod backup list|configure|test|save`: the backups that the nodes take by themselves, beside those taken by hand. */
import type { Command } from 'commander';
import { type BackupStore, backupStoreSchema } from '../../../cluster-node/contract/backups.ts';
import { formatBytes } from '../../../cluster-node/contract/wording.ts';
import type { ListedBackup } from '../../contract/backup.ts';
import {
  type BackupChange,
  describeBackupSettings,
  describeCopies,
  KEEP_FORMS,
  readKeep,
  type ScheduledBackup,
  type ScheduledBackups,
  showKeep,
} from '../../contract/scheduled-backups.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { commandLine } from '../again.ts';
import {
  addS3Options,
  locationOf,
  loginOf,
  parsed,
  recipientsOf,
  type S3Options,
  s3PartsOf,
} from '../backup-source.ts';
import { type GlobalOptions, note, printResult, UsageError, withEngine, withEngineToRead } from '../context.ts';
import { findCluster } from '../find.ts';
import { follow, waitingFor } from '../follow.ts';
import { localPath } from '../local-path.ts';
import { observedCluster } from '../observed.ts';
import { collect } from '../options.ts';
import type { ReadingClient } from '../reading-client.ts';
import { resolveStateDir } from '../state-dir.ts';

const CONFIGURE = `
Changes take effect without a restart. How often backups are taken is a setting
of the cluster: \`synod cluster configure CLUSTER --backup-every 6h\`.

A store is https://HOST[:PORT]/BUCKET[/PREFIX] or https://BUCKET.HOST[/PREFIX] for
S3, or a folder that exists on every host, such as an NFS mount.`;

interface ListOptions extends S3Options {
  readonly cluster?: string;
  readonly from?: string;
}

interface ConfigureOptions extends S3Options {
  readonly keep?: string;
  readonly encryptTo?: string[];
  readonly to?: string;
  readonly why?: string;
}

export function addScheduledBackupCommands(program: Command, backup: Command): void {
  const options = () => program.opts<GlobalOptions>();
  const reading = (work: (client: ReadingClient) => Promise<void>) =>
    withEngineToRead(resolveStateDir(options().state), work);
  const withClient = (work: (client: EngineClient) => Promise<void>) =>
    withEngine(resolveStateDir(options().state), work);

  addS3Options(
    backup
      .command('list')
      .argument('[cluster]')
      .description('list backups, wherever they are, newest first')
      .option('--cluster <name>', 'only those of this cluster')
      .option('--from <place>', 'those in a URL of S3, in HOST:/FOLDER or in a local folder; needs no cluster'),
  ).action((name: string | undefined, given: ListOptions) =>
    reading(async (client) => {
      const { backups, unknown } = await listed(client, { ...given, ...(name !== undefined && { cluster: name }) });
      printResult(options(), { ok: true, backups, unknown }, () =>
        backups.length === 0 ? 'This console knows of no backup.' : backups.map((one) => describe(one, given)),
      );
      for (const { place, reason } of unknown) note(`unknown: ${place} could not be read: ${reason}.`);
    }),
  );

  addS3Options(
    backup
      .command('configure')
      .argument('<cluster>')
      .description('set what is kept of scheduled backups, who can read them, and where they are sent')
      .option('--keep <ages>', `keep one for each of so many ${KEEP_FORMS} (default: ${showKeep()})`)
      .option('--encrypt-to <key>', 'a public key of age, or off; can be repeated', collect)
      .option('--to <store>', 'send them to S3 or to a folder, or off'),
  )
    .option('--why <text>', 'the reason, for the audit')
    .addHelpText('after', CONFIGURE)
    .action((name: string, given: ConfigureOptions) =>
      withClient(async (client) => {
        const found = findCluster(await client.fleet.get(), name);
        const { settings = {} } = found.backups ?? {};
        const change = await changeOf(given, settings.store);
        if (Object.keys(change).length === 0)
          throw new UsageError(`give at least one option. Backups of ${name} are ${describeBackupSettings(settings)}`);
        const order = { ...change, clusterId: found.clusterId, why: given.why ?? null };
        const operation = await follow(client, (await client.backups.configure(order)).operationId);
        printResult(options(), { ok: true, operation }, () => operation.outcome ?? []);
        note(`To try it: ${commandLine(['backup', 'test', found.name])}`);
      }),
    );

  backup
    .command('test')
    .argument('<cluster>')
    .description('let a node take a scheduled backup now and send it to the store')
    .action((name: string) =>
      withClient(async (client) => {
        const { clusterId } = findCluster(await client.fleet.get(), name);
        await observedCluster(client, clusterId);
        const operation = await follow(client, (await client.backups.test({ clusterId })).operationId);
        printResult(options(), { ok: true, operation }, () => operation.outcome ?? []);
      }),
    );

  addS3Options(
    backup
      .command('save')
      .argument('<backup>')
      .description('copy a scheduled backup to this computer, as it is')
      .requiredOption('--to <file>', 'the file to create; only you can read it'),
  ).action((typed: string, given: S3Options & { to: string }) =>
    reading(async (client) => {
      const request = { from: locationOf(typed), login: await loginOf(given), to: localPath(given.to) };
      const { path } = await waitingFor('fetching the backup', client.backups.save(request));
      printResult(options(), { ok: true, path }, () => `Saved to ${path}.`);
    }),
  );
}

async function listed(client: ReadingClient, given: ListOptions) {
  const { cluster, from } = given;
  const login = await loginOf(given);
  if (from === undefined && login !== undefined) throw new UsageError('a login for S3 needs --from');
  const fleet = await client.fleet.get();
  const chosen = cluster === undefined || from !== undefined ? null : findCluster(fleet, cluster);
  const asked: Promise<ScheduledBackups>[] =
    from === undefined
      ? (chosen ? [chosen] : fleet.clusters).map(({ clusterId }) => client.backups.scheduled({ clusterId }))
      : [client.backups.stored({ location: locationOf(from), login })];
  const found = await waitingFor('looking for backups', Promise.all(asked));
  const byHand = from === undefined ? await client.backups.list({ clusterId: chosen?.clusterId ?? null }) : [];
  const scheduled = found
    .flatMap(({ backups }) => backups)
    .filter(({ clusterName, clusterId }) => chosen !== null || [undefined, clusterName, clusterId].includes(cluster))
    .map((one) => ({ ...one, isScheduled: true, isThere: true, isKnownOnly: false }));
  return {
    backups: [...byHand.map((one) => ({ ...one, isScheduled: false })), ...scheduled].sort(
      (a, b) => b.createdAtUnixMs - a.createdAtUnixMs,
    ),
    unknown: found.flatMap(({ unknown }) => unknown),
  };
}

function describe(backup: ListedBackup | ScheduledBackup, { from }: ListOptions): string {
  const { clusterName, createdAtUnixMs, revision, snapshotBytes, path } = backup;
  const when = `${new Date(createdAtUnixMs).toISOString().slice(0, 19)}Z`;
  const head = `${when}  ${clusterName}  revision ${revision}  ${formatBytes(snapshotBytes)}`;
  if ('copies' in backup)
    return `${head}  ${from === undefined ? `${backup.name}  (${describeCopies(backup)})` : path}`;
  return `${head}  ${path}${backup.isCutOff ? '  (cut off)' : backup.isThere ? '' : '  (no longer there)'}`;
}

/** Options for S3 that are not given stay as they are, unless the endpoint changes. Throws UsageError. */
async function changeOf(given: ConfigureOptions, before: BackupStore | undefined): Promise<BackupChange> {
  const { encryptTo } = given;
  const keep = given.keep === undefined ? undefined : readKeep(given.keep);
  if (keep === null) throw new UsageError(`--keep takes ${KEEP_FORMS}, each up to 1000`);
  const recipients = encryptTo && (encryptTo.join() === 'off' ? null : recipientsOf(encryptTo));
  const change = { ...(keep && { keep }), ...(recipients !== undefined && { recipients }) };
  const { secretKey, sessionToken, ...login } = await s3PartsOf(given);
  const isOfLogin = (secretKey ?? sessionToken) !== undefined || Object.keys(login).length > 0;
  const to = given.to?.replace(/\/+$/, '') ?? (isOfLogin && before?.kind === 's3' ? before.url : undefined);
  if (to === undefined || to === 'off' || to.startsWith('/')) {
    if (isOfLogin) throw new UsageError('a login for S3 needs --to with a URL');
    if (to === undefined) return change;
    return { ...change, store: to === 'off' ? null : parsed(backupStoreSchema, { kind: 'folder', path: to }, '--to') };
  }
  if (!/^https?:\/\//.test(to))
    throw new UsageError('--to takes https://HOST[:PORT]/BUCKET[/PREFIX], an absolute path on the hosts, or off');
  const kept = before?.kind === 's3' && URL.parse(to)?.origin === new URL(before.url).origin ? before : null;
  if (kept === null && login.accessKey === undefined)
    throw new UsageError('S3 needs --s3-access-key and --s3-secret-stdin');
  const store = parsed(backupStoreSchema, { ...kept, ...login, kind: 's3', url: to }, 'the store');
  return { ...change, store, ...(secretKey !== undefined && { secretKey }), ...(sessionToken && { sessionToken }) };
}
