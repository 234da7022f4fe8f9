/** How far a reboot has got, so that the same order continues it. */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import type { RebootRequest } from '../../../contract/maintenance.ts';
import type { FleetStore } from '../../state/store/store.ts';

/** A host's id is in it once its command has succeeded. `bootId` is that before the reboot. */
const progressSchema = z.record(z.string(), z.object({ bootId: z.string(), isDone: z.boolean() }));
export type Progress = z.infer<typeof progressSchema>;

export interface ProgressParts {
  readonly store: Pick<FleetStore, 'getDocument' | 'putDocument'>;
  readonly clock: () => number;
}

const REBOOT = 'reboot';
const storedSchema = z.object({ atUnixMs: z.number(), progress: progressSchema });
/** The next patch day must not skip the hosts that a failed run has done. */
const CONTINUED_WITHIN_MS = 86_400_000;

export function readProgress({ store, clock }: ProgressParts, order: RebootRequest): Progress {
  const stored = store.getDocument(REBOOT, idOf(order), storedSchema);
  return stored !== null && clock() - stored.atUnixMs < CONTINUED_WITHIN_MS ? stored.progress : {};
}

export function storeProgress({ store, clock }: ProgressParts, order: RebootRequest, progress: Progress): void {
  store.putDocument(REBOOT, idOf(order), { atUnixMs: clock(), progress });
}

function idOf({ hostIds, command }: RebootRequest): string {
  return createHash('sha256')
    .update(JSON.stringify([[...new Set(hostIds)].toSorted(), command]))
    .digest('hex');
}
