/** `synod cluster backup|restore` and `synod backup verify`. */
import type { Command } from 'commander';
import { type BackupContent, revisionBumpSchema, USUAL_REVISION_BUMP } from '../../contract/backup.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { commandLine } from '../again.ts';
import {
  addSourceOptions,
  locationOf,
  openBackup,
  recipientsOf,
  type SourceOptions,
  sourceOptionNames,
} from '../backup-source.ts';
import {
  addClusterOptions,
  type ClusterOptions,
  newCluster,
  refuseDifferences,
  refuseIgnoredCas,
} from '../cluster-options.ts';
import { type GlobalOptions, note, printResult, UsageError, withEngine, withEngineToRead } from '../context.ts';
import { findCluster, findNodeOrFormer, parseName } from '../find.ts';
import { follow, waitingFor } from '../follow.ts';
import { localPath } from '../local-path.ts';
import { collect, joinByComma } from '../options.ts';
import { resolveStateDir } from '../state-dir.ts';
import { addInPlaceOptions, addSetAsideCommands, type InPlaceOptions, restoreInPlace } from './restore-in-place.ts';
import { addScheduledBackupCommands } from './scheduled-backups.ts';
import { wholeNumber } from './lab.ts';

const KEPT = `
The file comes from \`synod cluster backup\` or from \`etcdctl snapshot save\`.
For a scheduled backup, give its name or location from \`synod backup list\`.
The cluster gets all keys with their values, versions and revisions, and all
leases, users and roles. Its revision is raised and its history compacted, so
that clients which have seen later revisions read again. A damaged file is
refused before any host is changed.

With --into, the cluster keeps its hosts, ports, certificates and settings, so
clients go on with the files that they have. Its present data is set aside, and
\`synod cluster undo-restore\` goes back to it. Without --confirm or --yes, it only
shows what would change, and exits with 2. If it is interrupted, run it again,
or give it up with \`synod cluster abandon\`.

With --name and --hosts, a new cluster is created, with a new id, new nodes and
new certificates. With --bump-revision 0, its revision and history stay as in the
backup. If it is interrupted, run it again. Without the file,
\`synod cluster create NAME --hosts …\` continues it.`;

/** The options of `restore` that go with --into. All others describe a new cluster. */
const IN_PLACE = new Set(['into', 'yes', 'confirm', 'why']);

interface RestoreOptions extends ClusterOptions, InPlaceOptions, SourceOptions {
  readonly name?: string;
  readonly into?: string;
  readonly bumpRevision: string;
}

interface BackupOptions {
  readonly to: string;
  readonly force?: boolean;
  readonly asKnownBy?: string;
  readonly generation?: number;
  readonly encryptTo?: string[];
  readonly why?: string;
}

export function addBackupCommands(program: Command, cluster: Command): void {
  const stateDir = () => resolveStateDir(program.opts<GlobalOptions>().state);

  cluster
    .command('backup')
    .argument('<cluster>')
    .description('save all acknowledged writes to a file on this computer')
    .requiredOption('--to <file>', 'the file to create; only you can read it')
    .option('--force', 'replace an existing file')
    .option(
      '--as-known-by <node>',
      'read from this node only; works without a majority, but the last changes may be missing',
    )
    .option(
      '--generation <number>',
      'save earlier data instead, from `synod cluster set-aside`',
      wholeNumber(1, 1_000_000),
    )
    .option('--encrypt-to <key>', 'encrypt it to this public key of age; can be repeated', collect)
    .option('--why <text>', 'the reason, for the audit')
    .action(async (name: string, given: BackupOptions) => {
      const backUp = async (client: EngineClient): Promise<void> => {
        const cluster = findCluster(await client.fleet.get(), name);
        const { clusterId } = cluster;
        const asKnownBy = given.asKnownBy === undefined ? null : findNodeOrFormer(cluster, given.asKnownBy).nodeId;
        const path = localPath(given.to);
        const recipients = recipientsOf(given.encryptTo ?? []);
        const order = { clusterId, path, force: given.force ?? false, asKnownBy, recipients, why: given.why ?? null };
        const operation = await follow(
          client,
          (await client.backups.take({ ...order, generation: given.generation })).operationId,
        );
        printResult(program.opts(), { ok: true, path, operation }, () => operation.outcome ?? `Saved to ${path}.`);
      };
      await withEngine(stateDir(), backUp, { isRepeatable: true });
    });

  const restore = cluster
    .command('restore')
    .argument('<file>')
    .description('restore a backup into a cluster, or as a new one')
    .option('--into <cluster>', 'replace the data of this cluster');
  addClusterOptions(
    addSourceOptions(addInPlaceOptions(restore))
      .option('--name <name>', 'name of the new cluster')
      .option('--hosts <hosts>', 'its hosts: names, separated by commas', joinByComma)
      .option('--bump-revision <number>', 'raise the revision by this amount', String(USUAL_REVISION_BUMP)),
  )
    .addHelpText('after', KEPT)
    .action(async (file: string, given: RestoreOptions) => {
      refuseMixed(restore, given);
      const revisionBump = parseBump(given);
      const { into } = given;
      if (into !== undefined)
        return withEngine(stateDir(), async (client) => {
          const source = {
            kind: 'backup',
            path: await openBackup(client, file, given),
            name: locationOf(file),
          } as const;
          await restoreInPlace(client, { name: into, source, revisionBump }, { given, options: program.opts() });
        });
      const name = parseName(given.name ?? '');
      await withEngine(stateDir(), async (client) => {
        refuseIgnoredCas(client, given);
        const fleet = await client.fleet.get();
        const request = await newCluster(fleet, name, given);
        const unfinished = fleet.clusters.find((one) => one.name === name && one.lifecycle === 'incomplete');
        if (unfinished) refuseDifferences(fleet, unfinished, given);
        const path = await openBackup(client, file, given);
        const started = await waitingFor(`reading ${file}`, client.backups.restore({ ...request, path, revisionBump }));
        note(describe(started.manifest));
        if (revisionBump > 0)
          note(`${name} begins at revision ${started.manifest.revision + revisionBump}; earlier ones are compacted.`);
        const goOn = commandLine(['cluster', 'create', name, '--hosts', given.hosts ?? '']);
        const operation = await follow(client, started.operationId, goOn);
        const { clusterId, manifest } = started;
        printResult(program.opts(), { ok: true, clusterId, manifest, operation }, () => operation.outcome ?? []);
      });
    });

  addSetAsideCommands(program, cluster);

  const backup = program.command('backup').description('list and check backups, and set up scheduled ones');
  addScheduledBackupCommands(program, backup);

  addSourceOptions(backup.command('verify'))
    .argument('<file>')
    .description('check that a backup is complete, and show its content')
    .action(async (file: string, given: SourceOptions) => {
      await withEngineToRead(stateDir(), async (client) => {
        const path = await openBackup(client, file, given);
        const manifest = await waitingFor(`reading ${file}`, client.backups.verify({ path }));
        printResult(program.opts(), { ok: true, manifest }, () => describe(manifest));
      });
    });
}

/** Throws UsageError unless the options describe either a restore in place or a new cluster. */
function refuseMixed(restore: Command, { into, name, hosts }: RestoreOptions): void {
  const isInPlace = into !== undefined;
  const stray = restore.options.find((option) => {
    const key = option.attributeName();
    return (
      !['bumpRevision', ...sourceOptionNames].includes(key) &&
      restore.getOptionValueSource(key) === 'cli' &&
      IN_PLACE.has(key) !== isInPlace
    );
  });
  if (stray !== undefined)
    throw new UsageError(
      isInPlace
        ? `${stray.long} describes a new cluster, and --into keeps everything but the data`
        : `${stray.long} needs --into`,
    );
  if (!isInPlace && (name === undefined || hosts === undefined))
    throw new UsageError('give --into CLUSTER to restore in place, or both --name and --hosts for a new cluster');
}

function parseBump({ bumpRevision: text, into }: RestoreOptions): number {
  const least = into === undefined ? 0 : USUAL_REVISION_BUMP;
  if (/^\d+$/.test(text) && revisionBumpSchema.min(least).safeParse(Number(text)).success) return Number(text);
  throw new UsageError(
    `--bump-revision takes a whole number from ${least} to ${revisionBumpSchema.maxValue}, not "${text}"`,
  );
}

function describe(manifest: BackupContent): string {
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
    `taken from ${nodeName} (${nodeVersion}) at ${new Date(createdAtUnixMs).toISOString()}; ${snapshotBytes} bytes,`,
    `SHA-256 ${manifest.snapshotSha256}`,
  ].join(' ');
}
