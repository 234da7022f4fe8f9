/** An option is either used or refused, never silently ignored. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { commandsIn } from '../../fixtures/cli/synod.ts';

const place = mkdtempSync(join(tmpdir(), 'sy-opt-'));
const [fast, slow] = [join(place, 'fast'), join(place, 'slow')];
const create = `cluster create orders --hosts host-1,host-2 --data-dir host-1=${fast} --data-dir ${slow}`;

const commands = commandsIn(place);

async function run(line: string, code = 0): Promise<string> {
  const answer = await commands.run(...line.split(' '));
  const result = JSON.stringify(answer.result);
  expect(answer.code, `${line}: ${result} ${answer.said}`).toBe(code);
  expect(answer.result, line).toHaveProperty('ok');
  return result;
}

beforeAll(async () => {
  for (const folder of [fast, slow]) mkdirSync(folder);
  await run('lab up --hosts 3');
  await run(create);
}, 240_000);
afterAll(async () => {
  await run('lab down --yes');
  commands.close();
  rmSync(place, { recursive: true });
}, 120_000);

test('a repeated create or plan with another --data-dir is refused, and advises a move that works', {
  timeout: 240_000,
}, async () => {
  await run(create);
  const plan = `cluster plan orders --data-dir ${fast}`;
  const advised = /cluster move-node [^"]+/.exec(await run(plan, 64))?.[0];
  expect(advised).toBe(`cluster move-node orders node-2 --data-dir ${fast}`);
  await run(`${advised} --yes --accept-outage`);
  await run(plan);
  expect(await run(create, 2)).toContain(`node-2 stores its data in ${fast}`);
});

test.for([
  'host label host-3 rack=r1',
  'host way host-3 --transport builtin',
  'cluster access orders --user billing',
  'cluster adopt --host host-1 --yes',
  'backup test orders',
])('"%s" records --why in the audit log', { timeout: 60_000 }, async (line) => {
  const why = line.replaceAll(' ', '_');
  await run(`${line} --why ${why}`);
  expect(await run('audit --limit 1')).toContain(`"why":"${why}"`);
});

test('"drill save" also works in a state directory that did not exist', async ({ onTestFinished }) => {
  const fresh = commandsIn(mkdtempSync(join(place, 'fresh-')));
  onTestFinished(fresh.close);
  writeFileSync(join(place, 'mine.yaml'), 'name: mine\nsteps: [{wait: 1 s}]\n');
  expect(await fresh.run('drill', 'save', join(place, 'mine.yaml'))).toMatchObject({ code: 0 });
  expect(await fresh.run('drill', 'show', 'mine')).toMatchObject({ code: 0 });
});

test.for([
  [
    'cluster create orders --hosts host-1,host-2 --peer-port 3380',
    'replace-node orders node-1 host-1 --peer-port 3380',
  ],
  ['cluster add-node orders host-3 --confirm node-1 --yes', 'add-node does not delete any node'],
  ['host change host-1 --key k --agent', 'cannot be used with'],
  ['host import db1 --all', 'either names or --all'],
  ['host import --group db', '--group needs --inventory'],
  ['host health --accept-drives', 'needs at least one host name'],
  ['host check host-1 --why test', '--why needs --fix'],
  ['clients --to 5m', '--to needs --from'],
  ['slots 1 --count 5', 'either one slot'],
  ['history query orders --mean --source prometheus', 'the mean is only available'],
  ['lab up --hosts 2', 'the lab has 3 hosts'],
  ['demo', 'temporary state directory'],
  ['serve --sudo-password-stdin', 'the console asks'],
] as const)('a CLI option that would be ignored is refused: %s', { timeout: 60_000 }, async ([line, reason]) => {
  expect(await run(line, 2)).toContain(reason);
});
