/**
 * Joins pairs of recorded incidents, one after the other and at once, and checks that each cause stays with its own
 * trouble. SYNOD_INCIDENT_PAIRS sets the number of pairs, and SYNOD_INCIDENT_SEED chooses them.
 */
import { describe, expect, it } from 'vitest';
import { isOutage } from '../../../cluster-node/shared/contract/common/conditions.ts';
import type { Incident } from '../../../electron/contract/incidents/incidents.ts';
import { type JoinedTrouble, pairsOfRecords, replayJoined, troubleOf } from '../../fixtures/incidents/pairs.ts';

const SEED = Number(process.env.SYNOD_INCIDENT_SEED ?? 1);
const pairs = pairsOfRecords(SEED, Number(process.env.SYNOD_INCIDENT_PAIRS ?? 12));
/** Longer than an incident stays open after its trouble. The shorter pause ends no alert, and neither ends a crash series. */
const PAUSES_MS = [8000, 31_000];
/** These only make requests fail. */
const OF_CLIENTS = /^(clientsUnauthorized|requestRefused|client(Network|PortBlocked)|keyContended|lockHeld|leases)/;

const causesOf = ({ causes }: JoinedTrouble, other: JoinedTrouble) =>
  causes.filter((one) => !other.causes.includes(one));
const describeIncident = ({ title, cause }: Incident) => `${title}: ${cause?.name}`;

describe(`two recorded faults replayed together (seed ${SEED})`, () => {
  it.each(pairs)('%s and then %s: no status, alert or incident blames the second on the first', (one, other) => {
    const first = troubleOf(one);
    for (const pauseMs of PAUSES_MS) {
      const second = troubleOf(other, first.toUnixMs + pauseMs);
      const { incidents, shown } = replayJoined([first, second]);
      const [earlier, later] = [causesOf(first, second), causesOf(second, first)];
      const stale = shown.filter(({ atUnixMs, cause }) => atUnixMs >= second.fromUnixMs && earlier.includes(cause));
      expect(new Set(stale.map(({ reader, cause }) => `${reader}: ${cause}`)), `after ${pauseMs} ms`).toEqual(
        new Set(),
      );
      const mixed = incidents.filter(
        ({ beganAtUnixMs, seenAtUnixMs, cause }) =>
          (seenAtUnixMs > second.fromUnixMs && earlier.includes(cause?.name ?? '')) ||
          (beganAtUnixMs < first.toUnixMs && later.includes(cause?.name ?? '')),
      );
      expect(mixed.map(describeIncident), `after ${pauseMs} ms`).toEqual([]);
    }
  });

  it.each(pairs)('%s and %s at once: a cluster-side incident is never blamed on clients', (one, other) => {
    const first = troubleOf(one);
    const { incidents } = replayJoined([first, troubleOf(other, first.fromUnixMs)]);
    const isOfClients = ({ kind }: Incident) => kind === 'clientsImpaired' || kind === 'clientsNotServed';
    const wrong = incidents.filter((found) => !isOfClients(found) && OF_CLIENTS.test(found.cause?.name ?? ''));
    expect(wrong.map(describeIncident)).toEqual([]);
  });

  it.each(pairs)('%s and, during it, %s: an incident never takes a cause that began after it', (one, other) => {
    const first = troubleOf(one);
    const second = troubleOf(other, first.fromUnixMs + 25_000);
    const later = causesOf(second, first);
    const wrong = replayJoined([first, second]).incidents.filter((found) => {
      const since = isOutage(found) ? found.beganAtUnixMs : (found.lead?.sinceUnixMs ?? found.beganAtUnixMs);
      return since < first.fromUnixMs + 5000 && later.includes(found.cause?.name ?? '');
    });
    expect(wrong.map(describeIncident)).toEqual([]);
  });
});
