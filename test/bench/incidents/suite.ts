/**
 * `npm run bench -- incidents [--json] [--seed S] [--count N] [--only WORD]`
 *
 * Makes N incidents (40) on three hosts of the lab, which needs root, and asks the engine to explain each. The seed chooses
 * order, targets, moments, strength and load, and whether the console is closed meanwhile; the default is a random one.
 * `--only` takes the kinds whose name has that word. Run it on a quiet machine: the hosts share its CPUs and its disk, and
 * a node that other programs starve is named as starved.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Random } from '../../../cluster-node/basics/random.ts';
import { startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { judge } from './judge.ts';
import { startLoad, Testbed, type TestbedNode } from './testbed.ts';
import { type Setting, type Trouble, troubles } from './troubles.ts';

type Role = 'leader' | 'follower' | 'any';
/** Troubles at the same time, each on another node. */
type Kind = readonly (readonly [keyof typeof troubles, Role])[];

const kinds: readonly Kind[] = [
  ...(
    [
      'kill',
      'stop',
      'sigstop',
      'starve',
      'oneWay',
      'lossy',
      'fullDisk',
      'reboot',
      'outOfMemory',
      'snapshot',
      'burst',
      'clockStep',
    ] as const
  ).map((name): Kind => [[name, 'any']]),
  [['slowDisk', 'leader']],
  [['slowDisk', 'follower']],
  [
    ['slowDisk', 'follower'],
    ['slowDisk', 'follower'],
  ],
  [
    ['starve', 'follower'],
    ['starve', 'follower'],
  ],
  [
    ['slowDisk', 'follower'],
    ['stop', 'follower'],
  ],
  [
    ['sigstop', 'leader'],
    ['kill', 'follower'],
  ],
  [
    ['oneWay', 'any'],
    ['slowDisk', 'any'],
  ],
  [
    ['clockStep', 'any'],
    ['sigstop', 'any'],
  ],
];
const nameOf = (kind: Kind) =>
  kind.map(([trouble, role]) => (role === 'any' ? trouble : `${trouble}@${role}`)).join('+');

/** Keeps the last samples of one incident out of the period of the next. */
const CALM_MS = 2000;

export async function benchIncidents(args: readonly string[]): Promise<void> {
  const options = {
    json: { type: 'boolean' },
    seed: { type: 'string' },
    count: { type: 'string' },
    only: { type: 'string' },
  } as const;
  const { values } = parseArgs({ args: [...args], options });
  const seed = Number(values.seed ?? randomInt(2 ** 31));
  const count = Number(values.count ?? 40);
  const chosen = kinds.filter((kind) => nameOf(kind).includes(values.only ?? ''));
  const refusal = refusalOf(seed, count, chosen);
  if (refusal !== null) {
    process.stderr.write(`${refusal}\n`);
    process.exitCode = 2;
    return;
  }
  const out = values.json ? process.stderr : process.stdout;
  out.write(`seed ${seed}\n`);
  const random = new Random(seed);
  const order = Array.from({ length: Math.ceil(count / chosen.length) }, () => random.shuffled(chosen))
    .flat()
    .slice(0, count);
  await using lab = await startLab({ hosts: Array.from({ length: 3 }, () => ({ dataDiskMiB: 1024 })) });
  await using testbed = new Testbed(lab);
  await testbed.provision();
  const results: Awaited<ReturnType<typeof makeIncident>>[] = [];
  for (const kind of order) {
    const result = await makeIncident(testbed, kind, random.fork());
    results.push(result);
    const closed = result.consoleClosed ? ', console closed' : '';
    out.write(
      `${results.length}. ${result.outcome}: ${result.kind} on ${result.nodes.join(', ')}${closed}\n   ${result.sentence}\n`,
    );
  }
  const counted = (outcome: string) => results.filter((result) => result.outcome === outcome).length;
  const slowestAnswerMs = Math.max(...results.map(({ answerMs }) => answerMs));
  const figures = {
    incidents: count,
    explained: counted('explained'),
    wrongBlame: counted('wrongBlame'),
    unknown: counted('unknown'),
    slowestAnswerMs,
    seed,
  };
  const inWords = Object.entries(figures)
    .map((figure) => figure.join(' '))
    .join(', ');
  process.stdout.write(`${values.json ? JSON.stringify({ ...figures, results }) : inWords}\n`);
}

function refusalOf(seed: number, count: number, chosen: readonly Kind[]): string | null {
  if (!Number.isSafeInteger(seed)) return '--seed takes a whole number';
  if (!Number.isInteger(count) || count < 1 || count > 200) return '--count takes a whole number from 1 to 200';
  if (chosen.length === 0) return `--only matches none of: ${kinds.map(nameOf).join(', ')}`;
  return labObstacle();
}

async function makeIncident(testbed: Testbed, kind: Kind, random: Random) {
  const parts = cast(kind, { nodes: testbed.nodes, leader: await testbed.whole(), random });
  const consoleClosed = random.chance(0.3);
  const stops = testbed.nodes.map((node) =>
    startLoad(node, { writers: 1, restMs: random.integer(50, 150), valueBytes: random.integer(16, 1024) }),
  );
  try {
    for (const { trouble, setting } of parts) await trouble.prepare?.(setting);
    if (consoleClosed) await testbed.closeConsole();
    await sleep(CALM_MS);
    const fromUnixMs = Date.now();
    await Promise.all(
      parts.map(({ trouble, setting }) => sleep(random.integer(0, 800)).then(() => trouble.run(setting))),
    );
    const toUnixMs = Date.now();
    // Opening the console starts three agents, which takes the machine's CPUs for a moment.
    if (consoleClosed) await sleep(1000);
    await testbed.whole();
    const askedMs = performance.now();
    const explanation = await (await testbed.console()).causes.explain({
      clusterId: testbed.clusterId,
      fromUnixMs,
      toUnixMs,
    });
    const truths = parts.map(({ trouble, setting }) => ({
      cause: trouble.cause,
      nodeIds: trouble.isNoHostsFault ? [] : [setting.node.nodeId],
    }));
    return {
      kind: nameOf(kind),
      nodes: parts.map(({ setting }) => setting.node.name),
      consoleClosed,
      outcome: judge(explanation, truths),
      answerMs: Math.round(performance.now() - askedMs),
      sentence: explanation.sentence,
      causes: explanation.causes.map(({ text }) => text),
    };
  } finally {
    await Promise.all(stops.map((stop) => stop()));
  }
}

/** Gives each trouble of the kind a node of its own. */
function cast(
  kind: Kind,
  { nodes, leader, random }: { nodes: readonly TestbedNode[]; leader: TestbedNode; random: Random },
) {
  const free = new Set(nodes);
  const lastsMs = random.integer(3500, 5500);
  return kind.map(([name, role]): { trouble: Trouble; setting: Setting } => {
    const node = random.pick([...free].filter((one) => role === 'any' || (role === 'leader') === (one === leader)));
    free.delete(node);
    const others = nodes.filter((one) => one !== node);
    return { trouble: troubles[name], setting: { node, others, random: random.fork(), last: () => sleep(lastsMs) } };
  });
}
