/** `node resumable.ts TREE system|release [STAGE…]`: the two resumable commands, on sample tests and with the results of TREE. */
import { runRelease, type Stage } from '../release/verdict.ts';
import { resumeScript, resumeTestFiles } from '../results/resume.ts';
import { runSystemTests } from '../results/system-run.ts';
import { TreeResults } from '../results/tree-results.ts';
import { testRun } from '../test-run.ts';

const [tree = '', command, ...names] = process.argv.slice(2);
const results = new TreeResults(tree);
const files = ['passes', 'troubled'].map((name) => `test/run/samples/${name}.sample.ts`);
const options = ['--config=test/run/samples/vitest.config.ts', '--maxWorkers=2'];
const trouble = process.env['TROUBLE'];
const stages: Stage[] = [
  { name: 'tests', about: 'two files', steps: files, resume: () => resumeTestFiles(results, files, { options }) },
  {
    name: 'script',
    about: 'one script',
    steps: ['seeds'],
    obstacle: () => (trouble === 'obstacle' ? 'spin is not installed' : null),
    resume: () => resumeScript(results, 'seeds', ['-e', `process.exit(${Number(trouble === 'exits')})`]),
  },
  { name: 'model', about: 'nothing has changed', steps: [], resume: () => Promise.reject(new Error('not needed')) },
];
const chosen = stages.filter(({ name }) => names.length === 0 || names.includes(name));

await testRun((sweep) => {
  const cleanUp = async () => (await sweep()) && trouble !== 'litters';
  return command === 'system'
    ? runSystemTests(results, files, { options, cleanUp })
    : runRelease(results, stages, { chosen, cleanUp });
});
