/** Has a node back up, and looks at the processes that do it. */
import { readFileSync } from 'node:fs';
import type { BackupMetadata } from '../../../cluster-node/shared/contract/services/backups.ts';
import type { TestNode } from '../../fixtures/test-cluster.ts';

/** Resolves once the backup is in the store. */
export async function backUpNow(node: TestNode): Promise<BackupMetadata> {
  for (;;) {
    const answer = await node.admin('testBackup', { testId: 'bench', timeoutMs: 1000 }).catch((error: unknown) => {
      // A busy node may answer late. The same id asks for the same backup.
      if (node.hasEnded) throw error;
    });
    if (answer?.state === 'failed') throw new Error(answer.reason);
    if (answer?.state === 'taken') return answer.note;
  }
}

export function jobsOf(pid: number): number[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);
}

/** Resident memory: now, or its peak. 0: the process has ended. */
export function megabytesOf(pid: number, field: 'VmRSS' | 'VmHWM' = 'VmRSS'): number {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    return (Number(new RegExp(`${field}:\\s*(\\d+)`).exec(status)?.[1] ?? 0) * 1024) / 1e6;
  } catch {
    return 0;
  }
}
