/** Reads a node's data folder on its host. */
import { createWriteStream } from 'node:fs';
import { finished } from 'node:stream/promises';
import type { HostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { SalvageSurvey, SlotRange } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { type HostCallOptions, loginForInstallMode } from '../../../hosts/port/host-port.ts';
import type { HostLogin } from '../../../hosts/port/transport.ts';
import type { CommandLog } from '../../../state/audit/command-log.ts';
import type { StoredCluster, StoredHost, StoredMember } from '../../../state/store/records.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { hostPathsOf } from '../../install/host/inspect-host.ts';
import { dataDirOf } from '../../install/plan/desired.ts';
import { readPaxosLogEntries, readHostFile, type SalvageInput, surveyNodeData } from './salvage-scripts.ts';

/** A member's host, connected. */
export interface ConnectedNode {
  readonly cluster: StoredCluster;
  readonly member: StoredMember;
  readonly host: StoredHost;
  readonly place: HostPaths;
  readonly dataDir: string;
  readonly login: HostLogin;
}

/** A node's data folder, or one that is laid out like it. */
export interface RemoteDataFolder {
  readonly on: ConnectedNode;
  readonly path: string;
}

export type FolderContent = { readonly file: string } | { readonly slots: readonly SlotRange[] };

export interface RemoteReadOptions {
  readonly signal: AbortSignal;
  readonly log?: CommandLog | undefined;
}

/** Throws SshError, FailureError. */
export async function connectToNodeHost(
  deps: ClusterContext,
  { cluster, member }: { cluster: StoredCluster; member: StoredMember },
  signal: AbortSignal,
): Promise<ConnectedNode> {
  const host = deps.hosts.get(member.hostId);
  const login = loginForInstallMode(cluster, host);
  await deps.port.connect(login, signal);
  const { home } = host.facts ?? (await deps.port.gather(host.hostId, signal)).facts;
  const place = hostPathsOf(cluster, home);
  return {
    cluster,
    member,
    host,
    place,
    login,
    dataDir: dataDirOf({ place, member, dataFolder: member.dataFolder }),
  };
}

/** Corrects the survey's timestamps if the host's clock is ahead of this computer's. Throws SshError. */
export async function surveyDataFolder(
  deps: ClusterContext,
  folder: RemoteDataFolder,
  at: RemoteReadOptions,
): Promise<SalvageSurvey> {
  const survey = await deps.port.read(surveyNodeData, inputOf(deps, folder), callFor(folder, at));
  const nowUnixMs = deps.clock();
  // A clock that is behind now may have been correct when the data was written, so no timestamp is moved forward.
  const aheadMs = Math.max(0, survey.nowUnixMs - nowUnixMs);
  const caughtUp = survey.caughtUp.map((one) => ({ ...one, atUnixMs: one.atUnixMs - aheadMs }));
  return { ...survey, caughtUp, nowUnixMs };
}

/** Copies a file of the folder, or values of its log, to this computer. Throws SshError. */
export async function downloadFromDataFolder(
  deps: ClusterContext,
  { folder, what, to }: { folder: RemoteDataFolder; what: FolderContent; to: string },
  at: RemoteReadOptions & { readonly onBytes: (bytes: number) => void },
): Promise<void> {
  const file = createWriteStream(to, { mode: 0o600, flush: true });
  const written = finished(file);
  written.catch(() => undefined);
  const stopReporting = deps.background.every(500, 'report progress', () => at.onBytes(file.bytesWritten));
  try {
    const call = { ...callFor(folder, at), stdoutTo: file };
    if ('file' in what) await deps.port.read(readHostFile, `${folder.path}/${what.file}`, call);
    else await deps.port.read(readPaxosLogEntries, { ...inputOf(deps, folder), slots: what.slots }, call);
    await written;
  } finally {
    stopReporting();
    file.destroy();
  }
}

function callFor({ on: { login }, path }: RemoteDataFolder, { signal, log }: RemoteReadOptions): HostCallOptions {
  return { login, signal, log, what: `read ${path}` };
}

function inputOf(
  { resources }: ClusterContext,
  { on: { cluster, place, member }, path }: RemoteDataFolder,
): SalvageInput {
  return {
    source: { dataDir: path, stateDir: place.node(member.nodeId).stateDir },
    place,
    runtimeVersion: cluster.runtimeVersion,
    programPath: resources.nodeBundlePath,
  };
}
