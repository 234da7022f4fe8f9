import { expect, test } from 'vitest';
import { explainIncident } from '../../engine/incidents/causes/explain.ts';
import { at, calmDown, end, facts, node, suffer } from '../../engine/incidents/causes/records-under-test.ts';
import { incidentDetails, incidentSummary } from './incident-text.ts';

test('an incident summary with several causes fits an 80x24 terminal, and only the detailed report lists the causes that were ruled out', () => {
  calmDown();
  suffer([1, 2], { commitP99Ms: 2000, fsyncP50Ms: 1900, longestSyncMs: 1950, diskUsedRatio: 0.9, deniedCalls: 5 });
  end(3, 'killed');
  const summary = incidentSummary(explainIncident(facts));
  expect(summary.flatMap((line) => line.match(/.{1,80}/g)).length).toBeLessThan(24);
  expect(summary).toEqual(expect.arrayContaining(['Effect', 'Causes', 'What to do']));
  expect(summary).not.toContain('Ruled out');
  expect(JSON.stringify(incidentDetails(explainIncident(facts)))).toContain('Ruled out');
});

test('an incident summary says so if it has no room to list what could not be determined', () => {
  calmDown();
  end(3, 'killed');
  const lastLine = (count: number) =>
    incidentSummary({
      ...explainIncident(facts),
      notKnown: Array.from({ length: count }, (_, slot) => `db${slot} is off.`),
    }).at(-1);
  expect(lastLine(30)).toContain('not known');
  expect(lastLine(0)).not.toContain('not known');
});

test('an incident summary says so if its period has several incidents', () => {
  calmDown();
  end(3, 'killed');
  const summary = (...seconds: number[]) =>
    incidentSummary(
      explainIncident(facts),
      seconds.map((second) => ({ beganAtUnixMs: at(second), endedAtUnixMs: at(second + 2) })),
    ).join();
  expect(summary(1, 20, 35, 50)).toContain('This period has 2 incidents');
  expect(summary(1, 20, 50)).not.toContain('incidents');
});

test("an incident report's hint about a node's unreadable diagnostic recording names the node and its cluster", () => {
  calmDown();
  Object.assign(node(2), { samples: [], problem: 'EACCES', remedies: [{ kind: 'showLog' }] });
  expect(incidentSummary(explainIncident(facts)).join()).toContain('node log node-2 --cluster orders');
});

test("an incident's advice says to find out who killed a node only if that is not known", () => {
  calmDown();
  end(3, 'killed');
  expect(incidentSummary(explainIncident(facts)).join()).toContain('find out who');
  const { nodeId } = node(3);
  facts.acts.push({
    kind: 'nodeKill',
    title: 'Kill',
    nodeId,
    who: 'ann',
    why: '',
    fromUnixMs: at(20),
    toUnixMs: at(21),
  });
  expect(explainIncident(facts).causes[0]?.nextStep).toBe('If the kill was not planned, ask ann about it.');
});

test.each([
  [[1, 2], false],
  [[1, 2, 3], true],
])('an incident summary has a next step for each of the hosts %j, or says that it omits some', (hosts, isCut) => {
  calmDown();
  const systemError = { code: 'EACCES', path: '/srv/data/synod/n-00000001/data' };
  for (const slot of hosts) end(slot, 'failed', { exitReason: 'accessDenied', systemError });
  const summary = incidentSummary(explainIncident(facts)).join();
  expect(summary).toMatch(/On db1, .*parent directory.*On db2, /);
  expect(summary.includes('more steps')).toBe(isCut);
});

test.each([
  [61, true],
  [37, false],
])('an incident summary advises freeing a second disk that fills later, until second %i: %s', (until, isAdvised) => {
  calmDown();
  suffer([1], { isDiskFull: 1, commitP99Ms: 2000 });
  for (const sample of node(2).samples.slice(35, until)) sample.isDiskFull = 1;
  expect(incidentSummary(explainIncident(facts)).join().includes('some space on db2')).toBe(isAdvised);
});

test('an incident summary still lists a metric that changed during the incident, even if its advice alone fills the screen', () => {
  calmDown();
  suffer([1], { commitP99Ms: 2000, fsyncP50Ms: 1900 });
  const explanation = explainIncident(facts);
  const causes = explanation.causes.map((one) => ({ ...one, nextStep: 'Check the disk. '.repeat(100) }));
  expect(incidentSummary({ ...explanation, causes })).toContain('Metrics that moved');
});

test('an incident summary that lacks room shows a second cause rather than repeats of the first, and names the observations that it omits', () => {
  calmDown();
  end(3, 'killed');
  const explanation = explainIncident(facts);
  const causes = ['CPU', 'CPU', 'CPU', 'Stopped', 'Lossy', 'Lossy'].map((title, index) => ({
    ...explanation.causes[0]!,
    title,
    text: `${index}`.repeat(450),
    explains: title !== 'Lossy',
  }));
  const summary = incidentSummary({ ...explanation, causes });
  expect(summary.join()).toContain('Stopped: 3');
  expect(summary).toContain('More findings: CPU (2), Lossy (2)');
  expect(incidentSummary(explanation).join()).not.toContain('More findings');
});

test('an incident summary puts a node that is still stopped before an earlier slowdown', () => {
  calmDown();
  facts.toUnixMs = at(60);
  suffer([1, 2, 3], { commitP99Ms: 491, lateMs: 700, cpuWaitMs: 700, longestPauseMs: 200 });
  node(3).samples.splice(48);
  // If its clients had no other node, the stop would be the main effect.
  for (const sample of node(3).samples) sample.writes = 0;
  node(3).lastRun = { way: 'stopped', text: 'was stopped', agoMs: 13_000 };
  const summary = incidentSummary(explainIncident(facts));
  expect(summary.slice(1, 5).join()).toMatch(/^Still down,.*node-3 on db3 was stopped.*synod node start node-3/);
  expect(summary.filter((line) => line.includes('Stopped on request'))).toHaveLength(1);
  expect(JSON.stringify(incidentDetails(explainIncident(facts)))).toContain('Main effect lasted');
});

test('a detailed incident report starts with what could not be determined only if no cause is known', () => {
  calmDown();
  end(3, 'killed');
  const explanation = { ...explainIncident(facts), notKnown: ['db1 is off.'] };
  expect(JSON.stringify(incidentDetails(explanation))).toMatch(/"What to do".*"Not known"/);
  expect(JSON.stringify(incidentDetails({ ...explanation, causes: [] }))).toMatch(/"Not known".*"Effect"/);
});
