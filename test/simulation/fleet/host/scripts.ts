/** Each script of the engine on a simulated host. A new script does not compile until it is listed here. */
import {
  FORMER_SUPERBLOCK_FILE,
  SUPERSEDED_MARKER_FILE,
} from '../../../../cluster-node/shared/contract/cluster/salvage.ts';
import {
  OLD_GENERATION_PREFIX,
  oldGenerationFolder,
  stagedInputsFolder,
} from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  BACKUP_METADATA_SUFFIX,
  parseBackupMetadata,
} from '../../../../cluster-node/shared/contract/services/backups.ts';
import { archivedSegmentFolderOf } from '../../../../cluster-node/shared/contract/services/segments.ts';
import { FILE_END_MARKER, fileStreamPartHeader } from '../../../../cluster-node/shared/formats/file-stream.ts';
import {
  backupJob,
  listBackups,
  listSegmentFiles,
  readBackupFile,
  streamSegmentFiles,
} from '../../../../electron/engine/backups/place-scripts.ts';
import {
  listDataFolders,
  readPaxosLogEntries,
  readHostFile,
  type SalvageInput,
  snapshotRevisions,
  STAGED_INDEX_FILE,
  surveyNodeData,
} from '../../../../electron/engine/changes/generations/data-folders/salvage-scripts.ts';
import { checkFolderAccess } from '../../../../electron/engine/changes/install/host/folder-access.ts';
import { applyHostSteps } from '../../../../electron/engine/changes/install/host/step-script.ts';
import { rebootOnce, runOperatorCommand } from '../../../../electron/engine/changes/hosts/maintenance/reboot-host.ts';
import { probeDisks } from '../../../../electron/engine/changes/members/check-in-place.ts';
import { configuredDataDir } from '../../../../electron/engine/changes/install/host/configured-data-dir.ts';
import { removeEmptyFolders } from '../../../../electron/engine/changes/members/move-scripts.ts';
import {
  fileSystemScript,
  hasFileScript,
  hasFolderScript,
  pingHostScript,
} from '../../../../electron/engine/hosts/port/probes.ts';
import type { HostScriptName } from '../../../../electron/engine/hosts/port/script.ts';
import { readHostChanges } from '../../../../electron/engine/monitoring/journal/host-changes.ts';
import { textAt } from '../node/machine.ts';
import * as salvage from '../node/salvage.ts';
import * as auditLog from './audit-log.ts';
import type { HostFiles } from './files.ts';
import * as generations from './generations.ts';
import * as observation from './observe-scripts.ts';
import * as moving from './moving.ts';
import * as record from './record.ts';
import { exclusive, ScriptExit, type ScriptRun, type SimulatedScript, simulated } from './script-run.ts';
import { doSteps } from './steps.ts';

export const simulatedScripts: Readonly<Record<HostScriptName, SimulatedScript>> = {
  answer: simulated(pingHostScript, () => undefined),
  observe: observation.observe,
  applySteps: exclusive(applyHostSteps, doSteps),
  capture: observation.capture,
  closedFolder: simulated(checkFolderAccess, () => null),
  readRecord: record.read,
  changeRecord: record.change,
  // A simulated host has no logs.
  readChanges: simulated(readHostChanges, () => ({ changes: [], unread: [] })),
  readAuditLog: auditLog.read,
  changeAuditLog: auditLog.change,
  findClusters: observation.clusters,
  hasFolder: simulated(hasFolderScript, ({ files }, path) => files.isFolder(path)),
  hasFile: simulated(hasFileScript, ({ files }, path) => files.entry(path)?.type === 'file'),
  fileSystem: simulated(fileSystemScript, ({ files, host }, folders) =>
    folders.some((one) => files.exists(one)) ? host.disk() : null,
  ),
  probeDisks: simulated(probeDisks, ({ files }, { folders, oldDataDir }) => ({
    hanging: null,
    isNewWritable: true,
    freedBytes: files.exists(folders.new) ? files.bytes(oldDataDir) : 0,
  })),
  removeEmptyFolders: simulated(removeEmptyFolders, ({ files }, paths) => {
    for (const path of paths) files.removeEmpty(path);
  }),
  configuredDataDir: simulated(configuredDataDir, ({ files }, config) => moving.configuredIn(files, config)),
  checkRoom: moving.room,
  moveFolder: moving.move,
  listDataFolders: simulated(listDataFolders, ({ files }, { place, nodeId, dataDir, generation, withSetAside }) => {
    const all = files
      .list(dataDir)
      .flatMap((name) => (name.startsWith(OLD_GENERATION_PREFIX) ? `${dataDir}/${name}` : []));
    const own = all.filter((folder) => `${folder}.`.startsWith(`${oldGenerationFolder(dataDir, generation)}.`));
    const paths = [dataDir, `${dataDir}.moved`, ...(withSetAside ? all : own)].filter((folder) =>
      ['superblock', FORMER_SUPERBLOCK_FILE, 'log', 'snapshots'].some((name) => files.exists(`${folder}/${name}`)),
    );
    const inputs = stagedInputsFolder(place.node(nodeId).stateDir);
    const staged = files.list(inputs).flatMap((name) => {
      const [path, index] = [`${inputs}/${name}`, files.text(`${inputs}/${name}/${STAGED_INDEX_FILE}`)];
      return index === undefined ? [] : { path, names: files.list(path), index };
    });
    const fenceIn = (folder: string) => textAt(files, `${folder}/${SUPERSEDED_MARKER_FILE}`)?.trim() || [];
    return {
      paths,
      staged,
      isWritable: true,
      closed: undefined,
      withoutRuntime: hasRuntime(files, place) ? null : { owner: observation.dataOwnerIn(files, dataDir) },
      supersededBy: [dataDir, ...own].flatMap(fenceIn)[0],
      fences: [dataDir, ...all].flatMap(fenceIn),
    };
  }),
  surveyData: simulated(surveyNodeData, ({ files }, input) =>
    withRuntime(files, input, () => salvage.survey(files, input.source)),
  ),
  readEntries: simulated(readPaxosLogEntries, ({ files, print }, input) =>
    withRuntime(files, input, () => print(salvage.entries(files, input.source, input.slots))),
  ),
  readFile: simulated(readHostFile, printFile),
  snapshotRevisions: simulated(snapshotRevisions, ({ files }, dataDir) => salvage.snapshotRevisions(files, dataDir)),
  listSetAside: generations.list,
  deleteSetAside: generations.remove,
  fenceData: generations.fence,
  takeBackData: generations.takeBack,
  stopGeneration: generations.stop,
  // The only command that fails here is the one that always does.
  runCommand: simulated(runOperatorCommand, (_, command) => {
    if (command === 'false') throw new ScriptExit(1, '');
  }),
  reboot: simulated(rebootOnce, ({ host }, bootId) => {
    if (bootId === host.bootId) host.reboot();
  }),
  listBackups: simulated(listBackups, ({ files }, { path, clusterId, mayBeMissing }) => {
    if (!files.isFolder(path) && !mayBeMissing) throw new ScriptExit(1, 'the directory cannot be opened');
    return files
      .list(path)
      .filter((name) => name.includes(clusterId === null ? '.c-' : `.${clusterId}.`))
      .flatMap((name) => parseBackupMetadata(files.text(`${path}/${name}${BACKUP_METADATA_SUFFIX}`) ?? '') ?? []);
  }),
  readBackup: simulated(readBackupFile, (run, { path }) => printFile(run, path)),
  listPieces: simulated(listSegmentFiles, ({ files, print }, { path, clusterId }) => {
    if (!files.isFolder(path)) throw new ScriptExit(1, 'the directory cannot be opened');
    const folder = archivedSegmentFolderOf(clusterId);
    print(
      files
        .list(`${path}/${folder}`)
        .map((name) => `${folder}/${name} ${files.read(`${path}/${folder}/${name}`)?.length}\n`)
        .join(''),
    );
  }),
  readPieces: simulated(streamSegmentFiles, ({ files, print }, { path, names }) => {
    for (const name of names) {
      const content = files.read(`${path}/${name}`);
      if (content === undefined) throw new ScriptExit(1, `${name} is missing, or is not a plain file`);
      const bytes = Buffer.from(content);
      print(Buffer.concat([...(bytes.length > 0 ? [fileStreamPartHeader(bytes.length), bytes] : []), FILE_END_MARKER]));
    }
  }),
  backupJob: simulated(backupJob, () => {
    throw new ScriptExit(1, 'a simulated host reaches no store of backups');
  }),
};

function printFile({ files, print }: ScriptRun, path: string): void {
  const content = files.read(path);
  if (content === undefined) throw new ScriptExit(1, `cat: ${path}: No such file or directory`);
  print(content);
}

function hasRuntime(files: HostFiles, place: SalvageInput['place']): boolean {
  return files.list(`${place.roots[0]}/runtime`).some((version) => files.exists(place.runtime(version)));
}

/** Runs a program that the console has sent. What it throws is its last words. */
function withRuntime<T>(files: HostFiles, { place }: SalvageInput, program: () => T): T {
  if (!hasRuntime(files, place)) throw new ScriptExit(1, `the Node runtime is missing in ${place.roots[0]}/runtime`);
  try {
    return program();
  } catch (error) {
    throw new ScriptExit(1, (error as Error).message);
  }
}
