/** What the released version stored, on the operator's computer and on hosts, opens whole in this one. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { buildReleasedCommand, hasReleased, PREVIOUS_RELEASE } from '../fixtures/released-bundle.ts';
import { startSynod } from './synod.ts';

const VALUE = 'from-the-release';

describe.skipIf(!hasReleased())('an upgrade (skipped: where this copy of the repository lacks the release)', () => {
  let place = '';

  async function run(line: string, script?: string, state = 'state'): Promise<string> {
    const command = startSynod(['--state', join(place, state), '--json', ...line.split(' ')], {}, script);
    const result = JSON.stringify(await command.firstObject);
    expect(await command.exited, `${line}: ${result} ${command.said()}`).toBe(0);
    return result;
  }

  afterAll(async () => {
    await run('lab down --yes');
    rmSync(place, { recursive: true });
  }, 60_000);

  test('keeps the fleet, the audit log, the data and a backup', { timeout: 300_000 }, async () => {
    place = mkdtempSync(join(tmpdir(), 'sy-rel-'));
    const backup = join(place, 'orders.backup');
    const released = buildReleasedCommand(place);
    await run('lab up --hosts 2', released);
    await run('cluster create orders --hosts host-1', released);
    await run(`kv put config/limits ${VALUE}`, released);
    await run(`cluster backup orders --to ${backup}`, released);
    const isOfConsole = (path: string) => path !== join(place, 'state', 'lab');
    cpSync(join(place, 'state'), join(place, 'before'), { recursive: true, filter: isOfConsole });
    cpSync(join(place, 'state/lab/known_hosts'), join(place, 'before/lab/known_hosts'));

    expect(await run('host list')).toMatch(/host-1.*host-2/);
    expect(await run('audit')).toContain('config/limits');
    expect(await run('kv get config/limits')).toContain(btoa(VALUE));
    await run('cluster apply orders --yes');
    await run('cluster plan orders');
    expect(await run('kv get config/limits')).toContain(btoa(VALUE));
    await run(`cluster restore ${backup} --name copy --hosts host-2`);
    expect(await run('kv get config/limits --cluster copy')).toContain(btoa(VALUE));
  });

  test('can be taken back by the release before, with what was written since', { timeout: 300_000 }, async () => {
    const earlier = buildReleasedCommand(mkdtempSync(join(place, 'earlier-')), PREVIOUS_RELEASE);
    await run('kv put config/since upgrade --cluster orders');
    // As in the runbook: that release refuses the converted state folder, so it gets the copy.
    const back = (line: string) => run(line, earlier, 'before');
    await back('cluster adopt --host host-1 --cluster orders --yes');
    expect(await back('cluster apply orders --yes')).toContain('"state":"succeeded"');
    expect(await back('cluster plan orders')).toContain('"changes":0');
    expect(await back('kv get config/since')).toContain(btoa('upgrade'));
    // This release opens what that one has stored.
    expect(await run('kv get config/since', undefined, 'before')).toContain(btoa('upgrade'));
  });
});
