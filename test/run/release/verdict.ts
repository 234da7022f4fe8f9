/** Runs the stages of a release, and closes with one line for each, which names its commits, and one verdict. */
import { countsOf, noticeLines, problemLines, recordCleanUp } from '../results/resume.ts';
import type { Summary, TreeResults } from '../results/tree-results.ts';
import { type CleanUp, say } from '../test-run.ts';

export interface Stage {
  readonly name: string;
  /** The names of its results. Without any, this tree does not need the stage. */
  readonly steps: readonly string[];
  /** What the stage covers, or why it is not needed. */
  readonly about: string;
  /** Why it cannot run on this machine. null: it can. */
  obstacle?(): string | null;
  /** Runs those of `steps` that have not passed. Stages that share this function run together. */
  readonly resume: (results: TreeResults, steps: readonly string[]) => Promise<void>;
}

type StageOutcome = 'passed' | 'FAILED' | 'not run' | 'not needed';

/** Runs the `chosen` stages, but judges all. Says whether the tree can be released. */
export async function runRelease(
  results: TreeResults,
  stages: readonly Stage[],
  { chosen, cleanUp }: { readonly chosen: readonly Stage[]; readonly cleanUp: CleanUp },
): Promise<boolean> {
  const due = stages.filter((stage) => results.pending(stage.steps).length > 0 && chosen.includes(stage));
  for (const [resume, together] of Map.groupBy(due, (stage) => stage.resume)) {
    const steps: string[] = [];
    say('');
    for (const stage of together) {
      say(`=== ${stage.name}: ${stage.about}`);
      const detail = stage.obstacle?.() ?? null;
      if (detail === null) steps.push(...stage.steps);
      else results.add(...results.pending(stage.steps).map((name) => ({ name, outcome: 'notRun' as const, detail })));
    }
    if (steps.length > 0) await resume(results, steps);
  }
  const ofCleanUp = await recordCleanUp(results, cleanUp);
  const ofStages = results.summarize(stages.flatMap(({ steps }) => steps));
  const all = { ...ofStages, failures: [...ofStages.failures, ...ofCleanUp] };
  for (const line of ['', ...problemLines(all), ...noticeLines(results, all), '']) say(line);
  const width = Math.max(...stages.map(({ name }) => name.length));
  const outcomes = new Set<StageOutcome>();
  for (const { name, steps, about } of stages) {
    const summary = results.summarize(steps);
    const outcome = steps.length === 0 ? 'not needed' : outcomeOf(summary);
    const [only] = [...summary.failures, ...summary.notRun, ...summary.passed];
    const detail = steps.length > 1 ? countsOf(summary) : only?.detail || about;
    const commits = results.commitsOf(outcome === 'FAILED' ? summary.failures : summary.passed).join(', ');
    say(`${name.padEnd(width)}  ${outcome.padEnd(10)}  ${detail}${commits && ` (on ${commits})`}`);
    outcomes.add(outcome);
  }
  const isFailed = all.failures.length > 0;
  const isComplete = !outcomes.has('not run') && !results.isIncomplete;
  if (isFailed) say('Verdict: FAILED. This tree cannot be released.');
  else if (!isComplete)
    say('Verdict: INCOMPLETE. Run "npm run test:release" again, as root after "npm run test:setup".');
  else say('Verdict: PASSED. This tree can be released.');
  return isComplete && !isFailed;
}

function outcomeOf({ failures, notRun }: Summary): StageOutcome {
  if (failures.length > 0) return 'FAILED';
  return notRun.length > 0 ? 'not run' : 'passed';
}
