/**
 * What the releases stored, on the operator's computer and on hosts, opens whole in this one.
 *
 * To keep CI quick, the releases between the first and the previous one are in `test/release/cli/earlier-releases.test.ts`.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { builtCommand } from '../../../fixtures/built.ts';
import { releasedCommand, hasReleased, PREVIOUS_RELEASE, PREVIOUS_VERSION } from '../../../fixtures/released-bundle.ts';
import { startSynod } from '../../../fixtures/cli/synod.ts';
import { upgradeFrom, VALUE, WITH_CLIENT_LIMIT, withConsole } from '../upgrade-from.ts';

/** The copy that this release makes of the state directory. */
const COPY = 'state/before-upgrade';

describe.skipIf(!hasReleased())('an upgrade (skipped: where this copy of the repository lacks the release)', () => {
  const place = mkdtempSync(join(tmpdir(), 'sy-rel-'));
  let previous = '';

  async function run(line: string, script?: string, state = 'state'): Promise<string> {
    const command = startSynod(
      ['--state', join(place, state), '--json', ...line.split(' ')],
      {},
      script ?? builtCommand,
    );
    const result = JSON.stringify(await command.firstObject);
    expect(await command.exited, `${line}: ${result} ${command.said()}`).toBe(0);
    return result;
  }

  afterAll(async () => {
    if (existsSync(join(place, 'state/lab'))) await run('lab down --yes');
    rmSync(place, { recursive: true });
  }, 60_000);

  test('keeps the host list, the audit log, the data and a backup', { timeout: 900_000 }, async () => {
    const backup = join(place, 'orders.backup');
    const released = releasedCommand();
    await run('lab up --hosts 2', released);
    await run('cluster create orders --hosts host-1', released);
    await run(`kv put config/limits ${VALUE}`, released);
    await run(`cluster backup orders --to ${backup}`, released);

    const status = startSynod(['--state', join(place, 'state'), 'status'], {}, builtCommand);
    await status.exited;
    expect(status.said()).toContain(join(place, COPY));
    expect(await run('kv get config/limits', released, COPY)).toContain(btoa(VALUE));

    await withConsole(builtCommand, place, async (call) => {
      const today = async (line: string) => JSON.stringify(await call(line));
      expect(await today('host list')).toMatch(/host-1.*host-2/);
      expect(await today('audit')).toContain('config/limits');
      await call('cluster apply orders --accept-outage');
      await call('cluster plan orders');
      expect(await today('kv get config/limits')).toContain(btoa(VALUE));
      await call(`cluster restore ${backup} --name copy --hosts host-2`);
      expect(await today('kv get config/limits --cluster copy')).toContain(btoa(VALUE));
      await call('kv put config/since upgrade --cluster orders');
    });
  });

  test('can be rolled back to the previous release, keeping later writes', { timeout: 900_000 }, async () => {
    previous = releasedCommand(PREVIOUS_RELEASE);
    const back = (line: string) => run(line, previous, COPY);
    await back('cluster adopt --host host-1 --cluster orders --yes');
    expect(await back('cluster apply orders --yes --allow-downgrade')).toContain('"state":"succeeded"');
    expect(await back('cluster plan orders')).toContain('"changes":0');
    expect(await back('kv get config/since')).toContain(btoa('upgrade'));
    // This release opens what that one has stored.
    expect(await run('kv get config/since', undefined, COPY)).toContain(btoa('upgrade'));
  });

  test('resumes a restore that was interrupted in the previous release', { timeout: 900_000 }, async () => {
    const restore = `cluster restore ${join(place, 'orders.backup')} --into orders --yes`;
    const killed = startSynod(['--state', join(place, COPY), '--json', ...restore.split(' ')], {}, previous);
    killed.process.stderr?.on('data', () => killed.said().includes('Stop node') && killed.process.kill('SIGKILL'));
    await killed.exited;
    const today = (line: string) => run(line, undefined, COPY);
    expect(await today('cluster status orders'), killed.said()).toContain('"kind":"continueChange"');
    await today(restore);
    expect(JSON.parse(await today('kv list --flat'))).toMatchObject({ entries: [{ key: 'config/limits' }] });
    await run('lab down --yes');
  });

  test('from 0.1.0 reads all stored state, and replaces all nodes at once', { timeout: 900_000 }, () =>
    upgradeFrom('0.1.0'),
  );

  test('from the previous release reads all state, and is rolling', { timeout: 900_000 }, () =>
    upgradeFrom(PREVIOUS_VERSION, WITH_CLIENT_LIMIT),
  );
});
