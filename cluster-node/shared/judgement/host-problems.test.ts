import { expect, it } from 'vitest';
import type { HardwareReadings } from '../contract/host/hardware.ts';
import {
  cpuProblems,
  type HostProblem,
  temperatureProblems,
  hostHealthProblems,
  memoryErrorProblems,
  raidProblems,
  usedRatioOf,
  diskSpaceProblems,
} from './host-problems.ts';

type Found<Part extends keyof HardwareReadings> = Partial<HardwareReadings[Part]['found'][number]>;

const worst = (reasons: readonly HostProblem[]) => reasons.map(({ level }) => level).join() || 'ok';
const nothing = { found: [], unknown: null };
const bare: HardwareReadings = { temperatures: nothing, memory: nothing, raids: nothing };

it("a host's used disk space is a warning from 85 % and its used inodes from 90 %, and both are rated bad from 97 %", () => {
  const disk = { mountPoint: '/', totalBytes: 100, freeBytes: 100, inodesTotal: 100, inodesFree: 100 };
  const levels = ['ok', 'warn', 'warn', 'bad'];
  expect([16, 15, 4, 3].map((freeBytes) => worst(diskSpaceProblems({ ...disk, freeBytes })))).toEqual(levels);
  expect([11, 10, 4, 3].map((inodesFree) => worst(diskSpaceProblems({ ...disk, inodesFree })))).toEqual(levels);
});

it("the used share of a host's resource is unknown if a reading is missing or the total is 0, and otherwise lies between 0 and 1", () => {
  expect([usedRatioOf(null, 1), usedRatioOf(1, null), usedRatioOf(0, 0)]).toEqual([null, null, null]);
  expect([usedRatioOf(4, 1), usedRatioOf(4, 5), usedRatioOf(4, -1)]).toEqual([0.75, 0, 1]);
});

it.each<[Found<'raids'>, string, string?]>([
  [{}, 'ok'],
  [{ disks: null, working: 1 }, 'ok'],
  [{ working: null }, 'ok'],
  [{ isActive: false }, 'bad', 'It is not active.'],
  [{ working: 1 }, 'bad', '1 of 2 disks are working.'],
  [{ working: 1, action: 'check' }, 'bad', '1 of 2 disks are working; check.'],
  [{ working: 1, action: 'resync' }, 'bad', '1 of 2 disks are working; resync.'],
  [{ working: 1, action: 'recovery' }, 'warn', '1 of 2 disks are working; recovery.'],
  [{ working: 1, action: 'recovery', progressRatio: 0.5 }, 'warn', '1 of 2 disks are working; recovery, 50 % done.'],
])('a RAID array whose status differs from a healthy one by %j has the health level %s', (change, level, text) => {
  const raid = { name: 'md0', level: 'raid1', isActive: true, disks: 2, working: 2, action: null, progressRatio: null };
  const reasons = raidProblems({ ...bare, raids: { ...nothing, found: [{ ...raid, ...change }] } });
  expect([worst(reasons), reasons[0]?.text]).toEqual([level, text]);
  for (const { nextStep } of reasons) expect(nextStep.includes('mdadm')).toBe(level === 'bad');
});

it.each<[Found<'memory'>, string, string?]>([
  [{}, 'ok'],
  [{ corrected: 1 }, 'warn', 'Replace the memory module (mc0).'],
  [
    { uncorrected: 1, modules: [{ label: 'A1', corrected: 0, uncorrected: 1 }] },
    'bad',
    'Replace the memory module (A1).',
  ],
])('a memory controller with the ECC error counts %j has the health level %s', (change, level, nextStep) => {
  const found = [{ name: 'mc0', corrected: 0, uncorrected: 0, modules: [], ...change }];
  const reasons = memoryErrorProblems({ ...bare, memory: { ...nothing, found } });
  expect([worst(reasons), reasons[0]?.nextStep]).toEqual([level, nextStep]);
});

it("a host's temperature sensor causes a warning from 10 degrees below its critical temperature, if it has one", () => {
  const levelAt = (celsius: number, criticalCelsius: number | null = 90) =>
    worst(
      temperatureProblems({
        ...bare,
        temperatures: { ...nothing, found: [{ sensor: 'cpu', celsius, criticalCelsius }] },
      }),
    );
  expect([levelAt(79), levelAt(80), levelAt(89), levelAt(90), levelAt(90, null)]).toEqual([
    'ok',
    'warn',
    'warn',
    'bad',
    'ok',
  ]);
});

it('hardware readings that a host cannot provide cause no health problem', () => {
  expect([raidProblems(null), memoryErrorProblems(null), temperatureProblems(null)]).toEqual([[], [], []]);
});

it('each unhealthy component of a host is reported as one health problem', () => {
  const reason = (level: HostProblem['level'], subject: string, text: string) => ({
    level,
    subject,
    text,
    nextStep: 'Mend it.',
  });
  const reasons = [
    reason('bad', 'memory', 'One.'),
    reason('warn', 'disk /', 'Two.'),
    reason('bad', 'memory', 'Three.'),
  ];
  expect(hostHealthProblems({ id: 'h-1', name: 'db1', clusterId: null, hostId: 'h-1' }, reasons)).toMatchObject([
    {
      key: expect.stringMatching(/\/h-1\/memory$/),
      title: expect.stringMatching(/^db1 .*: memory$/),
      text: 'One. Mend it. Three. Mend it.',
      past: { title: expect.stringMatching(/^db1 .*: memory$/), text: 'The report was: “One. Three.”' },
    },
  ]);
});

it.each([
  ['one busy second', 1, 0.3, []],
  ['a load that has ended', 0.5, 8, []],
  ['a lasting load', 1, 4, ['100 % of it is in use.']],
])(
  'on a host without Linux pressure stall figures, high CPU use is a problem only if it lasts: %s',
  (_, cpuRatio, load1, texts) => {
    const pressure = { cpu: null, memory: null, io: null };
    expect(cpuProblems({ cpuRatio, load1, cpuCount: 8, pressure }).map(({ text }) => text)).toEqual(texts);
  },
);
