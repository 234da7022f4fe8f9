import type { NavDestination } from '../route/destinations.ts';
import type { WriteKind } from '../ui/write-obstacles.ts';

/** The dialogs that can do nothing but such writes. No button and no palette offers them where those are refused. */
export const dialogWrites: Partial<Record<NonNullable<NavDestination['dialog']>, WriteKind>> = {
  restoreInPlace: 'data',
  restoreToTime: 'data',
  recordChanges: 'service',
  clientCertificates: 'service',
  limit: 'service',
  backupSchedule: 'duties',
  backupRetention: 'duties',
  backupDestination: 'duties',
};
