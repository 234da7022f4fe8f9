/** Model-checks the protocol and the recovery: every search must hold, and must fail for each rule that is switched off. */
import { Command, Option } from 'commander';
import { say } from '../../run/test-run.ts';
import { ATTEMPTS_MODEL } from './attempts-searches.ts';
import { LEARNERS_MODEL } from './learners-searches.ts';
import { PAXOS_MODEL } from './paxos-searches.ts';
import { RECOVERY_MODEL } from './recovery-searches.ts';
import { modelObstacle, type Outcome, search } from './spin.ts';

const MODELS = [PAXOS_MODEL, LEARNERS_MODEL, RECOVERY_MODEL, ATTEMPTS_MODEL];
const names = MODELS.flatMap(({ file, searches, controls }) => [
  file,
  ...Object.keys(searches),
  ...Object.keys(controls),
]);
const { only = names, trace = false } = new Command('npm run test:long -- model')
  .description('Checks the models in test/long/model with SPIN. See docs/internals/development.md.')
  .addOption(
    new Option('--only <names...>', 'only these models or searches, or the controls of these rules').choices(names),
  )
  .option('--trace', "also print the steps of each control's counterexample")
  .parse()
  .opts<{ only?: string[]; trace?: boolean }>();

const obstacle = modelObstacle();
if (obstacle !== null) {
  say(obstacle);
  process.exit(1);
}

for (const model of MODELS) {
  const isSelected = (name: string) => only.includes(name) || only.includes(model.file);
  for (const name of Object.keys(model.searches).filter(isSelected)) {
    const outcome = search(model, name);
    report(`${model.file}, search ${name}`, outcome, outcome.kind === 'holds');
  }
  for (const [rule, control] of Object.entries(model.controls)) {
    if (!isSelected(rule)) continue;
    const outcome = search(model, control.search, rule);
    const isExpected = outcome.kind === 'counterexample' && outcome.property === control.breaks;
    report(`${model.file}, without ${rule}`, outcome, isExpected);
  }
}

function report(title: string, outcome: Outcome, isExpected: boolean): void {
  if (!isExpected) process.exitCode = 1;
  const head = `${isExpected ? 'ok  ' : 'FAIL'} ${title}:`;
  switch (outcome.kind) {
    case 'holds':
      return say(`${head} every property holds in all ${outcome.states.toLocaleString('en')} states`);
    case 'incomplete':
      return say(`${head} the search is incomplete\n${outcome.output}`);
    case 'counterexample':
      say(`${head} ${outcome.property} fails`);
      if (trace || !isExpected) for (const step of outcome.steps) say(`       ${step}`);
  }
}
