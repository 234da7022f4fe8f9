/** Replaces a cluster's data: from a backup, from what was set aside, or from the disks that are left. */
import { formatBytes, formatList } from '../../../cluster-node/shared/contract/common/wording.ts';
import { previewChange } from '../../contract/change-kinds.ts';
import { DEFAULT_REVISION_BUMP, revisionBumpSchema } from '../../contract/changes/backup.ts';
import type { RecoveryPreview } from '../../contract/changes/recovery.ts';
import { describeRestorePoint, type OldGenerationData, type RestoreSource } from '../../contract/changes/restore.ts';
import { readBackupManifest } from '../../engine/backups/backup-file.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { recoveredNodeColumns } from '../../shared/tables.ts';
import { checkOptionsMatchCluster, loadClusterRequest, newClusterOptions } from '../parsing/cluster-options.ts';
import { type CommandArgs, defineCommand, type OptionValues } from '../parsing/command.ts';
import { fetchStoredCluster, findHost, findNodeOrFormerMember, parseNewName } from '../parsing/find.ts';
import {
  auditReasonOption,
  commaListOption,
  consentOptions,
  downgradeOption,
  lockoutOption,
  outageOption,
} from '../parsing/options.ts';
import { UsageError } from '../printing/errors.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { indented, type OutputLines } from '../printing/lines.ts';
import { isShortForm } from '../printing/output.ts';
import { addNotes, printProse } from '../printing/report.ts';
import { formatRerunCommand, formatSynodCommand, type OptionOverrides } from '../printing/rerun-command.ts';
import { printNote, printResult } from '../printing/result.ts';
import { formatTable } from '../printing/table.ts';
import { formatInstant, formatSecond } from '../printing/times.ts';
import {
  backupSourceOptions,
  closingBackup,
  openBackup,
  resolveBackupLocation,
  s3LoginOf,
} from '../running/backup-source.ts';
import { makeAndPrintChange, makeChange, startChange } from '../running/change.ts';
import { checkConfirmedName, hasConsent } from '../running/consent.ts';
import { followOperation, printOperationOutcome } from '../running/follow.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { withWaitIndicator } from '../running/progress.ts';
import {
  absoluteRestorePointOptions,
  replayToRestorePoint,
  restorePointOptions,
  restoreTargetOf,
} from '../running/restore-point.ts';
import { describeBackupContent, generationOption } from './backup.ts';

const deletingOptions = { ...consentOptions('name'), ...auditReasonOption };
const replacingOptions = {
  '--disable-auth': 'proceed even if the restored data turns authentication off; --confirm alone is not enough',
  ...deletingOptions,
};
const inPlaceOptions = {
  ...outageOption,
  ...lockoutOption,
  ...downgradeOption,
  ...replacingOptions,
};
const intoOptions = { '--into <cluster>': 'replace the data of this cluster', ...inPlaceOptions };
const asNewOptions = {
  '--name <name>':
    'restore on the hosts of --hosts: the original name replaces a lost cluster, and another name makes a copy',
  ...newClusterOptions,
  '--accept-loss': 'replace a lost cluster that cannot be frozen, as without its CA key',
  ...replacingOptions,
};
const restoreOptions = {
  ...intoOptions,
  ...asNewOptions,
  ...restorePointOptions,
  '--bump-revision <number>': {
    about: 'number of revisions to skip ahead, so that clients do not see the revision go backwards after the restore',
    default: String(DEFAULT_REVISION_BUMP),
  },
  ...backupSourceOptions,
};

/** A plain backup on this computer. `pinned`: options that select the same backup later. */
interface Opened {
  readonly path: string;
  readonly name: string;
  readonly pinned?: OptionOverrides;
}

export const restoreCommands = [
  defineCommand('cluster restore [file]', {
    about: 'restore a backup or a point in time into an existing or new cluster',
    args: {
      file: 'backup to restore: a file from "cluster backup" or "etcdctl snapshot save", or a name or location from "backup list" (not needed with --at or --revision; see below)',
    },
    options: restoreOptions,
    notes: `
The command verifies the backup, then restores keys, leases, users and roles. A restore raises
the revision and compacts the history, so watching clients get a "compacted" error and must read
their keys again. If the command is interrupted, run it again.

--at and --revision perform a point-in-time restore: this computer replays the log of writes
that the cluster has archived with its backups. "backup list" shows the periods that can be
restored. To read the backups and the log from another location, pass an S3 URL,
HOST:/DIRECTORY or a local directory as the file argument.

With --into, the command asks for confirmation, and the cluster keeps its hosts, ports,
certificates and settings. The replaced data stays on the hosts, so that "cluster undo-restore"
can roll back to it.
Exit code 2 means that you did not confirm, so nothing was changed.

With --hosts and the cluster's own --name, the lost cluster comes back with its settings, CAs,
revocations, client limits, backups and alerts. Run "cluster import-keys" first, so that clients
need only the new endpoints. This needs confirmation, and is refused while the cluster responds.
Another name makes a copy, which keeps only the settings and revocations; there,
--bump-revision 0 keeps the backup's revision and history. If such a restore is interrupted,
"cluster create" can also resume it, and does not need the backup file.`,
    // Connect to all clusters: the archived log is compared with what the nodes report, and they may be of any cluster.
    isOnDemand: false,
    prepare(given) {
      const target = restoreTargetOf(given);
      if (target === null && given.file === undefined)
        throw new UsageError('specify a backup, or a point in time with --at or --revision');
      // A single backup needs no source cluster, so there --cluster can only mean the cluster to restore into.
      const isInto = target === null && given.cluster !== undefined;
      if (isInto && (given.into ?? given.name) !== undefined)
        throw new UsageError('when combined with --into or --name, --cluster needs --at or --revision');
      const inPlace = isInto ? given.cluster : given.into;
      refuseMixed(inPlace, given);
      return {
        target,
        inPlace,
        revisionBump: parseBump(given, inPlace),
        name: inPlace ?? parseNewName(given.name ?? ''),
      };
    },
    async run({ file, ...given }, client, { target, inPlace, revisionBump, name }) {
      const open = async (into: string): Promise<Opened> => {
        if (target === null)
          return { path: await openBackup(client, file ?? '', given), name: resolveBackupLocation(file ?? '') };
        const replayed = await replayToRestorePoint(client, { target, into, place: file }, given);
        return { path: replayed.path, name: replayed.name, pinned: absoluteRestorePointOptions(target, replayed) };
      };
      if (inPlace !== undefined) {
        // Check the name first, so that a wrong one fails before a long replay.
        const cluster = await fetchStoredCluster(client, name);
        checkConfirmedName(given, cluster.name);
        // The engine warns if the destination ends before what the nodes report as archived.
        if (target?.kind === 'latest') await awaitObservedCluster(client, name);
        const { pinned, ...backup } = await open(cluster.name);
        await using _ = closingBackup(client, backup.path);
        const source = { kind: 'backup', ...backup } as const;
        return await restoreInPlace({ ...given, cluster: name }, client, { source, revisionBump, pinned });
      }
      const fleet = await client.fleet.get();
      const request = await loadClusterRequest(fleet, name, given);
      const namesake = fleet.clusters.find((one) => one.name === name);
      const isOnSameHosts = namesake?.nodes.some(({ hostId }) => request.hostIds.includes(hostId));
      if (namesake?.lifecycle === 'incomplete' && isOnSameHosts) checkOptionsMatchCluster(fleet, namesake, given);
      checkConfirmedName(given, name);
      const { path, pinned } = await open(name);
      await using _ = closingBackup(client, path);
      const { result } = await startChange(given, client, {
        request: { kind: 'clusterRestoreAsNew', ...request, path, revisionBump, login: await s3LoginOf(given) },
        hasNoRisks: namesake === undefined && (await readBackupManifest(path))?.clusterName !== name,
        previewLines: namesake && !isOnSameHosts ? [] : undefined,
        ...(pinned && { pinned }),
        notes: [],
        waitingFor: `reading ${target === null ? file : 'the result'}`,
      });
      const { clusterId, manifest, operationId, firstRevision, notes, remedies = [] } = result;
      addNotes(
        [
          describeRestorePoint(manifest, formatSecond) ?? describeBackupContent(manifest),
          ...('replayed' in manifest ? (manifest.replayed?.doubts ?? []) : []),
          ...(revisionBump > 0
            ? [`${name} starts at revision ${firstRevision}; earlier revisions are compacted.`]
            : []),
          ...notes,
        ],
        remedyHintsFor({ remedies: [...remedies, { kind: 'showAccess', cluster: name }] }),
      );
      const goOn = formatSynodCommand(['cluster', 'create', name, '--hosts', given.hosts ?? '']);
      printOperationOutcome(given, await followOperation(client, operationId, goOn), {
        clusterId,
        manifest,
        notes,
      });
    },
  }),
  defineCommand('cluster undo-restore <cluster>', {
    about: 'roll a cluster back to the data that it had before a restore or recovery (by default, the last one)',
    options: { ...generationOption, ...inPlaceOptions },
    notes:
      'The current data stays on the hosts, so you can undo the rollback too. The revision is raised,\nso that clients do not see it go backwards.\nExit code 2 means that you did not confirm, so nothing was changed.',
    run: ({ generation = null, ...given }, client) =>
      restoreInPlace(given, client, { source: { kind: 'setAside', generation } }),
  }),
  defineCommand('cluster set-aside <cluster>', {
    about: 'list the old data that was kept on the hosts when a restore or recovery replaced it',
    options: {
      '--delete': "delete the old data from the cluster's current hosts; you can then no longer roll back to it",
      ...deletingOptions,
    },
    prepare(given) {
      if (!given.delete && given.flags.length > 0) throw new UsageError('--yes, --confirm and --why need --delete');
    },
    async run(given, client) {
      const { clusterId, name } = await fetchStoredCluster(client, given.cluster);
      checkConfirmedName(given, name);
      const query = () => withWaitIndicator('querying the hosts', client.restores.setAside({ clusterId }));
      if (!given.delete) {
        const setAside = await query();
        return printResult(given, setAside, () => describeSetAside(setAside, name));
      }
      // A person agrees to delete only the generations that the question names.
      const generations = hasConsent(given) ? undefined : (await query()).generations.map((one) => one.generation);
      const which = generations?.length ? `generation ${formatList(generations)}` : 'it';
      await makeAndPrintChange(given, client, {
        request: { kind: 'setAsideDelete', clusterId, generations },
        what: `You cannot roll back to ${which} afterwards.`,
      });
    },
  }),
  defineCommand('cluster keep <cluster>', {
    about: 'keep one of two clusters that were recovered separately; stop the other, and save its data as a backup',
    options: {
      '--host <host>': "a host of the cluster to keep (default: this console's cluster)",
      '--accept-loss': 'proceed even if nodes of the other cluster cannot be reached',
      ...deletingOptions,
    },
    async run(given, client) {
      const { clusterId, name } = await fetchStoredCluster(client, given.cluster);
      checkConfirmedName(given, name);
      const hostId = given.host === undefined ? undefined : findHost(await client.fleet.get(), given.host).hostId;
      await makeAndPrintChange(given, client, { request: { kind: 'clusterKeep', clusterId, hostId } });
    },
  }),
  defineCommand('cluster recover <cluster>', {
    about: 'recover a cluster that has permanently lost a majority of its nodes',
    options: {
      '--without <nodes>': commaListOption(
        'nodes to leave out of the recovered cluster (Synod still tries to recover writes from their disks)',
      ),
      '--accept-loss': 'allow a recovery that cannot keep every write that it reads (see below)',
      ...lockoutOption,
      ...downgradeOption,
      ...deletingOptions,
    },
    notes: `
The command reads the disks of the remaining nodes and shows which data may be lost. The nodes
on reachable hosts then resume service with the same endpoints and certificates. The data from
before the recovery stays on the hosts (see "cluster set-aside"). The recovered cluster rejects
any node that was left out of the recovery. If Synod cannot tell which of two nodes with
conflicting logs is right, pass one of them to --without; its data is then not used.

A recovery keeps every write that it can read from a disk or from a running node's memory. If it
cannot keep one, for example behind a damaged record, it names the node and the slots, and needs
--accept-loss. That option is also needed if a standby may have later writes, or if no remaining
node has the current data; restore a backup afterwards.

If a lost host comes back before the recovery's test write, Synod cancels the recovery, and the
nodes return to their previous data. If the command is interrupted, the nodes refuse writes until
you run it again, or cancel the recovery with "cluster abandon".
Exit code 2 means that you did not confirm, so nothing was changed.`,
    async run(given, client) {
      const cluster = await fetchStoredCluster(client, given.cluster);
      const { clusterId, name } = cluster;
      checkConfirmedName(given, name);
      const without = (given.without?.split(',') ?? []).map((node) => findNodeOrFormerMember(cluster, node).nodeId);
      const request = { kind: 'clusterRecover', clusterId, without } as const;
      const preview = await withWaitIndicator('reading the disks', previewChange(client, request));
      // The loss comes first, even if an option gives consent. The short form has the nodes below the steps.
      const isShort = isShortForm() && !given.json;
      const nodes = [formatTable(preview.nodes, recoveredNodeColumns) ?? [], ''];
      if (preview.refusals.length === 0 && (hasConsent(given) || !given.json))
        printProse([isShort ? [] : nodes, describeLoss(preview)], hasConsent(given) ? 'stderr' : 'stdout');
      const survivors = preview.nodes.filter(({ survives }) => survives).map(({ nodeId }) => nodeId);
      const { operation } = await makeChange(given, client, {
        request: { ...request, survivors },
        preview,
        previewLines: isShort ? ['', nodes] : [],
        what: `This gives up the other nodes of ${name}, and any data that exists only on those nodes.`,
        // The refusals say what to do.
        refusal: { nextStep: 'Nothing was changed.' },
      });
      printOperationOutcome(given, operation, { clusterId, preview });
    },
  }),
];

/** Throws UsageError unless the options describe either a restore in place or a new cluster. */
function refuseMixed(into: string | undefined, { name, hosts, flags }: CommandArgs<typeof restoreOptions>): void {
  const foreign = Object.keys(into ? asNewOptions : intoOptions).filter((one) => !(one in replacingOptions));
  const stray = flags.find((flag) => foreign.some((one) => one.split(' ')[0] === flag));
  if (stray && into)
    throw new UsageError(`${stray} applies only to a new cluster; --into keeps everything but the data`);
  if (stray) throw new UsageError(`${stray} needs --into`);
  if (!into && !(name && hosts))
    throw new UsageError('specify --into CLUSTER to restore in place, or both --name and --hosts for a new cluster');
}

function parseBump({ bumpRevision: text }: OptionValues<typeof restoreOptions>, into: string | undefined): number {
  const least = into === undefined ? 0 : DEFAULT_REVISION_BUMP;
  if (/^\d+$/.test(text) && revisionBumpSchema.min(least).safeParse(Number(text)).success) return Number(text);
  throw new UsageError(
    `--bump-revision takes a whole number from ${least} to ${revisionBumpSchema.maxValue}, not "${text}"`,
  );
}

async function restoreInPlace(
  given: CommandArgs<typeof inPlaceOptions> & { cluster: string },
  client: EngineClient,
  { pinned = {}, ...wanted }: { source: RestoreSource; revisionBump?: number; pinned?: OptionOverrides | undefined },
): Promise<void> {
  const { clusterId, name } = await fetchStoredCluster(client, given.cluster);
  checkConfirmedName(given, name);
  const request = { kind: 'clusterRestore', clusterId, ...wanted } as const;
  const preview = await withWaitIndicator('comparing with the cluster', previewChange(client, request));
  if (hasConsent(given) && preview.refusals.length === 0) printNote(...preview.facts);
  const change = { request, preview, previewLines: preview.facts, pinned, resumeCommand: formatRerunCommand(pinned) };
  printOperationOutcome(given, (await makeChange(given, client, change)).operation, { clusterId, preview });
}

function describeSetAside({ generations, unknownOn }: OldGenerationData, cluster: string): string[] {
  const lines = generations.flatMap(({ generation, untilUnixMs, hasServed, copies }) => [
    `generation ${generation}${untilUnixMs === null ? '' : `, until ${formatInstant(untilUnixMs)}`}${hasServed ? '' : ' (its restore was interrupted)'}`,
    ...copies.map(
      ({ node, host, path, bytes, isFormer }) =>
        `  ${node} on ${host}${isFormer ? ', a former member' : ''}: ${path}, ${formatBytes(bytes)}`,
    ),
  ]);
  const unknown = unknownOn.length === 0 ? [] : [`Unknown for ${formatList(unknownOn)}: no response.`];
  const save = ['cluster', 'backup', cluster, '--generation', String(generations[0]?.generation), '--to', 'FILE'];
  if (lines.length > 0) return [...lines, ...unknown, `To save it as a backup: ${formatSynodCommand(save)}`];
  return unknown.length === 0 ? ['No data is set aside.'] : [...unknown, 'No other host has data set aside.'];
}

function describeLoss({ account }: RecoveryPreview): OutputLines {
  const lines = (account?.entries ?? []).map(({ label, text, details }) => [`${label}: ${text}`, indented(details)]);
  return lines.length === 0 ? [] : [lines, ''];
}
