/** Refuses to put a node's data on a file system that can lose acknowledged writes. */
import type { InstallMode } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { fileSystemScript } from '../../../hosts/port/probes.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import { unsafeDiskFinding } from '../plan/disk-fitness.ts';
import type { ClusterContext } from './context.ts';
import { SYSTEM_STATE_FOLDERS } from './node-fitness.ts';

interface DataPlace {
  readonly place: InstallMode;
  readonly hostId: string;
  /** null: the installation mode's default. */
  readonly dataFolder: string | null;
}

/** A host or a folder that cannot be read is not refused here, because its inspection reports that. */
export async function unsafeDiskRefusals({ hosts, port }: ClusterContext, at: DataPlace): Promise<Advice[]> {
  const gathered = hosts.gathered(at.hostId);
  if (gathered === null || gathered.isTrial || !hosts.isReachable(at.hostId)) return [];
  const folders = at.dataFolder === null ? SYSTEM_STATE_FOLDERS : [at.dataFolder];
  const read = (asRoot: boolean) =>
    port.read(fileSystemScript, folders, { login: { hostId: at.hostId, asRoot } }).catch(() => null);
  // Root reads only what the login cannot see. Otherwise a failure of sudo would be used up here, and not be reported.
  const isInHome = at.dataFolder === null && at.place === 'home';
  const disk = isInHome
    ? gathered.homeDisk
    : ((await read(false)) ?? (at.place === 'system' ? await read(true) : null));
  const finding = disk && unsafeDiskFinding(disk);
  if (!finding) return [];
  const text = `${hosts.get(at.hostId).name}: The data would be on ${finding.found}. ${finding.nextStep}`;
  return [advice(text, { kind: 'allowUnsafeDisk' })];
}
