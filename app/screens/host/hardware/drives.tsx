/** The drives with their SMART data, compared with the first values that were seen. */
import type { HostHealth } from '../../../../electron/contract/host-health.ts';
import type { HostView } from '../../../../electron/contract/model.ts';
import { Age } from '../../../ui/figures.tsx';
import { AcceptDrives } from './accept-drives.tsx';
import { DriveView } from './drive-view.tsx';
import { SectionCard } from './section-card.tsx';

const severity = { bad: 0, warn: 1, unknown: 2, ok: 3 } as const;

export function Drives(props: { host: HostView; details: HostHealth; onAccepted: () => void }) {
  const { drives, drivesAtUnixMs: at, drivesUnknown, watches = [] } = props.details;
  const worstFirst = [...drives].sort((a, b) => severity[a.level] - severity[b.level]);
  const foundByNodes = watches.flatMap(({ report }) => report?.findings ?? []);
  const changed =
    drives.some(({ changes }) => changes.length > 0) ||
    foundByNodes.some(({ part, level }) => part === 'drive' && level === 'bad');
  return (
    <SectionCard
      title="Drives"
      section={at === null ? null : { found: drives, unknown: drivesUnknown }}
      at={at}
      none="This host has no physical drives."
      aside={
        at !== null && (
          <span className="flex items-baseline gap-2">
            <AcceptDrives host={props.host} isOffered={changed} onAccepted={props.onAccepted} />
            <span>
              read every ten minutes, last
              <Age at={at} always />
            </span>
          </span>
        )
      }
    >
      <ul className="grid">
        {worstFirst.map((drive) => (
          <DriveView key={`${drive.device} ${drive.type}`} drive={drive} />
        ))}
      </ul>
    </SectionCard>
  );
}
