/** Reads a fault's settings as people type them into the console's forms and the command line's options. */
import type { FaultSetting } from '../../cluster-node/contract/fault-description.ts';
import {
  describeFault,
  type FaultKindName,
  faultSettings,
  type SettingName,
} from '../../cluster-node/contract/fault-kinds.ts';
import { readDuration, readPercent, type Unreadable } from './quantities.ts';

/** The unit of a number that is typed without one. */
export function bareUnit({ unit }: FaultSetting): string {
  return unit === 'ms' ? 'ms' : '%';
}

/** A value of the setting as a number of its bare unit. */
export function bareNumber({ unit }: FaultSetting, value: number): number {
  return unit === 'ms' ? value : Number((value * 100).toFixed(1));
}

/** "1 to 99". */
export function bareRange(setting: FaultSetting): string {
  return `${bareNumber(setting, setting.min)} to ${bareNumber(setting, setting.max)}`;
}

export function readSetting(
  { unit, min, max }: FaultSetting,
  text: string,
  bare: 'ms' | 's' = 'ms',
): number | Unreadable {
  return unit === 'ms' ? readDuration(text, { bare, min, max, step: 1 }) : readPercent(text, { bare: '%', min, max });
}

/** The kind and the settings as fields of an action. A missing setting has its usual value. */
export function faultFields(kind: FaultKindName, given: Partial<Record<SettingName, number>>): Record<string, unknown> {
  const fields = describeFault(kind).settings.map((name) => {
    const { field, usual } = faultSettings[name];
    return [field, given[name] ?? usual];
  });
  return { kind, ...Object.fromEntries(fields) };
}
