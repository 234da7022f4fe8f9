/** Model-checks the protocol: every search must hold, and must fail for each rule that is switched off. */
import { Command, Option } from 'commander';
import { say } from '../../run/test-run.ts';
import { CONTROLS, SEARCHES } from './searches.ts';
import { modelObstacle, type Outcome, search } from './spin.ts';

const names = [...Object.keys(SEARCHES), ...Object.keys(CONTROLS)];
const { only = names, trace = false } = new Command('npm run test:long -- model')
  .description('Checks test/long/model/paxos.pml with SPIN. See docs/internals/development.md.')
  .addOption(new Option('--only <names...>', 'only these searches, or the controls of these rules').choices(names))
  .option('--trace', "also print the steps of each control's counterexample")
  .parse()
  .opts<{ only?: string[]; trace?: boolean }>();

const obstacle = modelObstacle();
if (obstacle !== null) {
  say(obstacle);
  process.exit(1);
}

for (const [name, bounds] of Object.entries(SEARCHES)) {
  if (!only.includes(name)) continue;
  const outcome = search(bounds);
  report(`search ${name}`, outcome, outcome.kind === 'holds');
}
for (const [rule, control] of Object.entries(CONTROLS)) {
  if (!only.includes(rule)) continue;
  const outcome = search(SEARCHES[control.search], rule);
  report(`without ${rule}`, outcome, outcome.kind === 'counterexample' && outcome.property === control.breaks);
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
