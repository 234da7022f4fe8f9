import { formatPercent } from '../../../../cluster-node/contract/wording.ts';
import type { Hardware } from '../../../../cluster-node/contract/hardware.ts';
import { FindingIcon } from '../../../ui/condition.tsx';
import { SectionCard } from './section-card.tsx';

type Raid = Hardware['raids']['found'][number];

export function Raids({ section, at }: { section: Hardware['raids'] | null; at: number | null }) {
  return (
    <SectionCard title="Software arrays (md)" section={section} at={at} none="This host has no software arrays.">
      <ul className="grid gap-2">
        {section?.found.map((raid) => (
          <li key={raid.name} className="flex gap-2">
            <FindingIcon level={levelOf(raid)} className="mt-0.5" />
            <span>
              <b className="font-semibold">{raid.name}</b> {raid.level ?? ''} {stateOf(raid)}
            </span>
          </li>
        ))}
      </ul>
    </SectionCard>
  );
}

function levelOf({ isActive, disks, working, action }: Raid): 'ok' | 'warn' | 'bad' {
  if (!isActive) return 'bad';
  if (disks === null || working === null || working >= disks) return 'ok';
  return action === null ? 'bad' : 'warn';
}

function stateOf({ isActive, disks, working, action, progressRatio }: Raid): string {
  if (!isActive) return 'is not active';
  const counted = disks === null || working === null ? 'active' : `${working} of ${disks} disks work`;
  const done = progressRatio === null ? '' : `, ${formatPercent(progressRatio)} done`;
  return action === null ? counted : `${counted}; ${action}${done}`;
}
