/** Replays the flight records of real incidents through the post-mortem, the status and the alerts. */
import { expect, it } from 'vitest';
import type { CauseName } from '../../../cluster-node/shared/judgement/causes/catalog.ts';
import { explainIncident } from '../../../electron/engine/incidents/causes/explain.ts';
import { healthVerdictOf } from '../../../electron/engine/monitoring/status/verdict.ts';
import { periodEndingAt, periodsOverlap, widenPeriod } from '../../../electron/shared/periods.ts';
import { liveSecondsOf, alertProblemsIn } from '../../fixtures/incidents/live.ts';
import { type IncidentRecord, readRecord, recordNames, sideEventsOf } from '../../fixtures/incidents/records.ts';

/** Naming no cause would always agree. The evidence for these is plain, so the status and an alert must name them. */
const PLAIN: ReadonlySet<string | null> = new Set<CauseName>([
  'addressChanged',
  'alarmActivated',
  'clientPortBlocked',
  'clientsUnauthorized',
  'diskFull',
  'largePacketsLost',
  'linkLossy',
  'packetsCorrupted',
  'peerRefused',
  'quotaReached',
]);

/** The status may name a cause for this long after the post-mortem dates its end. */
const MAX_LAG_MS = 2000;

it.each(recordNames())('replaying incident %s finds its true causes, in post-mortem, status and alerts', (name) => {
  const { facts, truths, found: before } = readRecord(name);
  const findings = explainIncident(facts).causes;
  const causes = findings.map(({ cause, nodeIds, explains }) => ({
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

  // With two simultaneous troubles, only one may explain the effect. The other counts if it really happened.
  const conclusion = findings.filter(
    ({ cause, explains }) =>
      explains || truths.some((one) => one.cause === cause) || sideEventsOf(name).includes(cause),
  );
  const [ofStatus, ofAlerts] = [new Set<string>(), new Set<string>()];
  for (const { atUnixMs, status } of liveSecondsOf(facts)) {
    const now = widenPeriod(periodEndingAt(atUnixMs, 0), MAX_LAG_MS);
    // A finding lists the other occurrences of its cause as evidence.
    const current = conclusion.filter((one) => [one, ...one.evidence].some((period) => periodsOverlap(period, now)));
    const concluded = current.map(({ cause }) => cause);
    const second = `at second ${Math.round((atUnixMs - facts.fromUnixMs) / 1000)}`;
    for (const cause of alertProblemsIn(status).flatMap(({ advice }) => advice?.cause ?? [])) {
      ofAlerts.add(cause);
      expect(concluded, `the alert ${second}`).toContain(cause);
    }
    for (const { name: cause, nodes } of healthVerdictOf(status).findings.flatMap((one) => one.diagnosis ?? [])) {
      ofStatus.add(cause);
      expect(concluded, `the status ${second}`).toContain(cause);
      const blamed = current.flatMap((one) => (one.cause === cause ? one.nodeIds : []));
      const node = facts.nodes.find(({ memberSlot }) => memberSlot === nodes[0]?.memberSlot);
      if (nodes.length !== 1 || blamed.length === 0) continue;
      expect(blamed, `${cause} ${second}`).toContain(node?.nodeId);
    }
  }
  for (const { cause } of truths.filter((one) => PLAIN.has(one.cause))) {
    expect(ofStatus).toContain(cause);
    expect(ofAlerts).toContain(cause);
  }
  // A slow disk sends an alert only if it hangs or stops writes.
  for (const { cause } of truths.filter((one) => one.cause === 'slowDisk')) expect(ofStatus).toContain(cause);
});

it('the post-mortem attributes random packet loss to a lossy link, not to a wrong MTU', () => {
  expect(explainIncident(readRecord('lossy').facts).causes).toMatchObject([{ cause: 'linkLossy', explains: true }]);
});

it('the status blames a process pause, not the network, when a just-resumed node has no contact with the leader', () => {
  const causes = [...liveSecondsOf(readRecord('repeatedFreezes@leader').facts)].flatMap(({ status }) =>
    healthVerdictOf(status).findings.flatMap((one) => (one.condition === 'nodeCutOff' ? [one.diagnosis?.name] : [])),
  );
  expect(new Set(causes)).toEqual(new Set(['paused']));
});
