/** Every cause that a status, an alert or a post-mortem can name. */
import type { Alarm } from '../../contract/common/alarms.ts';
import { type NodeErrorDetails, nodeErrorKindOf } from '../../contract/common/error-kinds.ts';
import { isNoSpace } from '../../contract/common/system-error.ts';
import { clientCauses } from './client-causes.ts';
import type { CauseDescription } from './description.ts';
import { networkCauses } from './network-causes.ts';
import { nodeCauses } from './node-causes.ts';

const table = { ...nodeCauses, ...networkCauses, ...clientCauses };
/** Post-mortems store these names, and `--json` prints them. */
export type CauseName = keyof typeof table;
export const causeCatalog: Readonly<Record<CauseName, CauseDescription<CauseName>>> = table;
const names = Object.keys(table) as CauseName[];
/** A stored name may come from a later release. */
export const isCauseName = (name: string | undefined): name is CauseName => names.some((one) => one === name);

/** Derives the cause from the system error, which is more specific than the exit or alarm that it led to. */
function causeOfError(erred: NodeErrorDetails): CauseName | null {
  const kind = nodeErrorKindOf(erred);
  if (isNoSpace(erred.systemError)) return 'diskFull';
  if (kind === 'fileTooLarge') return 'failed';
  if (kind === 'addressMissing') return 'addressChanged';
  return kind === 'accessDenied' || kind === 'nameUnresolved' ? kind : null;
}

export const causeOfExit = (exit: NodeErrorDetails): CauseName =>
  causeOfError(exit) ?? names.find((name) => causeCatalog[name].exits?.[exit.exitReason ?? 'unknown']) ?? 'failed';

export const causeOfAlarm = (alarm: Alarm): CauseName =>
  causeOfError(alarm) ?? names.find((name) => causeCatalog[name].alarms?.[alarm.kind]) ?? 'alarmRaised';
