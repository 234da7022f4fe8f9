/** Replays the flight records of real incidents through the post-mortem, the status and the alerts. */
import { expect, it } from 'vitest';
import type { CauseName } from '../../../cluster-node/shared/judgement/causes/catalog.ts';
import {
  explainIncident,
  findAllCauses,
  withSymptomsFolded,
} from '../../../electron/engine/incidents/causes/explain.ts';
import { indexIncidentFacts } from '../../../electron/engine/incidents/causes/facts.ts';
import { healthVerdictOf } from '../../../electron/engine/monitoring/status/verdict.ts';
import { periodEndingAt, periodsOverlap, widenPeriod } from '../../../electron/shared/periods.ts';
import { liveSecondsOf } from '../../fixtures/incidents/live.ts';
import { type IncidentRecord, readRecord, recordNames } from '../../fixtures/incidents/records.ts';

/** Naming no cause would always agree. The evidence for these is plain, so the status and an alert must name them. */
const PLAIN: ReadonlySet<string | null> = new Set<CauseName>([
  'addressChanged',
  'alarmActivated',
  'clientPortBlocked',
  'clientsUnauthorized',
  'diskFull',
  'largePacketsLost',
  'packetsCorrupted',
  'peerRefused',
  'quotaReached',
]);

/** The status may name a cause for this long after the post-mortem dates its end. */
const MAX_LAG_MS = 2000;

/** What really happened besides a trial's trouble, without explaining its effect. */
const SIDE_EVENTS: Readonly<Record<string, CauseName>> = { fullDisk: 'alarmRaised', peerCertificate: 'stopped' };

it.each(recordNames())('%s', (name) => {
  const { facts, truths, found: before } = readRecord(name);
  const findings = explainIncident(facts).causes;
  const causes = findings.map(({ cause, nodeIds, explains = false }) => ({
    cause,
    nodeIds,
    explains,
  }));
  const isTrue = (one: IncidentRecord['found'][number]) => truths.some(({ cause }) => cause === one.cause);
  const falseReasons = (all: IncidentRecord['found']) => all.filter((one) => one.explains && !isTrue(one));

  for (const { explains, ...right } of before.filter(isTrue))
    expect(causes, 'a right cause stays').toContainEqual(
      expect.objectContaining(explains ? { ...right, explains } : right),
    );
  expect(falseReasons(before), 'no wrong cause is added').toEqual(expect.arrayContaining(falseReasons(causes)));
  const isMainRight = (all: IncidentRecord['found']) => all.slice(0, 1).some(isTrue);
  expect(isMainRight(causes) || !isMainRight(before), 'the main cause stays right').toBe(true);

  const recorded = withSymptomsFolded(findAllCauses(indexIncidentFacts(facts, 'UTC')));
  const seconds = [...liveSecondsOf(facts)];
  const diagnoses = seconds.flatMap(({ status }) =>
    healthVerdictOf(status).findings.flatMap((one) => one.diagnosis ?? []),
  );
  const ofStatus = new Set(diagnoses.map((one) => one.name));
  const ofAlerts = new Set(seconds.flatMap(({ alerts }) => alerts.flatMap(({ advice }) => advice?.cause ?? [])));
  // With two simultaneous troubles, only one may explain the effect. The other counts if it really happened.
  const ofPostMortem = causes
    .filter((one) => one.explains || isTrue(one) || one.cause === SIDE_EVENTS[name])
    .map(({ cause }) => cause);
  expect(ofPostMortem, 'the status agrees').toEqual(expect.arrayContaining([...ofStatus]));
  expect(ofPostMortem, 'the alerts agree').toEqual(expect.arrayContaining([...ofAlerts]));

  for (const { atUnixMs, status } of seconds)
    for (const { name: cause, nodes } of healthVerdictOf(status).findings.flatMap((one) => one.diagnosis ?? [])) {
      const when = `${cause} at second ${Math.round((atUnixMs - facts.fromUnixMs) / 1000)}`;
      const occurrences = recorded.filter(
        (one) => one.name === cause && periodsOverlap(one, widenPeriod(periodEndingAt(atUnixMs, 0), MAX_LAG_MS)),
      );
      expect(occurrences, `the post-mortem has ${when}`).not.toEqual([]);
      const blamed = occurrences.flatMap((one) => one.nodes.map(({ memberSlot }) => memberSlot));
      if (nodes.length !== 1 || blamed.length === 0) continue;
      expect(blamed, `the node with ${when}`).toContain(nodes[0]?.memberSlot);
    }
  for (const { cause } of truths.filter((one) => PLAIN.has(one.cause))) {
    expect(ofStatus).toContain(cause);
    expect(ofAlerts).toContain(cause);
  }
  // A slow disk sends an alert only if it hangs or stops writes.
  for (const { cause } of truths.filter((one) => one.cause === 'slowDisk')) expect(ofStatus).toContain(cause);
});

it('does not take random loss for a wrong MTU', () => {
  expect(explainIncident(readRecord('lossy').facts).causes).toMatchObject([{ cause: 'linkLossy', explains: true }]);
});
