/** /proc/mdstat (md(4)): the kernel's software RAID. Pure. */
import type { Hardware } from '../../shared/contract/host/hardware.ts';

type Raid = Hardware['raids']['found'][number];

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
