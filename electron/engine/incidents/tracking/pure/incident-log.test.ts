import { describe, expect, it } from 'vitest';
import type { CauseName } from '../../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { HealthConditionName } from '../../../../../cluster-node/shared/judgement/judge.ts';
import { type ProblemSubject, healthProblemOf } from '../../../../../cluster-node/shared/judgement/health-problem.ts';
import { migrateSymptom } from '../../../migrations/incidents.ts';
import { IncidentLog, presentCausesOf } from './incident-log.ts';
import { trackedSymptomSchema } from './tracked-symptom.ts';

const cluster = { clusterId: 'c-aaaaaaaa', name: 'orders' };
const orders = { ...cluster, id: cluster.clusterId, hostId: null };
const [first, second] = [1, 2].map((number) => ({
  ...cluster,
  id: `n-${number}`,
  name: `node-${number} of orders`,
  hostId: `h-0000000${number}`,
})) as [ProblemSubject, ProblemSubject];

type Spell = readonly [HealthConditionName, ProblemSubject, fromSecond: number, toSecond: number, cause?: CauseName];

function watch(log: IncidentLog, spells: readonly Spell[], [from, to]: readonly [number, number]): IncidentLog {
  for (let at = from; at <= to; at += 1) {
    const troubles = spells
      .filter((spell) => spell[2] <= at && at <= spell[3])
      .map(([condition, subject, , , causeName]) =>
        Object.assign(
          healthProblemOf(condition, subject, { text: ['is', 'was'] }),
          causeName && { causeName, causeNodes: subject.hostId ? [subject.id] : [] },
        ),
      );
    log.change((symptoms) =>
      symptoms.take({ atUnixMs: at * 1000, troubles, isUnknown: () => false, isPlanned: () => false }, 5000),
    );
  }
  return log;
}

const reported = ({ incidents }: IncidentLog) =>
  incidents.map(({ incidentId, title, beganAtUnixMs, endedAtUnixMs, symptoms = [] }) =>
    [`${incidentId} ${title} ${beganAtUnixMs / 1000}-${endedAtUnixMs === null ? '' : endedAtUnixMs / 1000}`]
      .concat(symptoms.map((one) => one.title))
      .join('; '),
  );
const after = (...spells: Spell[]) => reported(watch(new IncidentLog(), spells, [0, 400]));

describe('an incident', () => {
  const outage: Spell[] = [
    ['nodeDown', first, 10, 52],
    ['noMargin', orders, 11, 29],
    ['nodeFrozen', second, 30, 48],
    ['noQuorum', orders, 31, 48],
    ['noLeader', orders, 49, 50],
  ];

  it('groups one outage with its symptoms, starts and ends with the outage, and is described in the past tense afterwards', () => {
    const log = watch(new IncidentLog(), outage, [0, 20]);
    expect(reported(log)).toEqual(['1 node-1 of orders is down 10-; orders tolerates no further failure']);
    expect(reported(watch(log, outage, [21, 40]))).toEqual([
      '1 orders has no quorum 31-; node-1 of orders is down; orders tolerated no further failure; node-2 of orders is frozen',
    ]);
    expect(reported(watch(log, outage, [41, 70]))).toEqual([
      '1 orders had no quorum 31-50; node-1 of orders was down; orders tolerated no further failure; node-2 of orders was frozen',
    ]);
    expect(log.incidents[0]?.text).toBe('was');
    expect(new IncidentLog(log.symptoms.map((one) => trackedSymptomSchema.parse(one))).incidents).toEqual(
      log.incidents,
    );
  });

  it('becomes unread again when it turns into an outage, but not for each new symptom', () => {
    const log = watch(new IncidentLog(), outage, [0, 15]);
    log.mark(log.incidents, () => ({ isRead: true }));
    expect([20, 40].map((to) => watch(log, outage, [to === 20 ? 16 : 21, to]).incidents[0]?.isRead)).toEqual([
      true,
      false,
    ]);
  });

  it('becomes unread again when certificates that were about to expire have expired', () => {
    const spells: Spell[] = [
      ['certificatesExpiring', orders, 0, 20],
      ['certificatesExpired', orders, 21, 60],
    ];
    const log = new IncidentLog();
    const marksAfter = (seconds: readonly [number, number]) => {
      log.mark(log.incidents, () => ({ isRead: true, told: 'beginning' }));
      return watch(log, spells, seconds).incidents.map((one) => `${one.incidentId} ${one.isRead} ${one.told}`);
    };
    watch(log, spells, [0, 8]);
    expect(marksAfter([9, 20])).toEqual(['1 true beginning']);
    expect(marksAfter([21, 22])).toEqual(['1 false nothing']);
    expect(marksAfter([23, 60])).toEqual(['1 true beginning']);
  });

  it('keeps its start and end, but only a limited number of repeats of a symptom', () => {
    const repeated = (condition: HealthConditionName, subject: ProblemSubject, from: number) =>
      Array.from({ length: 50 }, (_, at): Spell => [condition, subject, from + 20 * at, from + 20 * at + 9]);
    const spells: Spell[] = [['noQuorum', orders, 0, 1000], ...repeated('alarm', first, 0)];
    const log = watch(new IncidentLog(), spells, [0, 1010]);
    expect(reported(log)).toEqual([`1 orders had no quorum 0-1000${'; node-1 of orders raised an alarm'.repeat(20)}`]);
    expect(log.symptoms).toHaveLength(21);
    const outages = repeated('noQuorum', orders, 0).map(
      ([condition, , from], at): Spell => [condition, { ...orders, id: String(at % 2) }, from, from + 19],
    );
    const chain = watch(new IncidentLog(), outages, [0, 1010]);
    expect(chain.incidents).toMatchObject([{ incidentId: 1, beganAtUnixMs: 0, endedAtUnixMs: 999_000 }]);
    expect(new IncidentLog(chain.symptoms).incidents).toEqual(chain.incidents);
    expect(chain.symptoms).toHaveLength(40);
  });

  it('does not include a problem that began long before it', () => {
    expect(after(['nodeDown', first, 10, 220], ['noQuorum', orders, 200, 220])).toEqual([
      '2 orders had no quorum 200-220',
      '1 node-1 of orders was down 10-220',
    ]);
    expect(after(['nodeDown', first, 10, 300], ['slowCommits', orders, 200, 220])).toHaveLength(2);
  });

  it('joins outages that follow each other at once, but not those with service between them', () => {
    expect(after(['noQuorum', orders, 10, 20], ['clientsNotServed', orders, 21, 90])).toEqual([
      '1 orders failed to serve clients 10-90; orders had no quorum',
    ]);
    expect(after(['noQuorum', orders, 10, 20], ['clientsNotServed', orders, 25, 90])).toHaveLength(2);
  });

  it('stays a single outage although a dead link and a slow disk change its symptoms', () => {
    const cut: Spell = ['nodeCutOff', first, 10, 49];
    expect(after(cut, ['notCommitting', orders, 12, 22], ['noQuorum', orders, 33, 49])).toEqual([
      '1 orders had no quorum 12-49; node-1 of orders lost contact with the leader; orders did not commit writes',
    ]);
    expect(after(cut, ['notCommitting', orders, 12, 22], ['clientsImpaired', orders, 23, 49])).toHaveLength(1);
    expect(
      after(['nodeCutOff', first, 10, 20], ['slowCommits', orders, 20, 35], ['notCommitting', orders, 35, 49]),
    ).toHaveLength(1);
    expect(
      after(['nodeCutOff', first, 10, 70], ['noQuorum', orders, 12, 22], ['noQuorum', orders, 60, 70]),
    ).toHaveLength(2);
  });

  it('includes problems of its hosts, but not of other hosts or clusters, nor expiring certificates', () => {
    const host = ({ hostId }: ProblemSubject) => ({ id: `${hostId}/disk`, name: 'db', clusterId: null, hostId });
    const beside = (condition: HealthConditionName, subject: ProblemSubject) =>
      after(['nodeDown', first, 10, 30], [condition, subject, 10, 30]).length;
    expect(beside('hostBad', host(first))).toBe(1);
    expect(beside('hostBad', host(second))).toBe(2);
    expect(beside('noMargin', { ...orders, id: 'other', clusterId: 'c-bbbbbbbb' })).toBe(2);
    expect(beside('certificatesExpiring', orders)).toBe(2);
  });

  it('covers both expired certificates and the outage that they cause', () => {
    expect(
      after(
        ['certificatesExpiring', orders, 0, 199],
        ['certificatesExpired', orders, 200, 260],
        ['clientsNotServed', orders, 203, 260],
      ),
    ).toEqual(['1 orders failed to serve clients 203-260; orders had expired certificates']);
  });

  it('is reopened if its problem turns out to have continued while the cluster was not being monitored', () => {
    const log = watch(new IncidentLog(), [['certificatesExpired', orders, 0, 20]], [0, 40]);
    const troubles = [healthProblemOf('certificatesExpired', orders, { text: ['is', 'was'], hasLastedMs: 41_000 })];
    log.change((symptoms) =>
      symptoms.take({ atUnixMs: 41_000, troubles, isUnknown: () => false, isPlanned: () => false }, 5000),
    );
    expect(reported(log)).toEqual(['1 orders has expired certificates 0-']);
  });

  it('from an earlier release keeps its number and its text', () => {
    const kept = watch(new IncidentLog(), outage, [0, 70]).symptoms.map(
      ({ condition: _condition, past: _past, partOf: _partOf, causes: _causes, causeName: _name, ...one }) => one,
    );
    const log = new IncidentLog(kept.map(migrateSymptom));
    expect(log.incidents).toEqual(kept);
    expect(reported(watch(log, [['noMargin', orders, 100, 200]], [100, 110]))[0]).toBe(
      '5 orders tolerates no further failure 100-',
    );
  });
});

it('repeated outages that are each too short for an incident form one incident together, from the first to the last', () => {
  const spells = Array.from({ length: 12 }, (_, at): Spell => ['noQuorum', orders, 20 * at + 10, 20 * at + 12]);
  expect(watch(new IncidentLog(), spells, [0, 80]).incidents).toEqual([]);
  expect(watch(new IncidentLog(), spells, [0, 400]).incidents).toMatchObject([
    { title: 'orders had no quorum on several occasions', beganAtUnixMs: 9000, endedAtUnixMs: 232_000 },
  ]);
});

it("a closed incident is not extended to short problems that are found later in the nodes' recorded metrics", () => {
  const short = [150, 160, 170].map((from): Spell => ['nodeDown', first, from, from + 2]);
  const spells: Spell[] = [['nodeDown', first, 10, 36], ...short];
  const log = watch(new IncidentLog(), spells, [0, 100]);
  log.change((kept) => kept.merge(watch(new IncidentLog(), spells, [0, 500]).symptoms, 500_000));
  expect(reported(log)).toEqual([
    '2 node-1 of orders was down on several occasions 149-172',
    '1 node-1 of orders was down 10-36',
  ]);
});

it('an outage stays in the incident log however often a minor problem recurs', () => {
  const spells: Spell[] = [
    ['noQuorum', orders, 10, 20],
    ['slowCommits', orders, 200, 210],
  ];
  const { symptoms } = watch(new IncidentLog(), spells, [0, 220]);
  const repeats = Array.from({ length: 510 }, (_, at) => {
    const time = (at + 3) * 100_000;
    const times = { beganAtUnixMs: time, seenAtUnixMs: time, endedAtUnixMs: time };
    return trackedSymptomSchema.parse({ ...symptoms[0], ...times, incidentId: at + 3, partOf: at + 3 });
  });
  const kept = reported(new IncidentLog([...symptoms, ...repeats]));
  expect(kept).toHaveLength(501);
  expect(kept.at(-1)).toBe('1 orders had no quorum 10-20');
});

it('a much later outage is not merged into an earlier incident', () => {
  expect(after(['nodeDown', first, 10, 60], ['slowCommits', orders, 58, 84], ['noQuorum', orders, 80, 100])).toEqual([
    '2 orders had no quorum 80-100',
    '1 node-1 of orders was down 10-84; orders committed slowly',
  ]);
});

it.each([
  ['nodeFrozen', 'was frozen'],
  ['nodeCutOff', 'lost contact with the leader'],
] as const)('an incident of brief, repeated problems is titled by the first, %s', (condition, words) => {
  const spells = Array.from({ length: 12 }, (_, at): Spell[] => [
    [condition, first, 20 * at + 10, 20 * at + 11],
    ['nodeCutOff', first, 20 * at + 12, 20 * at + 12],
  ]).flat();
  expect(watch(new IncidentLog(), spells, [0, 235]).incidents[0]?.title).toBe(
    `node-1 of orders ${words} on several occasions`,
  );
});

describe('two frozen nodes that are restarted one after the other', () => {
  const spells: Spell[] = [
    ['nodeFrozen', first, 10, 100, 'paused'],
    ['nodeFrozen', second, 10, 300, 'paused'],
    ['noQuorum', orders, 11, 100, 'paused'],
    ['noQuorum', orders, 101, 104, 'killed'],
    ...[105, 200, 280].map((from): Spell => ['noMargin', orders, from, from + 20]),
  ];

  it('are one incident, which stays open and names the node that is still frozen', () => {
    const log = watch(new IncidentLog(), spells, [0, 190]);
    expect(log.incidents).toMatchObject([
      { title: 'orders had no quorum; node-2 of orders is frozen', endedAtUnixMs: null, servedAgainAtUnixMs: 104_000 },
    ]);
    expect(watch(log, spells, [191, 400]).incidents).toMatchObject([
      { incidentId: 1, title: 'orders had no quorum', endedAtUnixMs: 300_000, cause: { name: 'paused' } },
    ]);
  });

  it("keep the freeze as their incident's cause when the admin console restarts, until the nodes' recorded metrics show another", () => {
    const stored = watch(new IncidentLog(), spells, [0, 102]).symptoms.map((one) => trackedSymptomSchema.parse(one));
    const log = watch(new IncidentLog(stored.map(migrateSymptom)), spells, [103, 120]);
    expect(log.incidents[0]?.cause?.name).toBe('paused');
    log.change((symptoms) => symptoms.correctCause(1, { name: 'memoryPressure', nodes: ['node-1'] }));
    expect(watch(log, spells, [121, 400]).incidents[0]?.cause?.text).toBe('node-1 short of memory');
  });

  it('remain the separate incidents that an earlier release stored, with their causes', () => {
    const stored = watch(new IncidentLog(), spells, [0, 400]).symptoms.map(({ causes: _causes, ...one }) =>
      migrateSymptom(Object.assign(one, { partOf: one.incidentId })),
    );
    const { incidents } = new IncidentLog(stored);
    expect(incidents).toHaveLength(stored.length);
    expect(incidents.find(({ kind }) => kind === 'writesStopped')?.cause?.name).toBe('paused');
  });
});

describe('problems with unrelated causes', () => {
  const stops = (seconds: readonly number[], cause?: CauseName) =>
    seconds.map((at): Spell => (cause ? ['noQuorum', orders, at, at + 3, cause] : ['noQuorum', orders, at, at + 3]));

  it('are not merged into the open incident of a recurring outage', () => {
    const { incidents } = watch(
      new IncidentLog(),
      [
        ...stops([10, 20, 30, 80, 130], 'slowDisk'),
        ['clientsImpaired', orders, 95, 115, 'clientsUnauthorized'],
        ...stops([150, 160, 170, 180]),
        ['nodeSilent', first, 198, 230],
      ],
      [0, 225],
    );
    expect(
      incidents.toReversed().map(({ title, cause, symptoms = [] }) => [title, cause?.name, symptoms.length]),
    ).toEqual([
      ['orders had no quorum on several occasions', 'slowDisk', 0],
      ['orders failed to serve some clients', 'clientsUnauthorized', 0],
      ['orders had no quorum on several occasions', undefined, 0],
      ['node-1 of orders does not respond', undefined, 0],
    ]);
  });

  it('are not combined into one incident about a recurring problem', () => {
    expect(after(...stops([10, 30], 'slowDisk'), ...stops([20, 40], 'linkCut'))).toEqual([]);
    expect(after(...stops([10, 20, 30, 40], 'slowDisk'))).toHaveLength(1);
  });

  it('are not merged into the incident of a node that is down', () => {
    const refused: Spell = ['clientsImpaired', orders, 40, 60, 'clientsUnauthorized'];
    expect(after(['nodeDown', first, 10, 65, 'killed'], refused)).toHaveLength(2);
  });
});

describe('the cause of an incident', () => {
  const causesAfter = (...spells: Spell[]) =>
    watch(new IncidentLog(), spells, [0, 100]).incidents.map(({ cause }) => cause?.text);

  it('names each node that it affected, also one that froze later', () => {
    const frozen: Spell[] = [
      ['nodeFrozen', first, 10, 90, 'paused'],
      ['nodeFrozen', second, 25, 90, 'paused'],
    ];
    expect(causesAfter(...frozen, ['noQuorum', orders, 26, 90])).toEqual(['n-1 and n-2 frozen']);
  });

  it("is not taken from a symptom that cannot have led to the incident's worst symptom", () => {
    const refused: Spell = ['clientsImpaired', orders, 10, 60, 'clientsUnauthorized'];
    expect(causesAfter(refused, ['nodeDown', first, 12, 60])).toEqual([undefined]);
  });

  it('is not taken from a symptom that began later', () => {
    expect(causesAfter(['noQuorum', orders, 10, 60], ['nodeDown', first, 40, 60, 'killed'])).toEqual([undefined]);
  });

  it('is not shown in the cluster status as the cause of a new problem that begins before the incident is closed', () => {
    const spells: Spell[] = [
      ['nodeDown', first, 10, 30, 'diskFailed'],
      ['clientsImpaired', orders, 33, 60],
    ];
    const shownAt = (last: number) => {
      const log = watch(new IncidentLog(), spells, [0, last]);
      let names: string[] = [];
      log.change((symptoms) => (names = presentCausesOf(log.incidents, symptoms).map(({ name }) => name)));
      return names;
    };
    expect([30, 34].map(shownAt)).toEqual([['diskFailed'], []]);
  });
});
