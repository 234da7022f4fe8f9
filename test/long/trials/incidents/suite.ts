/**
 * `npm run test:long -- incidents [--json] [--seed S] [--count N] [--only WORD,…] [--console open|closed] [--labs N] [--out DIR] [--keep-all] [--no-advice] [--drills]`
 * `npm run test:long -- incidents --again DIR [--json] [--only WORD,…]`
 *
 * Makes N incidents (one of each kind) on three hosts of the lab, which needs root, half of them while no console is open.
 * etcd's Go client calls every node meanwhile, and its record is the judge. The seed chooses order, targets, moments and
 * strength; the default is a random one. `--only` takes the kinds whose name has one of the words: `ops-` takes the
 * twenty that last long enough for alerts. `--labs` shares the incidents among that many labs, which run side by side.
 *
 *   statusRight        of statusJudged, with an open console: from 15 s on, the exit code was 4 in an outage, else as the kind expects
 *   alertRight         a webhook got one critical alert and its resolution for an outage of over 15 s, and none without an outage
 *   causeRight         as explained; causeWrong: a wrong node, or a wrong reason instead of the true one; causeNone: the rest
 *   explained          each true cause is listed with exactly its nodes
 *   wrongBlame         a cause names a node that nothing was done to
 *   onlyStarved        those of wrongBlame that are right but for nodes named as starved of CPU: the machine may be busy
 *   greenWhileFailing  every put through some node failed for 10 s, and the health was ok, or no incident was found afterwards
 *   redWhileServing    health or an incident said "stopped" for 5 s in which puts were acknowledged
 *   miscounted         more than one incident was opened, none for a failing client, or one for something harmless
 *   ineffective        the client should have failed and did not
 *   broken             the trouble could not be made or healed; the run goes on with a new lab
 *
 * Before a trouble is healed, the console is opened and the first command that the status and the explanation each advise
 * is run. `--no-advice` and `--drills` leave that out. The run fails if any advice is harmful or invalid.
 *
 *   adviceRun          a command was run; adviceChanges: one that changes the cluster; adviceManual: Synod cannot run a step
 *   harmfulAdvice      the client failed more after a command than before it
 *   invalidAdvice      the command line rejected a command that Synod had printed
 *
 * `--drills` makes 20 incidents of the kinds whose cause has a fault. After each, it runs the drill that Synod writes from it.
 *
 *   sameCause          the explanation of the drill lists each true cause of the incident with its node
 *   nearDrill          the simulator's write gap is within a factor of two of the real drill's
 *   nearIncident       and of the incident's, as the Go client saw it; shorter gaps than its 400 ms between puts count as 400 ms
 *
 * Each miss is kept with its bundle in `--out` (a temporary folder); with `--keep-all`, every incident. `--again` judges what
 * today's rules make of such a folder, and needs no lab. Run it on a quiet machine: the hosts share its CPUs and its disk,
 * and a node that other programs starve is named as starved.
 */
import { randomInt } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect, parseArgs } from 'node:util';
import { Random } from '../../../../cluster-node/shared/basics/random.ts';
import { labObstacle } from '../../../lab/obstacle.ts';
import { isLasting } from './advice.ts';
import { type Drilled, describeDrilled, drillOf, hasFault } from './drilled.ts';
import { keep, keptIn } from './kept.ts';
import { type Kind, kinds } from './kinds.ts';
import { describe, FLAWS, isMiss, type Result, resultOf } from './result.ts';
import { Testbed } from './testbed.ts';
import { makeTrial, type Plan, type Trial } from './trial.ts';
import { buildLoad, goObstacle } from '../../../bench/load/program.ts';

/** An explanation compares with the preceding 15 s, which must not include the installation. */
const WARM_UP_MS = 16_000;
const DRILLED_INCIDENTS = 20;

const options = {
  json: { type: 'boolean' },
  seed: { type: 'string' },
  count: { type: 'string' },
  only: { type: 'string' },
  console: { type: 'string' },
  labs: { type: 'string' },
  out: { type: 'string' },
  'keep-all': { type: 'boolean' },
  'no-advice': { type: 'boolean' },
  drills: { type: 'boolean' },
  again: { type: 'string' },
} as const;

export async function benchIncidents(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  const seed = Number(values.seed ?? randomInt(2 ** 31));
  const chosen = kinds
    .filter((kind) => !values.drills || hasFault(kind))
    .filter(({ name }) => (values.only ?? '').split(',').some((word) => name.includes(word)));
  const count = Number(values.count ?? (values.drills ? Math.min(DRILLED_INCIDENTS, chosen.length) : chosen.length));
  const labs = Number(values.labs ?? 1);
  const refusal = refusalOf({ ...values, labs, seed, count, chosen });
  if (refusal !== null) {
    process.stderr.write(`${refusal}\n`);
    process.exitCode = 2;
    return;
  }
  const report = new Report(values.json ? process.stderr : process.stdout);
  if (values.again === undefined) {
    report.say(`seed ${seed}`);
    const folder = values.out ?? join(tmpdir(), `synod-incidents-${seed}`);
    const followsAdvice = !values['no-advice'] && !values.drills;
    const plans = plansOf(chosen, { count, followsAdvice, random: new Random(seed), console: values.console });
    await buildLoad();
    const queue = plans.entries();
    const settings = {
      prefix: join(folder, String(seed)),
      keepsAll: values['keep-all'] === true,
      drills: values.drills === true,
    };
    await Promise.all(Array.from({ length: labs }, () => makeAll(queue, report, settings)));
  } else
    for await (const trial of keptIn(values.again))
      if (chosen.some(({ name }) => name === trial.kind)) report.add(trial);
  if (report.results.some(({ harmfulAdvice, invalidAdvice }) => harmfulAdvice || invalidAdvice)) process.exitCode = 1;
  const figures = { ...report.figures(), seed };
  const inWords = Object.entries(figures)
    .map((figure) => figure.join(' '))
    .join(', ');
  process.stdout.write(
    `${values.json ? JSON.stringify({ ...figures, results: report.results, drills: report.drills }) : inWords}\n`,
  );
}

function refusalOf(given: {
  seed: number;
  count: number;
  labs: number;
  chosen: readonly Kind[];
  console?: string;
  again?: string;
  drills?: boolean;
}) {
  const { seed, count, chosen } = given;
  if (!Number.isSafeInteger(seed)) return '--seed takes a whole number';
  if (chosen.length === 0) return `--only matches none of: ${kinds.map(({ name }) => name).join(', ')}`;
  if (!Number.isInteger(count) || count < 1 || count > 200) return '--count takes a whole number from 1 to 200';
  if (!Number.isInteger(given.labs) || given.labs < 1 || given.labs > 8)
    return '--labs takes a whole number from 1 to 8';
  if (![undefined, 'open', 'closed'].includes(given.console)) return '--console takes open or closed';
  if (given.drills && given.again !== undefined) return '--drills needs a lab, so it does not go with --again';
  return given.again === undefined ? (labObstacle() ?? goObstacle()) : null;
}

/** Half of the incidents get a closed console, as far as their kinds allow. */
function plansOf(
  chosen: readonly Kind[],
  given: { count: number; followsAdvice: boolean; random: Random; console: string | undefined },
): Plan[] {
  const { count, followsAdvice, random } = given;
  const plans = Array.from({ length: Math.ceil(count / chosen.length) }, () => random.shuffled(chosen))
    .flat()
    .slice(0, count)
    .map((kind) => ({ kind, followsAdvice, console: kind.console ?? given.console, random: random.fork() }));
  const missing = Math.ceil(count / 2) - plans.filter((plan) => plan.console === 'closed').length;
  const free = random.shuffled(plans.filter((plan) => plan.console === undefined));
  const closed = new Set(free.slice(0, Math.max(0, missing)));
  return plans.map((plan) => ({ ...plan, isConsoleClosed: plan.console === 'closed' || closed.has(plan) }));
}

/** Runs one lab. Other labs may take plans from the same queue. */
async function makeAll(
  queue: Iterable<[number, Plan]>,
  report: Report,
  { prefix, keepsAll, drills }: { prefix: string; keepsAll: boolean; drills: boolean },
) {
  let testbed: Testbed | null = null;
  try {
    for (const [at, plan] of queue) {
      try {
        const { hasSlowCables = false, laterWarning } = plan.kind;
        if (testbed === null || hasSlowCables) {
          await testbed?.down();
          testbed = await Testbed.start({}, { spareHosts: plan.followsAdvice ? 1 : 0, hasSlowCables });
          await warmUp(testbed);
        }
        const trial = await makeTrial(testbed, plan);
        if (isMiss(report.add(trial)) || keepsAll) {
          const path = `${prefix}-${String(at + 1).padStart(2, '0')}-${trial.kind}`;
          await keep(testbed, trial, path);
          report.say(`   kept: ${path}.incident`);
        }
        if (drills) report.addDrilled(await drillOf(testbed, trial));
        if (laterWarning === undefined && !hasSlowCables && !trial.advice?.some(isLasting)) continue;
      } catch (error) {
        report.addBroken(plan.kind, error);
      }
      await testbed?.down();
      testbed = null;
    }
  } finally {
    await testbed?.down();
  }
}

async function warmUp(testbed: Testbed): Promise<void> {
  await testbed.whole();
  await testbed.connectPager();
  await testbed.witness.served();
  await sleep(WARM_UP_MS);
}

class Report {
  readonly results: Result[] = [];
  readonly drills: Drilled[] = [];
  readonly #out: NodeJS.WritableStream;
  #broken = 0;

  constructor(out: NodeJS.WritableStream) {
    this.#out = out;
  }

  say(text: string): void {
    this.#out.write(`${text}\n`);
  }

  add(trial: Trial): Result {
    const result = resultOf(trial);
    this.say(`${this.results.push(result) + this.#broken}. ${describe(trial, result).join('\n')}`);
    return result;
  }

  addDrilled(drilled: Drilled): void {
    this.drills.push(drilled);
    this.say(describeDrilled(drilled));
  }

  addBroken({ name }: Kind, error: unknown): void {
    this.#broken += 1;
    this.say(`${this.results.length + this.#broken}. broken: ${name}: ${inspect(error)}`);
  }

  figures() {
    const { results, drills } = this;
    const counted = (holds: (result: Result) => boolean) => results.filter(holds).length;
    return {
      incidents: results.length + this.#broken,
      kinds: new Set(results.map(({ kind }) => kind)).size,
      consoleClosed: counted(({ consoleClosed }) => consoleClosed),
      statusJudged: counted(({ statusRight }) => statusRight !== null),
      statusRight: counted(({ statusRight }) => statusRight === true),
      alertRight: counted(({ alertRight }) => alertRight),
      causeRight: counted(({ cause }) => cause === 'right'),
      causeNone: counted(({ cause }) => cause === 'none'),
      causeWrong: counted(({ cause }) => cause === 'wrong'),
      explained: counted(({ outcome }) => outcome === 'explained'),
      wrongBlame: counted(({ outcome }) => outcome === 'wrongBlame'),
      onlyStarved: counted(({ onlyStarved }) => onlyStarved),
      unknown: counted(({ outcome }) => outcome === 'unknown'),
      adviceRun: counted(({ adviceRun }) => adviceRun),
      adviceChanges: counted(({ adviceChanges }) => adviceChanges),
      adviceManual: counted(({ adviceManual }) => adviceManual),
      ...Object.fromEntries(FLAWS.map((flaw) => [flaw, counted((result) => result[flaw])])),
      ...(drills.length > 0 && {
        drilled: drills.length,
        sameCause: drills.filter(({ sameCause }) => sameCause).length,
        nearDrill: drills.filter(({ nearDrill }) => nearDrill).length,
        nearIncident: drills.filter(({ nearIncident }) => nearIncident).length,
      }),
      broken: this.#broken,
      slowestAnswerMs: Math.max(0, ...results.map(({ answerMs }) => answerMs)),
    };
  }
}
