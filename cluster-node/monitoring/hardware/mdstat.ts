/** /proc/mdstat (md(4)): the kernel's software RAID. */
import { readFile } from 'node:fs/promises';
import type { Raid } from '../../shared/contract/host/hardware.ts';
import { mapSequentially, type KernelRoots, readKernelFile } from '../metrics/kernel-files.ts';

/** Maps the values of `md/sync_action` to the terms of /proc/mdstat. */
const syncActions: Readonly<Record<string, string>> = {
  check: 'check',
  repair: 'repair',
  recover: 'recovery',
  reshape: 'reshape',
};

/** Returns null if md is not loaded. */
export async function readRaids({ sys, proc }: Pick<KernelRoots, 'sys' | 'proc'>): Promise<Raid[] | null> {
  const mdstat = await readFile(`${proc}/mdstat`, 'utf8').catch(() => null);
  if (mdstat === null) return null;
  return await mapSequentially(parseMdstat(mdstat), async (raid) => {
    if (raid.action !== 'resync') return raid;
    // /proc/mdstat also says "resync" for a repair, and for any action that is queued behind another array's.
    const action = syncActions[await readKernelFile(`${sys}/class/block/${raid.name}/md/sync_action`)];
    return { ...raid, action: action ?? raid.action };
  });
}

/**
 * Intel and DDF arrays live in a container, which md lists next to them. It holds only their metadata and is never
 * active. An array in a container names it ("external:/md127/0").
 */
function isContainer(block: string): boolean {
  return /\bsuper external:(?!\/)/.test(block);
}

export function parseMdstat(mdstat: string): Raid[] {
  return mdstat.split(/\n(?=md\S* :)/).flatMap((block) => {
    const head = /^(md\S*) : (active|inactive|broken)(?: \([^)]*\))*(?: (raid\d+|linear|multipath|faulty))?/m.exec(
      block,
    );
    const [, name, state, level] = head ?? [];
    if (name === undefined || isContainer(block)) return [];
    const [, disks, working] = /\[(\d+)\/(\d+)\] \[[U_]+\]/.exec(block) ?? [];
    const [, action, progress] =
      /(recovery|resync|check|reshape|repair) *= *(\d+(?:\.\d+)?%|DELAYED|PENDING)/.exec(block) ?? [];
    return [
      {
        name,
        level: level ?? null,
        isActive: state === 'active',
        disks: disks === undefined ? null : Number(disks),
        working: working === undefined ? null : Number(working),
        action: action ?? null,
        progressRatio: progress?.endsWith('%') ? Number(progress.slice(0, -1)) / 100 : null,
      },
    ];
  });
}
