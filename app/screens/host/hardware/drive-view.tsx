import { formatBytes } from '../../../../cluster-node/contract/wording.ts';
import type { DriveHealth } from '../../../../electron/contract/host-health.ts';
import { FindingIcon } from '../../../ui/condition.tsx';
import { Unknown } from '../../../ui/figures.tsx';
import { Fold } from '../../../ui/fold.tsx';
import { formatCount, formatDate, plural } from '../../../words/format.ts';
import { SmartAttributes } from './smart-attributes.tsx';

export function DriveView({ drive }: { drive: DriveHealth }) {
  const { device, type, model, serial, level, changes, attributes } = drive;
  return (
    <li className="border-t border-line py-2.5 first:border-t-0 first:pt-0" data-testid={`drive-${device}`}>
      <div className="flex gap-2">
        <FindingIcon level={level} className="mt-0.5" />
        <div className="min-w-0 flex-1">
          <p className="flex flex-wrap items-baseline gap-x-2.5">
            <b className="font-semibold">{device}</b>
            {type.includes(',') && <span className="font-mono text-xs text-dim">{type}</span>}
            <span>{model}</span>
            {serial !== null && <span className="font-mono text-2xs text-faint">{serial}</span>}
          </p>
          {drive.unknown !== null ? (
            <p className="text-dim">
              <Unknown /> {drive.unknown}
            </p>
          ) : (
            <p className="text-dim">{[ownVerdict(drive.passed), ...bodyOf(drive)].join(' · ')}</p>
          )}
          {changes.length > 0 && (
            <ul className="mt-1.5 grid gap-1.5" aria-label={`Changes of ${device}`}>
              {changes.map((change) => (
                <li key={change.key} className="flex gap-2">
                  <FindingIcon level={change.level} className="mt-0.5 size-3.5" />
                  <span>
                    <b className="font-medium">{change.name}</b> {formatCount(change.was)} → {formatCount(change.now)}{' '}
                    <span className="text-faint">since {formatDate(change.sinceUnixMs)}</span>
                    <span className="block text-dim">{change.meaning}</span>
                  </span>
                </li>
              ))}
            </ul>
          )}
          {attributes.length > 0 && (
            <Fold title={plural(attributes.length, 'SMART attribute')} startsOpen={level === 'bad'}>
              <SmartAttributes drive={drive} />
            </Fold>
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
