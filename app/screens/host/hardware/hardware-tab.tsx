/**
 * The state of a host's hardware. Anything that cannot be read is shown as unknown with the reason, never as healthy.
 */
import {
  type HardwareReadings,
  type Raid,
  raidSeverity,
} from '../../../../cluster-node/shared/contract/host/hardware.ts';
import { formatPercent } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { describeHardwareMonitoring, type HostHealth } from '../../../../electron/contract/monitoring/host-health.ts';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import { isUnsampledHost } from '../../../live/last-known.ts';
import { Card } from '../../../ui/card.tsx';
import { Finding, HostHealthIcon } from '../../../ui/condition.tsx';
import { Collapsible } from '../../../ui/collapsible.tsx';
import { formatCount } from '../../../words/format.ts';
import { NetworkInterfacesCard, StorageDevices } from './devices.tsx';
import { DriveList } from './drives.tsx';
import { HardwareSectionCard } from './section-card.tsx';

/** `details` null: not loaded. `onAccepted`: called when `details` must be loaded again. */
export function HardwareTab(props: { host: HostView; details: HostHealth | null; onAccepted: () => void }) {
  const { host, details, onAccepted } = props;
  if (isUnsampledHost(host) && !details?.hardware)
    return <p className="text-dim">Hardware health is shown after you install a node on {host.name}.</p>;
  if (details === null) return <p className="text-dim">Loading the hardware data of {host.name}…</p>;
  const { hardware, hardwareAtUnixMs: at } = details;
  return (
    <>
      <div className="grid items-start gap-3.5 min-[1600px]:grid-cols-2">
        <StorageDevices details={details} />
        <NetworkInterfacesCard details={details} />
      </div>
      <DriveList host={host} details={details} onAccepted={onAccepted} />
      <NodeWatches details={details} />
      <div className="grid grid-cols-2 items-start gap-3.5">
        <Temperatures section={hardware?.temperatures ?? null} at={at} />
        <div className="grid gap-3.5">
          <MemoryErrors section={hardware?.memory ?? null} at={at} />
          <Raids section={hardware?.raids ?? null} at={at} />
        </div>
      </div>
    </>
  );
}

/** Errors that the memory controllers have counted (EDAC) since the host was started. */
function MemoryErrors({ section, at }: { section: HardwareReadings['memory'] | null; at: number | null }) {
  return (
    <HardwareSectionCard
      title="Memory errors since boot"
      section={section}
      at={at}
      none="This host provides no data about memory errors."
    >
      <ul className="grid gap-2">
        {section?.found.map(({ name, corrected, uncorrected, modules }) => (
          <Finding key={name} level={uncorrected > 0 ? 'bad' : corrected > 0 ? 'warn' : 'ok'}>
            <b className="font-semibold">{name}</b>{' '}
            {corrected + uncorrected === 0 ? 'no errors' : inWords({ corrected, uncorrected })}
            {modules.map((module) => (
              <span key={module.label} className="block text-dim">
                module {module.label}: {inWords(module)}
              </span>
            ))}
          </Finding>
        ))}
      </ul>
    </HardwareSectionCard>
  );
}

function inWords({ corrected, uncorrected }: { corrected: number; uncorrected: number }): string {
  return `${formatCount(corrected)} corrected, ${formatCount(uncorrected)} uncorrected`;
}

/** The hardware that the host's nodes monitor themselves, and can therefore report on while no console runs. */
function NodeWatches({ details: { watches } }: { details: HostHealth }) {
  if (!watches?.length) return null;
  return (
    <Card title="Monitoring without a console">
      <ul className="grid gap-2.5" data-testid="node-watches">
        {watches.map((watch) => (
          <li key={watch.nodeId} className="grid gap-1.5">
            <p>{describeHardwareMonitoring(watch)}</p>
            {watch.report?.findings.map(({ level, subject, text }) => (
              <p key={subject} className="flex gap-2">
                <HostHealthIcon level={level} className="mt-0.5" />
                <span className="min-w-0 text-dim">
                  {subject}: {text}
                </span>
              </p>
            ))}
          </li>
        ))}
      </ul>
    </Card>
  );
}

function Raids({ section, at }: { section: HardwareReadings['raids'] | null; at: number | null }) {
  return (
    <HardwareSectionCard
      title="Software arrays (md)"
      section={section}
      at={at}
      none="This host has no software RAID arrays."
    >
      <ul className="grid gap-2">
        {section?.found.map((raid) => (
          <Finding key={raid.name} level={raidSeverity(raid)}>
            <b className="font-semibold">{raid.name}</b> {raid.level ?? ''} {stateOf(raid)}
          </Finding>
        ))}
      </ul>
    </HardwareSectionCard>
  );
}

function stateOf({ isActive, disks, working, action, progressRatio }: Raid): string {
  if (!isActive) return 'is not active';
  const counted = disks === null || working === null ? 'active' : `${working} of ${disks} disks working`;
  const done = progressRatio === null ? '' : `, ${formatPercent(progressRatio)} done`;
  return action === null ? counted : `${counted}; ${action}${done}`;
}

type Sensor = HardwareReadings['temperatures']['found'][number];

/** A machine can have a sensor for each core, so only the hottest are shown at first. */
const SHOWN = 8;

function Temperatures({ section, at }: { section: HardwareReadings['temperatures'] | null; at: number | null }) {
  const sensors = [...(section?.found ?? [])].sort((a, b) => b.celsius - a.celsius);
  const others = sensors.slice(SHOWN);
  return (
    <HardwareSectionCard title="Temperatures" section={section} at={at} none="This host has no temperature sensors.">
      <SensorList sensors={sensors.slice(0, SHOWN)} />
      {others.length > 0 && (
        <Collapsible title={`${others.length} cooler sensors`}>
          <SensorList sensors={others} />
        </Collapsible>
      )}
    </HardwareSectionCard>
  );
}

function SensorList({ sensors }: { sensors: readonly Sensor[] }) {
  return (
    <dl className="grid grid-cols-[minmax(0,1fr)_auto_auto] gap-x-4 gap-y-1">
      {sensors.map(({ sensor, celsius, criticalCelsius }) => {
        const hot = criticalCelsius !== null && celsius >= criticalCelsius - 10;
        return (
          <div key={sensor} className="contents">
            <dt className="truncate text-dim">{sensor}</dt>
            <dd className={hot ? 'text-right font-medium text-warn' : 'text-right'}>
              {Math.round(celsius)} °C{hot && ' ↑'}
            </dd>
            <dd className="text-right text-faint">
              {criticalCelsius !== null && `critical at ${Math.round(criticalCelsius)} °C`}
            </dd>
          </div>
        );
      })}
    </dl>
  );
}
