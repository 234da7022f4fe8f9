/** The file of a drill (docs/operating/drills.md). It is YAML, because people write it by hand and put comments into it. */

import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Role } from '../../../contract/model/person.ts';
import { type AbortCondition, abortConditionsOf, readAbortConditions } from './aborts.ts';
import { type AppProbe, probeExpectationOf, readAppProbes } from './app-probes.ts';
import { DrillFileSection } from './entries.ts';
import { type ExpectationRule, readExpectations } from './expectations.ts';
import { type DrillLoad, readDrillLoad } from './load.ts';
import type { DrillStep } from './actions.ts';
import { abridgeCommand, readCustomFaultCommand } from './custom-fault.ts';
import { DEFAULT_CLUSTER_TIMING, type ClusterTiming, DEFAULT_THINK_MS, meanThinkTimeMs } from './pace.ts';
import { drillStepKinds } from './steps.ts';

export interface Drill {
  readonly name: string;
  readonly about: string;
  /** Repetitions are expanded. */
  readonly steps: readonly DrillStep[];
  readonly probes: readonly AppProbe[];
  readonly load: DrillLoad | null;
  readonly expect: readonly ExpectationRule[];
  /** Includes the time budget. */
  readonly aborts: readonly AbortCondition[];
  readonly budgetMs: number;
  /** A writer's mean pause between two rounds. */
  readonly thinkMs: number;
  /** Two more clients compete for a lock. */
  readonly usesLock: boolean;
}

export const drillFileKeys = [
  'name',
  'about',
  'steps',
  'load',
  'probes',
  'expect',
  'abort',
  'budget',
  'think time',
] as const;

const NAME = /^[a-z0-9][a-z0-9-]{0,62}$/;
const MAX_STEPS = 300;
const DEFAULT_BUDGET_MS = 5 * 60_000;
const MIN_THINK_MS = 10;

/** `source`: name of the file in error messages. `pace`: the cluster's timing. Throws FailureError `drillInvalid`. */
export function parseDrill(text: string, source: string, pace: ClusterTiming = DEFAULT_CLUSTER_TIMING): Drill {
  const file = DrillFileSection.ofFile(text, source).allowOnly(drillFileKeys);
  const name = file.text('name');
  if (!NAME.test(name))
    file.refuse('name', 'a drill needs a "name" of lower-case letters, digits and "-", such as leader-alone.');
  const written = readSteps(file);
  // The end of a drill heals everything, so a fault in the last step would have almost no effect.
  const steps = [written, written.at(-1)?.waitForEnd ?? []]
    .flat()
    .map((step, at) => Object.assign({}, step, { name: `${at + 1}. ${step.name}` }));
  const budgetMs = file.has('budget') ? file.time('budget', 1000).toMs : DEFAULT_BUDGET_MS;
  const think = file.has('think time') ? file.time('think time', MIN_THINK_MS, DEFAULT_THINK_MS) : null;
  const usesLock = steps.some(({ verb }) => verb === 'pause client');
  const probes = readAppProbes(file);
  const expect = [...readExpectations(file, { usesLock, pace, budgetMs }), ...probes.map(probeExpectationOf)];
  const aborts = [...probes.flatMap(abortConditionsOf), ...readAbortConditions(file, budgetMs)];
  return {
    name,
    about: file.text('about'),
    steps,
    load: readDrillLoad(file, budgetMs),
    probes,
    expect,
    aborts,
    budgetMs,
    thinkMs: meanThinkTimeMs(budgetMs, think?.toMs),
    usesLock,
  };
}

/**
 * Besides some steps, a probe with an address of its own needs an admin, because the engine's computer would ask it,
 * and may reach more than its users do.
 */
export function roleForDrill({ steps, probes }: Drill): Role {
  const isOrdinary =
    steps.every(({ verb }) => drillStepKinds[verb]?.role === 'operator') &&
    probes.every(({ question }) => question.kind === 'promql' && question.server === null);
  return isOrdinary ? 'operator' : 'admin';
}

interface WrittenStep extends DrillStep {
  /** A step that waits as long as this step's fault lasts. null: it injects none. */
  readonly waitForEnd: DrillStep | null;
}

function readSteps(within: DrillFileSection): WrittenStep[] {
  const steps: WrittenStep[] = [];
  for (const given of within.list('steps', 'a step must have entries such as "wait: 2 s".')) {
    const repeats = given.has('repeat');
    const once = repeats ? readSteps(given.allowOnly(['repeat', 'steps'])) : [readStep(given)];
    for (let left = repeats ? given.count('repeat', 1, MAX_STEPS) : 1; left > 0; left--) steps.push(...once);
    if (steps.length > MAX_STEPS)
      given.refuse('repeat', `a drill can have at most ${MAX_STEPS} steps, including repetitions.`);
  }
  return steps;
}

function readStep(given: DrillFileSection): WrittenStep {
  const [found, second] = Object.entries(drillStepKinds).filter(([verb]) => given.has(verb));
  if (found === undefined)
    return given.allowOnly([...Object.keys(drillStepKinds), 'repeat']).refuse('', 'a step is empty.');
  const [verb, kind] = found;
  if (second) given.refuse(second[0], `"${verb}" and "${second[0]}" are two steps: start each step with "-".`);
  const known = kind.settings.map(({ name }) => name);
  given.allowOnly([verb, ...known]);
  const command = verb === 'run' ? readCustomFaultCommand(given) : null;
  const settings = known.filter((key) => given.has(key) && key !== 'undo');
  const words = settings.map((key) => `${key === 'for' ? '' : ','} ${key} ${given.text(key)}`);
  return {
    verb,
    name: `${verb} ${command ? abridgeCommand(command.run) : given.text(verb)}${words.join('')}`,
    ...(command && { command }),
    line: given.line,
    plan: kind.read(given, verb),
    waitForEnd: waitForEnd(given),
  };
}

function waitForEnd(given: DrillFileSection): DrillStep | null {
  if (!given.has('for')) return null;
  const ms = given.time('for', 0).toMs;
  return { verb: 'wait', name: `wait ${formatDuration(ms)}`, line: given.line, plan: () => ({ kind: 'wait', ms }) };
}
