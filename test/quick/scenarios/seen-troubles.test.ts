/** Whatever was seen reaches the post-mortem: from a stored incident, or from the flight record alone. */
import { beforeEach, describe, expect, it } from 'vitest';
import { LastingFailureLog } from '../../../cluster-node/monitoring/recorder/failure-log.ts';
import { type DutyFailure, recordedEventSchema } from '../../../cluster-node/shared/contract/calls/recording.ts';
import { type ClientLockout, clientServiceMetrics } from '../../../cluster-node/shared/contract/clients/serving.ts';
import { incidentKinds } from '../../../cluster-node/shared/contract/common/conditions.ts';
import { ClusterTrend } from '../../../cluster-node/shared/judgement/cluster-trend.ts';
import { documentedKindsOf, incidentKindOf } from '../../../cluster-node/shared/judgement/documented-kinds.ts';
import { healthConditionNames, healthConditions } from '../../../cluster-node/shared/judgement/judge.ts';
import { incidentSummary } from '../../../electron/cli/commands/incident-text.ts';
import { incidentFactsSchema } from '../../../electron/contract/incidents/causes.ts';
import { type Incident, incidentThresholdsSchema } from '../../../electron/contract/incidents/incidents.ts';
import { createRedactor } from '../../../electron/engine/incidents/bundles/pure/redactor.ts';
import { explainIncident } from '../../../electron/engine/incidents/causes/explain.ts';
import { at, calmDown, facts, node } from '../../../electron/engine/incidents/causes/records-under-test.ts';
import { explainOneIncident } from '../../../electron/engine/incidents/tracking/post-mortems.ts';
import { replaySymptoms } from '../../../electron/engine/incidents/tracking/pure/replay.ts';
import { createViewerFilter } from '../../../electron/engine/viewer-filter.ts';

beforeEach(calmDown);

const conditions = healthConditionNames.filter((name) => documentedKindsOf(name).incident);
const ERROR = 'connect ETIMEDOUT 192.0.2.1:2379';

describe("a stored incident for which the nodes' recordings show no cause", () => {
  it('is covered by these tests for every kind of incident', () => {
    expect(new Set(conditions.map((name) => incidentKindOf(name).kind))).toEqual(new Set(incidentKinds));
  });

  it.each(conditions)('%s: its post-mortem and that of any overlapping period show its symptom', (condition) => {
    const { kind, level } = incidentKindOf(condition);
    const title = `orders ${healthConditions[condition].says[1]}`;
    for (const endedAtUnixMs of [at(30), null]) {
      const incident: Incident = {
        ...({ incidentId: 1, key: kind, kind, level, title, text: 'It hurt.', foundIn: 'live' } as const),
        ...(kind === 'host'
          ? { clusterId: null, hostId: node(2).hostId }
          : { clusterId: facts.clusterId, hostId: null }),
        beganAtUnixMs: at(20),
        seenAtUnixMs: at(30),
        endedAtUnixMs,
        isEndKnown: true,
        ...({ isRead: false, told: 'nothing', lastErrors: [{ nodes: [], text: ERROR }] } as const),
      };
      const during = (from: number, to: number) =>
        explainIncident({ ...facts, fromUnixMs: at(from), toUnixMs: at(to), incidents: [incident] });
      for (const explanation of [explainOneIncident(facts, incident), during(15, 40), during(23, 27), during(5, 22)]) {
        expect(JSON.stringify(explanation)).not.toMatch(/nothing unusual/i);
        expect(explanation.verdict).toBe('unknown');
        const printed = incidentSummary(explanation).join('\n');
        for (const text of [title, 'It hurt.', 'The cause is not known.']) expect(explanation.sentence).toContain(text);
        for (const text of [explanation.sentence, ERROR]) expect(printed).toContain(text);
      }
      expect(during(5, 15).verdict).toBe('quiet');
    }
  });
});

/** node-1 has the failure from second 21 to second 50, and no console is open. */
function record({ lockout, duty }: { lockout?: ClientLockout; duty?: DutyFailure }) {
  const { samples, events } = node(1);
  let atUnixMs = 0;
  const log = new LastingFailureLog({ event: (one) => events.push(recordedEventSchema.parse({ ...one, atUnixMs })) });
  for (const sample of samples) {
    ({ atUnixMs } = sample);
    const isFailing = atUnixMs > at(20) && atUnixMs <= at(50);
    const quiet = { probes: [], servedMsAgo: 0, refusal: null, refusesPuts: false, stalledMs: 0 };
    const serving = { ...quiet, refused: isFailing && lockout ? [lockout] : [] };
    log.take(serving, isFailing && duty ? [duty] : [], atUnixMs);
    Object.assign(sample, clientServiceMetrics(serving, 1));
    if (isFailing && lockout) Object.assign(sample, { [`${lockout.failure}Calls`]: 2 });
  }
  const cluster = { clusterId: facts.clusterId, name: 'orders', createdAtUnixMs: 0, nodes: [] };
  const symptoms = replaySymptoms({
    facts: { ...facts, fromUnixMs: at(1), toUnixMs: at(60) },
    cluster,
    trend: new ClusterTrend(4),
    thresholds: incidentThresholdsSchema.parse({}),
  });
  return { symptoms, explanation: explainIncident({ ...facts, fromUnixMs: at(35), toUnixMs: at(45) }) };
}

describe("a node's own recording, made while no console was watching,", () => {
  it.each(['standbyBehind', 'standbyStopped', 'backupFailed'] as const)(
    'is enough to report %s as an incident with a post-mortem',
    (condition) => {
      const { symptoms, explanation } = record({ duty: { condition, text: 'It hurts.', lastError: ERROR } });
      const lastErrors = [{ text: ERROR }];
      expect(symptoms).toMatchObject([{ condition, beganAtUnixMs: at(21), endedAtUnixMs: at(51), lastErrors }]);
      expect(explanation).toMatchObject({
        verdict: 'unknown',
        sentence: expect.stringContaining('It hurts.'),
        lastErrors,
      });
      expect(node(1).events.map(({ kind }) => kind)).toEqual(['dutyFailed', 'dutyResumed']);
    },
  );

  it('names the client that a standby cluster refuses, and the error that it gets', () => {
    const lockout = { client: 'shop at 10.0.0.9', failure: 'turnedAway', lastError: 'it is a standby' } as const;
    const { symptoms, explanation } = record({ lockout });
    const lastErrors = [{ text: 'it is a standby' }];
    expect(symptoms).toMatchObject([{ kind: 'clientsImpaired', text: expect.stringContaining('shop at'), lastErrors }]);
    expect(explanation).toMatchObject({ report: { cause: expect.stringContaining('standby') }, lastErrors });
  });

  it('shows an unknown login name, which may be a mistyped password, to no user with the viewer role and in no support bundle', () => {
    const lastError = 'Auth/Authenticate: there is no user named "hunter2"';
    const found = record({ lockout: { client: '10.0.0.9', failure: 'unauthenticated', lastError } });
    const declared = { schema: incidentFactsSchema, value: facts };
    const bundled = createRedactor({ keyNames: true, replaceAddresses: false }, [declared])(declared);
    expect(JSON.stringify(found.explanation)).toContain('hunter2');
    expect(JSON.stringify([createViewerFilter()(found), bundled])).not.toContain('hunter2');
  });
});
