/** Changing a setting with one command, at a terminal and in a script, and what the audit log says about it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { AuditEntry } from '../../../electron/contract/state/audit.ts';
import { commandsIn } from '../../fixtures/cli/synod.ts';
import { CTRL_C, synodAtTerminal } from './at-terminal.ts';

const place = mkdtempSync(join(tmpdir(), 'sy-chg-'));
const commands = commandsIn(place);
/** The cluster has one node. */
const QUESTION = 'Apply this change, although writes will stop? [yes/no] ';
const LONG = { timeout: 120_000 };

async function run(line: string, code = 0) {
  const answer = await commands.run(...line.split(' '));
  expect(answer.code, `${line}: ${JSON.stringify(answer.result)} ${answer.said}`).toBe(code);
  return answer.result;
}

const atTerminal = (line: string) => synodAtTerminal(['--state', join(place, 'state'), ...line.split(' ')], {});
const newest = async (limit: number) => (await run(`audit --limit ${limit}`))['entries'] as AuditEntry[];

beforeAll(async () => {
  await run('lab up --hosts 1');
  await run('cluster create orders --hosts host-1 --why first');
}, LONG.timeout);

afterAll(async () => {
  await run('lab down --yes');
  commands.close();
  rmSync(place, { recursive: true });
}, 60_000);

test('"configure --apply" saves no setting if the restart is not confirmed', LONG, async () => {
  expect(await run('cluster configure orders --backup-every 1h --apply', 2)).toMatchObject({
    plan: { settingChanges: ['backup-every: 6h -> 1h'] },
  });
  await run('cluster configure orders --backup-every 1h --yes', 2);
  const declining = atTerminal('cluster configure orders --backup-every 1h --apply');
  await declining.answer(QUESTION, 'no\r');
  expect((await declining.ended).code).toBe(2);
  await run('cluster plan orders');
  expect(await newest(1)).toMatchObject([{ title: 'Create orders', why: 'first' }]);
});

test('"configure --apply" asks once at a terminal, and audits the old and the new value', LONG, async () => {
  const changing = atTerminal('cluster configure orders --backup-every 1h --apply --why hourly');
  await changing.answer(QUESTION, 'yes\r');
  const { code, shown } = await changing.ended;
  expect(code, shown).toBe(0);
  expect(shown).toMatch(/backup-every: 6h -> 1h\r\nThe node on host-1 restarts. Writes stop during each restart./);
  expect(shown).not.toContain('config.json');
  expect(await newest(2)).toMatchObject([
    { title: 'Apply to orders (backup-every: 6h -> 1h)', why: 'hourly', result: 'succeeded' },
    { title: 'Configure orders (backup-every: 6h -> 1h)', why: 'hourly' },
  ]);
});

test('the CLI refuses to apply a new backup interval together with other backup settings', LONG, async () => {
  await run('backup configure orders --backup-every 2h --keep 3d --apply --yes', 2);
  await run('backup configure orders --keep 3d');
  await run('backup configure orders --backup-every 2h --apply --yes');
  await run('cluster plan orders');
  expect((await newest(3)).map(({ title }) => title)).toEqual([
    'Apply to orders (backup-every: 1h -> 2h)',
    'Configure orders (backup-every: 1h -> 2h)',
    'Change the backup settings of orders (keep: 24h,7d,4w -> 0h,3d,0w)',
  ]);
});

test('the audit log records a settings change as cancelled if Ctrl-C stops it while it is applied', LONG, async () => {
  await run('cluster configure orders --heartbeat 60');
  const applying = atTerminal('cluster apply orders');
  await applying.answer(QUESTION, 'yes\r');
  await applying.answer('Apply to orders (', CTRL_C);
  const { shown } = await applying.ended;
  expect(shown).not.toContain('aborted');
  expect(await newest(1), shown).toMatchObject([{ result: 'unknown', isCancelled: true }]);
});
