import type { BackupTrouble } from '../contract/backups.ts';
import { quoted, type Subject, type Trouble, troubleOf } from './trouble.ts';

/** `found`: by `backupTroubleIn`, from the nodes' reports. */
export function backupTroubles(cluster: Subject, found: BackupTrouble | null): Trouble[] {
  if (found === null) return [];
  const [present, past] = quoted(found.text);
  return [troubleOf(found.condition, cluster, [`${present} ${found.nextStep}`, past])];
}
