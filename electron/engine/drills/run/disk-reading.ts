/** Asks a node's host for its boot, for the drives under the node's data, and for the log of a node that cannot start. */
import * as z from 'zod';
import { dataDirUnder, hostPaths } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { DiskCheckAfterBoot } from '../../../contract/drills/drills.ts';
import type { HostRegistry } from '../../hosts/registry/hosts.ts';
import type { HostPrivileges } from '../../hosts/registry/privileges.ts';
import { type ShellCommand, ShellFragment, sh } from '../../hosts/ssh/basics/shell-command.ts';
import type { DesiredMember } from '../../monitoring/status/observed-cluster.ts';
import type { StoredCluster } from '../../state/store/records.ts';

const ANSWER_WITHIN_MS = 20_000;

/** The state of a log after a stop. `damages`: the number of unreadable regions in its synced part. */
export interface LogAfterStop {
  readonly foundUpTo: number;
  readonly damages: number;
}

/** Nothing rejects: what cannot be read is null, or empty. */
export interface NodeDiskReader {
  bootId(node: DesiredMember): Promise<string | null>;
  drives(node: DesiredMember): Promise<DiskCheckAfterBoot['drives']>;
  log(node: DesiredMember): Promise<LogAfterStop | null>;
}

export function nodeDiskReader(
  { hosts, privileges }: { hosts: HostRegistry; privileges: HostPrivileges },
  cluster: StoredCluster,
): NodeDiskReader {
  const place = hostPaths(cluster.place, '.');
  const dataOf = ({ dataFolder, nodeId }: DesiredMember) =>
    dataFolder ? dataDirUnder(dataFolder, nodeId) : place.node(nodeId).dataDir;
  const ask = async ({ hostId }: DesiredMember, command: ShellCommand) => {
    const signal = AbortSignal.timeout(ANSWER_WITHIN_MS);
    const host = await (place.name === 'system' ? privileges.root(hostId, signal) : hosts.connection(hostId, signal));
    return (await host.exec(sh`cd "$HOME"; ${new ShellFragment(command)}; true`, { signal })).stdout.trim();
  };
  const program = [place.runtime(cluster.runtimeVersion), place.release(cluster.releaseVersion)];
  return {
    bootId: (node) =>
      ask(node, sh`cat /proc/sys/kernel/random/boot_id`).then(
        (id) => id || null,
        () => null,
      ),
    drives: (node) =>
      ask(
        node,
        sh`findmnt -rnv -o MAJ:MIN,SOURCE -T ${dataOf(node)} | tail -n 1; lsblk -Jp -o NAME,MAJ:MIN,MODEL,SERIAL`,
      )
        .then(parseDrives)
        .catch(() => []),
    log: (node) =>
      ask(node, sh`${program} ${['inspect', '--json', '--data', dataOf(node)]}`)
        .then(parseLogAfterStop)
        .catch(() => null),
  };
}

const deviceSchema = z.object({
  name: z.string(),
  'maj:min': z.string(),
  model: z.string().nullable(),
  serial: z.string().nullable(),
  get children() {
    return z.array(deviceSchema).optional();
  },
});

/**
 * Finds the physical drives under a file system, through partitions, RAID and LVM. Also matches by device name, because
 * btrfs has its own device number.
 */
export function parseDrives(stdout: string): DiskCheckAfterBoot['drives'] {
  const [mount = '', ...json] = stdout.split('\n');
  const [number, source] = mount.trim().split(/\s+/);
  const carries = (device: z.infer<typeof deviceSchema>): boolean =>
    device['maj:min'].trim() === number || device.name === source || (device.children ?? []).some(carries);
  const { blockdevices } = z.object({ blockdevices: z.array(deviceSchema) }).parse(JSON.parse(json.join('\n')));
  return blockdevices
    .filter(carries)
    .map(({ name, model, serial }) => ({ device: name, model: model?.trim() || null, serial: serial?.trim() || null }));
}

const inspectedSchema = z.object({
  superblock: z.object({ contents: z.object({}).nullable() }),
  segments: z.array(z.object({ lastRecord: z.number().nullable() })),
  damages: z.array(z.object({ kind: z.string() })),
});

/** null: the folder holds no node's data. The disk may just not have been mounted at boot, which is not a loss. */
export function parseLogAfterStop(stdout: string): LogAfterStop | null {
  const { superblock, segments, damages } = inspectedSchema.parse(JSON.parse(stdout));
  if (superblock.contents === null) return null;
  return {
    foundUpTo: Math.max(0, ...segments.map(({ lastRecord }) => lastRecord ?? 0)),
    damages: damages.filter(({ kind }) => kind !== 'tornTail').length,
  };
}
