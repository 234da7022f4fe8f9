/** The drives with their SMART data, compared with the first values that were seen. */
import { type ReactNode, useState } from 'react';
import { formatBytes, pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { DriveHealth, HostHealth } from '../../../../electron/contract/monitoring/host-health.ts';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import type { TableColumns } from '../../../../electron/contract/basics/table-columns.ts';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import { engineCalls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { Finding, HostHealthIcon } from '../../../ui/condition.tsx';
import { AgeLabel, UnknownValue } from '../../../ui/figures.tsx';
import { Collapsible } from '../../../ui/collapsible.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { MessageList } from '../../../ui/message-list.tsx';
import { Table } from '../../../ui/table.tsx';
import { formatCount, formatDate } from '../../../words/format.ts';
import { HardwareSectionCard } from './section-card.tsx';

const severity = { bad: 0, warn: 1, unknown: 2, ok: 3 } as const;

export function DriveList(props: { host: HostView; details: HostHealth; onAccepted: () => void }) {
  const { drives, drivesAtUnixMs: at, drivesUnknown, watches } = props.details;
  const worstFirst = [...drives].sort((a, b) => severity[a.level] - severity[b.level]);
  const foundByNodes = watches.flatMap(({ report }) => report?.findings ?? []);
  const changed =
    drives.some(({ changes }) => changes.length > 0) ||
    foundByNodes.some(({ part, level }) => part === 'network' || (part === 'drive' && level === 'bad')) ||
    (props.details.devices ?? []).some(({ layers }) =>
      layers.some(({ kind, state }) => kind === 'multipath' && state === 'degraded'),
    );
  return (
    <HardwareSectionCard
      title="Drives"
      section={at === null ? null : { found: drives, unknown: drivesUnknown }}
      at={at}
      none="This host has no physical drives."
      aside={
        at !== null && (
          <span className="flex items-baseline gap-2">
            <AcceptDrives host={props.host} isOffered={changed} onAccepted={props.onAccepted} />
            <span>
              read every ten minutes, last read
              <AgeLabel at={at} />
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
    </HardwareSectionCard>
  );
}

/** Accepts the drives' current SMART values as the new baseline for changes. */
function AcceptDrives(props: { host: HostView; isOffered: boolean; onAccepted: () => void }) {
  const { host, isOffered, onAccepted } = props;
  const [open, setOpen] = useState(false);
  return (
    <>
      {isOffered && (
        <Button needs="health.acceptDrives" size="sm" onClick={() => setOpen(true)}>
          Accept these changes…
        </Button>
      )}
      {open && (
        <ChangeDialog
          onClose={() => setOpen(false)}
          size="sm"
          title={`Accept the current state of ${host.name}'s hardware as normal?`}
          verb="Accept"
          testId="accept-drives"
          order={{ hostId: host.hostId }}
          run={(order) => engineCalls.health.acceptDrives.call(order).finally(onAccepted)}
          result={{
            onDone: ({ warnings = [] }) => setOpen(warnings.length > 0),
            render: ({ warnings = [] }) => <MessageList tone="warning" items={warnings} />,
          }}
        >
          <p>
            From now on, Synod will compare this host's drives and network interfaces with their current state. This
            resolves alerts about reduced link speeds, and about missing drives, storage paths and network links.
            Existing defects remain listed under Findings.
          </p>
        </ChangeDialog>
      )}
    </>
  );
}

function DriveView({ drive }: { drive: DriveHealth }) {
  const { device, type, model, serial, level, changes, attributes } = drive;
  return (
    <li className="border-t border-line py-2.5 first:border-t-0 first:pt-0" data-testid={`drive-${device}`}>
      <div className="flex gap-2">
        <HostHealthIcon level={level} className="mt-0.5" />
        <div className="min-w-0 flex-1">
          <p className="flex flex-wrap items-baseline gap-x-2.5">
            <b className="font-semibold">{device}</b>
            {type.includes(',') && <span className="font-mono text-xs text-dim">{type}</span>}
            <span>{model}</span>
            {serial !== null && <span className="font-mono text-xs text-faint">{serial}</span>}
          </p>
          {drive.unknown !== null ? (
            <p className="text-dim">
              <UnknownValue /> {drive.unknown}
            </p>
          ) : (
            <p className="text-dim">{[ownVerdict(drive.passed), ...bodyOf(drive)].join(' · ')}</p>
          )}
          {changes.length > 0 && (
            <ul className="mt-1.5 grid gap-1.5" aria-label={`Changes of ${device}`}>
              {changes.map((change) => (
                <Finding key={change.key} level={change.level}>
                  <b className="font-medium">{change.name}</b> {formatCount(change.was)} → {formatCount(change.now)}{' '}
                  <span className="text-faint">since {formatDate(change.sinceUnixMs)}</span>
                  <span className="block text-dim">{change.meaning}</span>
                </Finding>
              ))}
            </ul>
          )}
          {attributes.length > 0 && (
            <Collapsible title={pluralizeWithCommas(attributes.length, 'SMART attribute')} startsOpen={level === 'bad'}>
              <SmartAttributes drive={drive} />
            </Collapsible>
          )}
        </div>
      </div>
    </li>
  );
}

function ownVerdict(passed: boolean | null): string {
  if (passed === null) return 'no self-assessment';
  return passed ? 'self-assessment: passed' : 'self-assessment: failing';
}

function bodyOf({ capacityBytes, powerOnHours, celsius }: DriveHealth): string[] {
  return [
    capacityBytes === null ? null : formatBytes(capacityBytes),
    powerOnHours === null ? null : `powered on for ${inYears(powerOnHours)}`,
    celsius === null ? null : `${celsius} °C`,
  ].filter((part) => part !== null);
}

function inYears(hours: number): string {
  const years = hours / 8766;
  return years < 1 ? `${Math.round(hours / 24)} days` : `${years.toFixed(1)} years`;
}

/** All SMART attributes, compared with their values when this console first saw the drive. */
function SmartAttributes({ drive }: { drive: DriveHealth }) {
  const { attributes, device } = drive;
  const columns = attributeColumns(drive);
  return (
    <ScrollRegion label={`SMART attributes of ${device}`} className="max-h-80 overflow-auto">
      <Table
        className="w-auto text-xs whitespace-nowrap"
        rows={attributes}
        columns={columns}
        figures={Object.keys(columns).slice(1)}
      />
    </ScrollRegion>
  );
}

function attributeColumns({ baseline }: DriveHealth): TableColumns<DriveHealth['attributes'][number], ReactNode> {
  const first = baseline === null ? 'first seen' : formatDate(baseline.atUnixMs);
  const was = baseline?.values ?? {};
  return {
    attribute: (one) => one.name,
    now: ({ key, value }) => ((was[key] ?? value) === value ? formatCount(value) : <b>{formatCount(value)}</b>),
    [first]: ({ key }) => (was[key] === undefined ? '–' : formatCount(was[key])),
    normalised: (one) => one.normalised ?? '–',
    threshold: (one) => one.threshold || '–',
  };
}
