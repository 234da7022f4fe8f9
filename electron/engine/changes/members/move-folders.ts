/** What a move does with the folders on the node's host. */
import type { HostPaths } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { FailureKind } from '../../../contract/model/failure-kinds.ts';
import { loginForInstallMode } from '../../hosts/port/host-port.ts';
import { SshError } from '../../hosts/ssh/basics/ssh-error.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { dataFoldersOf, type StoredMember } from '../../state/store/records.ts';
import { desiredHostsOf } from '../install/cluster/planning.ts';
import type { ClusterStepContext } from '../install/cluster/rollout.ts';
import { saveHostBaseline } from '../install/host/baseline.ts';
import { checkFolderAccess, folderAccessFinding } from '../install/host/folder-access.ts';
import { stepNameOnHost } from '../install/host/host-apply.ts';
import type { DesiredHost } from '../install/host/desired-host.ts';
import { hostPathsOf } from '../install/host/inspect-host.ts';
import { dataDirOf } from '../install/plan/desired.ts';
import { configuredDataDir } from '../install/host/configured-data-dir.ts';
import {
  DATA_COPY_LIMITS,
  checkFreeSpace,
  type DataMoveAction,
  type DataMoveFolders,
  moveDataFolder,
  NO_SPACE_EXIT_CODE,
  TARGET_EXISTS_EXIT_CODE,
} from './move-scripts.ts';
import { currentCluster, putMember } from './work.ts';

export const DATA_MOVE_STEPS = {
  room: 'Check free space',
  copy: 'Copy the data',
  forget: 'Delete the old copy',
  undo: 'Put the data back',
};

export interface DataMove {
  /** The member as it was before this run. */
  readonly member: StoredMember;
  readonly moving: NonNullable<StoredMember['moving']>;
  readonly place: HostPaths;
  readonly folders: DataMoveFolders;
}

/**
 * Finds out how far an earlier run has got, and whether the rest can be done. Records the host's state for the
 * comparison after a removal. `to`: see `dataFolder`. Throws FailureError.
 */
export async function checkDataMove(
  work: ClusterStepContext,
  stored: StoredMember,
  to: string | null,
): Promise<DataMove> {
  const { deps, cluster, run } = work;
  const member = await withObservedDataMove(work, stored);
  const { home } = (await deps.hosts.gather(member.hostId, run.signal, { again: true })).facts;
  const place = hostPathsOf(cluster, home);
  const moving = member.moving ?? { from: member.dataFolder, to, isCopied: false };
  const move = { member, moving, place, folders: foldersOf(place, member, moving) };
  if (!moving.isCopied) {
    await refuseClosed(work, member, moving.to);
    await script(work, move, {
      step: DATA_MOVE_STEPS.room,
      action: null,
      what: `check free space for ${move.folders.new}`,
    });
  }
  await saveHostBaseline(deps, {
    hostId: member.hostId,
    place,
    home,
    dataFolders: dataFoldersOf({ ...member, moving }),
    nowUnixMs: deps.clock(),
    isUntouched: false,
  });
  return move;
}

/** The node must be stopped. Throws FailureError. */
export function copyNodeData(work: ClusterStepContext, move: DataMove): Promise<void> {
  const what = `copy ${move.folders.old} to ${move.folders.new}`;
  return script(work, move, { step: DATA_MOVE_STEPS.copy, action: { kind: 'copy' }, what });
}

/**
 * Returns the member with the move's progress as observed on its host. A console that adopted the cluster may know
 * less, because the record does not reach every host and cannot be written without the CA key.
 */
export async function withObservedDataMove(
  { deps, cluster, run }: ClusterStepContext,
  member: StoredMember,
): Promise<StoredMember> {
  const { moving } = member;
  if (moving === null || moving.isCopied) return member;
  const { signal } = run;
  const { facts } = await deps.hosts.gather(member.hostId, signal);
  const folders = foldersOf(hostPathsOf(cluster, facts.home), member, moving);
  const used = await deps.port.read(configuredDataDir, folders.config, {
    login: loginForInstallMode(cluster, member),
    signal,
  });
  if (used !== folders.new) return member;
  return { ...member, dataFolder: moving.to, moving: { ...moving, isCopied: true } };
}

function foldersOf(place: HostPaths, member: StoredMember, { from, to }: DataMove['moving']): DataMoveFolders {
  const folderOf = (dataFolder: string | null) => dataDirOf({ place, member, dataFolder });
  const { config } = place.node(member.nodeId);
  return { place: place.name, old: folderOf(from), new: folderOf(to), config, isBegun: member.moving !== null };
}

/** The host's desired state for the member as it is currently stored. */
export async function desiredHostOf(
  work: ClusterStepContext,
  { nodeId, clusterId }: StoredMember,
  cluster = currentCluster(work),
): Promise<DesiredHost> {
  const desiredHosts = await desiredHostsOf(work.deps, cluster, work.deps.store.listMembers(clusterId));
  const desired = desiredHosts.find(({ member }) => member.nodeId === nodeId);
  if (desired === undefined) throw new Error(`${nodeId} is no member`);
  return desired;
}

/** The node must work with the new folder. Throws FailureError. */
export function finishDataMove(work: ClusterStepContext, member: StoredMember): Promise<void> {
  return endMove(work, member, ({ old }) => ({
    step: DATA_MOVE_STEPS.forget,
    action: { kind: 'delete', isChosen: member.moving?.from !== null },
    what: `delete ${old}.moved`,
  }));
}

/** The copy must not be in use yet. Throws FailureError. */
export function undoDataMove(work: ClusterStepContext, member: StoredMember): Promise<void> {
  return endMove(work, member, (folders) => ({
    step: DATA_MOVE_STEPS.undo,
    action: { kind: 'undo', isChosen: member.moving?.to !== null },
    what: `restore ${folders.old}`,
  }));
}

async function endMove(
  work: ClusterStepContext,
  member: StoredMember,
  scriptFor: (folders: DataMoveFolders) => HostScript,
) {
  const { moving } = member;
  if (moving === null) return;
  const { facts } = await work.deps.hosts.gather(member.hostId, work.run.signal);
  const place = hostPathsOf(work.cluster, facts.home);
  const folders = foldersOf(place, member, moving);
  await script(work, { member, moving, place, folders }, scriptFor(folders));
  putMember(work, { ...member, moving: null });
}

/** Throws FailureError if the node could not start on a copy in this folder. */
async function refuseClosed({ deps, cluster, run }: ClusterStepContext, member: StoredMember, to: string | null) {
  if (cluster.place !== 'system' || to === null) return;
  const { signal } = run;
  const host = deps.hosts.get(member.hostId);
  const closed = folderAccessFinding(
    await deps.port.read(checkFolderAccess, to, { login: loginForInstallMode(cluster, host), signal }),
    to,
  );
  if (closed === null) return;
  const message = `${closed.found}. Nothing was changed.`;
  throw new FailureError({ kind: 'noRights', host: host.name, message, nextStep: closed.nextStep ?? '' });
}

interface HostScript {
  readonly step: string;
  readonly what: string;
  /** null: only checks for room, before the lock is taken. */
  readonly action: DataMoveAction | null;
}

async function script(work: ClusterStepContext, { member, place, folders }: DataMove, at: HostScript): Promise<void> {
  const { deps, cluster, claim, run, log } = work;
  const host = deps.hosts.get(member.hostId);
  await run.step(stepNameOnHost(host, at.step), async () => {
    const { action, what } = at;
    const call = {
      login: loginForInstallMode(cluster, host),
      signal: run.signal,
      log,
      what,
      ...(action?.kind === 'copy' && { limits: DATA_COPY_LIMITS }),
    };
    try {
      const detail = await (action === null
        ? deps.port.read(checkFreeSpace, folders, call)
        : deps.port.run(moveDataFolder, { folders, action, fence: claim.fence(place) }, call));
      return { state: 'succeeded', detail };
    } catch (error) {
      throw failureOfScript(error, { host: host.name, what: at.what });
    }
  });
}

function failureOfScript(error: unknown, { host, what }: { host: string; what: string }): unknown {
  if (!(error instanceof SshError) || error.kind !== 'commandFailed') return error;
  const { exitCode, stderr } = error;
  const said = (stderr ?? '').trim().split('\n').at(-1) ?? '';
  const kinds: Record<number, FailureKind> = {
    [NO_SPACE_EXIT_CODE]: 'diskFull',
    [TARGET_EXISTS_EXIT_CODE]: 'foreignFiles',
  };
  return new FailureError(
    {
      kind: kinds[exitCode ?? 0] ?? 'stepFailed',
      host,
      exitCode,
      stderr,
      command: `sh -s (${what})`,
      message: `${host}: ${said || 'no reason was reported'}.`,
      nextStep: 'Fix the problem on the host, then run this again. It continues where it stopped.',
    },
    { cause: error },
  );
}
