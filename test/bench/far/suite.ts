/**
 * `npm run bench -- far`: an operator's jobs on hosts of the lab (which takes root), while etcd's Go client writes. Each
 * row has a job's seconds, or its failure. No acknowledged write may be lost. The commands' steps go to stderr.
 * The rows `builtin` and `openssh` move the same bytes as plain ssh in the row before them.
 *
 *   --only CONDITION  far: the console is behind 1 Mbit/s, 200 ms and 1 % loss each way
 *                     busy: each host has a tenth of a core
 *                     large: 2 million keys and 3 GB, and 100 Mbit/s to each host
 *   --keys N          instead of the condition's; in whole thousands
 *   --small-runtime   use the hosts' own Node, which saves 40 MB for each host
 *   --json            for machines
 */
import { appendFileSync, cpSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { makeStateDir } from '../../fixtures/engine/engine-under-test.ts';
import { dist, root } from '../../fixtures/built.ts';
import { copyWithSmallRuntime } from '../../fixtures/light.ts';
import { NODE_ON_HOSTS } from '../../lab/host-files.ts';
import { startLab } from '../../lab/lab.ts';
import { Operator } from './operator.ts';
import { buildLoad } from '../load/program.ts';
import { type Condition, conditions } from './conditions.ts';
import { doJobs, type Site } from './jobs.ts';
import { compareTransfers } from './transfers.ts';

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
const refuse = (why: string) => Object.assign(new Error(why), { code: 'ERR_PARSE_ARGS' });

export async function benchFar(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: { only: text, keys: text, 'small-runtime': flag, json: flag },
  });
  const chosen = Object.entries(conditions).filter(([name]) => name === (values.only ?? name));
  if (chosen.length === 0) throw refuse(`no condition "${values.only}"`);
  if (!/^[1-9]\d*000$/.test(values.keys ?? '1000')) throw refuse('--keys takes whole thousands');
  for (const [condition, usual] of chosen) {
    const job: Site['job'] = async (name, work) => {
      const beganAtMs = performance.now();
      const failure = await work().then(() => null, String);
      const seconds = Math.round((performance.now() - beganAtMs) / 1000);
      const line = `${condition.padEnd(8)}${name.padEnd(10)}${String(seconds).padStart(6)} s  ${failure ?? 'ok'}`;
      process.stdout.write(`${values.json ? JSON.stringify({ condition, job: name, seconds, failure }) : line}\n`);
      if (failure !== null) process.exitCode = 1;
    };
    const sized = { ...usual, keys: Number(values.keys ?? usual.keys) };
    await job('no loss', () => play(sized, job, values['small-runtime'] ?? false));
  }
}

async function play(
  { begin, keys, uploadBytes }: Condition,
  job: Site['job'],
  hasSmallRuntime: boolean,
): Promise<void> {
  await using ending = new AsyncDisposableStack();
  const folder = ending.adopt(makeStateDir(), (path) => rmSync(path, { recursive: true, force: true }));
  await buildLoad();
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  cpSync(join(root, 'package.json'), join(folder, 'package.json'));
  const operatorOf = (build: string) => new Operator(join(folder, 'state'), copyBuild(folder, build, hasSmallRuntime));
  const [operator, nextOperator] = [operatorOf('a'), operatorOf('b')];
  // The data lies there too, because the lab's data disk costs much CPU.
  const systemDiskMiB = 2048 + Math.ceil(keys / 80);
  const lab = ending.use(await startLab({ hosts: Array.from({ length: 4 }, () => ({ systemDiskMiB })) }));
  for (const { name, address, keyPath, fingerprints } of lab.hosts) {
    const login = ['--address', address, '--user', 'ops', '--key', keyPath, '--fingerprint', fingerprints[0] ?? ''];
    await operator.run(['host', 'add', name, ...login]);
  }
  await begin(lab);
  if (uploadBytes !== undefined) await compareTransfers({ lab, folder, job }, uploadBytes);
  await doJobs({ lab, folder, keys, operator, nextOperator, job });
}

/** Makes a build whose node differs from the others by `mark`. Returns the script of its command line. */
function copyBuild(folder: string, mark: string, hasSmallRuntime: boolean): string {
  const to = join(folder, mark);
  if (hasSmallRuntime) {
    copyWithSmallRuntime(dist, to);
    writeFileSync(join(to, 'runtime/bin/node'), `#!/bin/sh\nexec '${NODE_ON_HOSTS}' "$@"\n`);
  } else cpSync(dist, to, { recursive: true });
  appendFileSync(join(to, 'node/synod-node.cjs'), `\n// ${mark}\n`);
  const record = join(to, 'build.json');
  writeFileSync(record, readFileSync(record, 'utf8').replace(/(-[\da-f]{11})[\da-f]"/, `$1${mark}"`));
  return join(to, 'cli/synod.js');
}
