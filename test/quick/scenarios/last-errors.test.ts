/** An error that a node has seen reaches every reader as it was seen, although no rule knows it. */
import { beforeEach, expect, test } from 'vitest';
import { alertItemOf } from '../../../cluster-node/services/alerts/message.ts';
import { Site } from '../../../cluster-node/services/alerts/site.under-test.ts';
import { lastErrorsSchema } from '../../../cluster-node/shared/contract/common/last-error.ts';
import { healthProblemsOf } from '../../../cluster-node/shared/judgement/health-problem.ts';
import { incidentSections, incidentSummary } from '../../../electron/cli/commands/incident-text.ts';
import { createRedactor } from '../../../electron/engine/incidents/bundles/pure/redactor.ts';
import { explainIncident } from '../../../electron/engine/incidents/causes/explain.ts';
import { at, calmDown, end, facts, node } from '../../../electron/engine/incidents/causes/records-under-test.ts';
import { IncidentLog } from '../../../electron/engine/incidents/tracking/pure/incident-log.ts';
import { healthOf } from '../../../electron/engine/monitoring/status/cluster-health.ts';
import { clusterStatusOf } from '../../../electron/engine/monitoring/status/cluster-status.ts';
import { type Change, observedExample } from '../../../electron/engine/monitoring/status/observed-under-test.ts';
import { healthVerdictOf } from '../../../electron/engine/monitoring/status/verdict.ts';
import { diagnosesOf } from '../../../electron/engine/monitoring/status/diagnoses.ts';
import { postMortemMarkdown } from '../../../electron/shared/post-mortem.ts';

const lastError = "EUCLEAN: structure needs cleaning, write '/srv/data/wal'";
const alarm = { kind: 'filesLost', text: 'it cannot write', lastError } as const;
const alarmed: Change = { sample: { activeAlarms: [alarm], votes: false } };
const statusWith = (change: Record<number, Change>) => clusterStatusOf(observedExample({ voters: 3, change }));
const sender = { clusterId: 'c-1', cluster: 'orders', node: '', consoleUrl: undefined };

beforeEach(calmDown);

test('the status lists an error once, with all nodes that have it', () => {
  expect(healthOf(statusWith({ 2: alarmed, 3: alarmed })).lastErrors).toEqual([
    { nodes: ['node-2', 'node-3'], text: lastError },
  ]);
  expect(healthOf(statusWith({})).lastErrors).toBeUndefined();
});

test("a no-quorum alert includes the nodes' last errors, both when it fires and when it is resolved", async () => {
  const site = new Site(3);
  await site.run(20);
  for (const slot of [2, 3]) site.extras.set(slot, { alarms: [alarm] });
  await site.run(30);
  site.extras.clear();
  await site.run(30);
  const notices = site.messages.flatMap((one) => one.notices).filter(({ alert }) => alert.condition === 'noQuorum');
  const line = `Last error of node-2 and node-3: ${lastError}`;
  expect(notices.map((notice) => [notice.of, alertItemOf(notice, sender).lines.includes(line)])).toEqual([
    ['beginning', true],
    ['end', true],
  ]);
});

test("an incident keeps a node's error message after the node has stopped reporting it, and passes it to its post-mortem", () => {
  const log = new IncidentLog();
  const silent: Change = { sample: { activeAlarms: [{ ...alarm, lastError: undefined }], votes: false } };
  for (let second = 18; second < 40; second++) {
    const troubles = healthProblemsOf(
      healthVerdictOf(statusWith(second < 30 ? { 2: second < 25 ? alarmed : silent } : {})),
    );
    const snapshot = { atUnixMs: at(second), troubles, isUnknown: () => false, isPlanned: () => false };
    log.change((symptoms) => symptoms.take(snapshot, 5000));
  }
  const lastErrors = [{ nodes: ['node-2'], text: lastError }];
  expect(log.incidents).toMatchObject([{ endedAtUnixMs: at(29), lastErrors }]);
  const incidents = [{ ...log.incidents[0]!, clusterId: facts.clusterId }];
  expect(explainIncident({ ...facts, incidents }).lastErrors).toEqual(lastErrors);
});

test("a post-mortem's summary, sections and Markdown all show the error with which a node exited", () => {
  end(2, 'failed', { lastError: 'EXDEV' });
  const explanation = explainIncident(facts);
  const line = 'Last error of node-2: EXDEV';
  expect(incidentSummary(explanation)).toContain(`  ${line}`);
  expect(incidentSections(explanation).Errors).toEqual([line]);
  expect(postMortemMarkdown(explanation, { cluster: 'orders', timeZone: 'UTC' })).toContain(`- ${line}`);
});

test('a post-mortem that finds no cause lists the node errors from its period, and no others', () => {
  for (const second of [5, 25])
    node(1).events.push({ atUnixMs: at(second), kind: 'new', text: '', lastError: `E${second}` });
  expect(explainIncident(facts)).toMatchObject({ causes: [], lastErrors: [{ nodes: ['node-1'], text: 'E25' }] });
});

test('a support bundle that is to hide addresses replaces the addresses and the quoted names in an error message', () => {
  const part = {
    schema: lastErrorsSchema,
    value: [{ nodes: ['node-1'], text: 'user "shop" at 10.1.2.3 was refused' }],
  };
  const textWith = (replaceAddresses: boolean) =>
    createRedactor({ keyNames: false, replaceAddresses }, [part])(part)?.[0]?.text;
  expect(textWith(false)).toBe(part.value[0]?.text);
  expect(textWith(true)).toMatch(/^user "client-1" at \S+ was refused$/);
  expect(textWith(true)).not.toContain('10.1.2.3');
});

test("the status calls a node's fatal signal a crash, shows its fatal log line, and does not advise looking for who sent the signal", () => {
  const service = {
    state: 'restarting',
    pid: null,
    exitReason: 'fatalSignal',
    lastError: 'SIGTRAP: Check failed',
  } as const;
  const status = statusWith({ 2: { sample: false, service } });
  expect(healthOf(status).lastErrors).toEqual([{ nodes: ['node-2'], text: service.lastError }]);
  expect(diagnosesOf(status)).toMatchObject([
    { nextStep: expect.stringMatching(/^See the log of node-2 for the crash/) },
  ]);
});

test.for(['restarting', 'failed'] as const)(
  'the status of a %s node that systemd could not start points to the log and the drop-ins, and guesses no cause',
  (state) => {
    const service = { state, pid: null, exitReason: 'notStarted', lastError: 'exit status 226/NAMESPACE' } as const;
    const diagnoses = diagnosesOf(statusWith({ 2: { sample: false, service } }));
    expect(diagnoses).toMatchObject([{ nextStep: expect.stringMatching(/^See the log of node-2 .*drop-ins/) }]);
    expect(JSON.stringify(diagnoses)).not.toMatch(/plan|missing|configuration/i);
  },
);

test('a post-mortem calls a fatal signal a crash', () => {
  end(2, 'failed', { exitReason: 'fatalSignal' });
  const explanation = explainIncident(facts);
  expect(explanation.report?.cause).toBe('node-2 crashed');
  expect(incidentSummary(explanation).join()).not.toMatch(/kill|sent the signal/i);
});

test('a post-mortem lists a failure to connect to a running node, but not to one that was down', () => {
  end(3, 'stopped');
  for (const memberSlot of [2, 3])
    node(1).events.push({ atUnixMs: at(22), kind: 'connectFailed', text: '', memberSlot, lastError: 'EHOSTUNREACH' });
  expect(explainIncident(facts).lastErrors).toEqual([
    { nodes: ['node-2'], text: 'node-1 cannot connect to it: EHOSTUNREACH' },
  ]);
});
