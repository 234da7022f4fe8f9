/** With SYNOD_CAPTURE=1, keeps what the guest's kernel and tools print, for the unit tests. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  STORAGE_TOOL_END_MARKER,
  STORAGE_TOOLS_SCRIPT,
} from '../../../cluster-node/shared/contract/host/storage-tools.ts';
import { shellQuote } from '../../../electron/engine/hosts/ssh/basics/shell-command.ts';
import { root } from '../../fixtures/built.ts';
import type { Machine } from './machine.ts';

const FILES = `/proc/{mdstat,diskstats,spl/kstat/zfs/*/state} /sys/class/net/bonding_masters
  /sys/class/block/*/{dev,partition,serial,dm/{name,uuid},device/{state,model,serial,vpd_pg80},md/{sync_action,dev-*/state}}
  /sys/fs/btrfs/*-*/{label,devinfo/*/{missing,replace_target,error_stats}}
  /sys/class/net/[be]*/{flags,carrier,speed,statistics/[rt]x_errors,bonding/{slaves,ad_aggregator},bonding_slave/{mii_status,ad_*}}`;
/** Only their names matter. */
const LINKS = '/sys/class/block/*/slaves/* /sys/fs/btrfs/*-*/{devices/*,allocation/data/raid*} /sys/class/net/*/device';

/** Each line is a path, a colon, and a line of that file. */
export async function capture(machine: Machine, name: string): Promise<void> {
  if (!process.env['SYNOD_CAPTURE']) return;
  const text = await machine.sh(`set +e; shopt -s nullglob
    grep -asH '' ${FILES.replaceAll('\n', '')} | tr -c '\\n -~' '?'
    printf '%s:\\n' ${LINKS}
    grep -H /srv/data /proc/self/mountinfo
    grep -H DEVNAME /sys/dev/block/*/uevent
    grep -HE 'ID_FS_(TYPE|LABEL)=' /run/udev/data/b*
    grep -sHE '^(size|c_min) ' /proc/spl/kstat/zfs/arcstats
    for tool in dmsetup zpool btrfs; do
      echo $tool | sh -c ${shellQuote(STORAGE_TOOLS_SCRIPT)} | grep -Hv --label=/$tool ${STORAGE_TOOL_END_MARKER}
    done; true`);
  writeFileSync(join(root, 'cluster-node/monitoring/hardware/devices/captures', `${name}.txt`), text);
}
