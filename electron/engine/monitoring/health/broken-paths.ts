/** Records when the console's probes could not reach a client port. Flight records lack this, so the store keeps it. */
import * as z from 'zod';
import {
  isProbeFailure,
  PROBE_INTERVAL_MS,
  type ProbedPath,
} from '../../../../cluster-node/shared/contract/clients/probes.ts';
import { type ProbeOutage, probeOutageSchema } from '../../../contract/incidents/causes.ts';
import type { FleetStore } from '../../state/store/store.ts';

const BROKEN = 'brokenPaths';
const KEPT = 200;

type Store = Pick<FleetStore, 'getDocument' | 'putDocument'>;

export function probeOutagesOf(store: Store, clusterId: string): ProbeOutage[] {
  return store.getDocument(BROKEN, clusterId, z.array(probeOutageSchema)) ?? [];
}

/** Call it once in each interval of the probes, and when a path changes. */
export function recordProbeOutages(
  store: Store,
  { clusterId, paths, nowUnixMs }: { clusterId: string; paths: readonly ProbedPath[]; nowUnixMs: number },
): void {
  const broken = paths.filter(({ state }) => isProbeFailure(state));
  if (broken.length === 0) return;
  const known = probeOutagesOf(store, clusterId);
  const before = broken.map(({ memberSlot, state }) =>
    known.findLast(
      (one) =>
        one.memberSlot === memberSlot && one.state === state && nowUnixMs - one.toUnixMs <= 2 * PROBE_INTERVAL_MS,
    ),
  );
  const now = broken.map((path, at) => ({
    ...path,
    fromUnixMs: before[at]?.fromUnixMs ?? nowUnixMs,
    toUnixMs: nowUnixMs,
  }));
  store.putDocument(BROKEN, clusterId, [...known.filter((one) => !before.includes(one)), ...now].slice(-KEPT));
}
