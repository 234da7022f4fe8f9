/** What the releases stored, on the operator's computer and on hosts, opens whole in this one. */
import { cpSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { builtCommand } from '../../../fixtures/built.ts';
import { copyWithSmallRuntime, lightCommand } from '../../../fixtures/light.ts';
import { COMMIT_OF, releasedCommand, hasReleased, PREVIOUS_RELEASE } from '../../../fixtures/released-bundle.ts';
import { filledIn } from '../../../fixtures/released/calls.ts';
import { prepareFiles } from '../../../fixtures/released/prepare.ts';
import { Synod } from '../../../fixtures/released/synod.ts';
import { startSynod } from '../../../fixtures/cli/synod.ts';

const VALUE = 'from-the-release';

/** `{folder}` and `{recipient}` are filled in. */
const SHOP = `name: shop
hosts: [host-1, host-2, host-3]
peer-port: 12380
client-port: 12379
ca: issuing
client-cas: [company/clients.pem]
settings:
  quota: 1GiB
  heartbeat: 200
  election-timeout: 800
backups:
  keep: 12h
  encrypt-to: [{recipient}]
  to: {folder}
`;

/** The releases that have all of the commands below, and stored formats of their own. */
const UPGRADED_RELEASES = [COMMIT_OF['0.2.0'], COMMIT_OF['0.3.0'], COMMIT_OF['0.4.0']];

const WRITES = [
  'host label host-1 rack=r1',
  'ca import issuing company/issuing.pem company/issuing.key company/root.pem',
  'ca request waiting --out waiting.csr',
  'cluster apply --file shop.yaml --yes',
  `kv put config/limits ${VALUE}`,
  'kv export --out shop.json',
  'auth user add app --yes',
  'cluster access shop --user app',
  'auth revoke --user app --yes',
  'alert silence shop --for 1h',
  'backup test shop',
  'cluster backup shop --to shop.backup',
  'kv put config/set-aside 1',
  'cluster restore shop.backup --into shop --yes',
  'drill save short.yaml',
  'incident thresholds --slow-factor 7',
];

/** Their results depend only on what is stored. */
const READS = [
  'ca list',
  'cluster file shop',
  'auth trust',
  'cluster set-aside shop',
  'backup list --from {folder}',
  'drill show short',
  'incident thresholds',
];

describe.skipIf(!hasReleased())('an upgrade (skipped: where this copy of the repository lacks the release)', () => {
  let place = '';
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

  /** Another console with the same hosts and clusters. */
  function copyState(to: string): void {
    const isOfConsole = (path: string) => path !== join(place, 'state', 'lab');
    cpSync(join(place, 'state'), join(place, to), { recursive: true, filter: isOfConsole });
    cpSync(join(place, 'state/lab/known_hosts'), join(place, to, 'lab/known_hosts'));
  }

  afterAll(async () => {
    for (const state of ['state', ...UPGRADED_RELEASES.map((release) => `${release}/state`)])
      if (existsSync(join(place, state, 'lab'))) await run('lab down --yes', undefined, state);
    rmSync(place, { recursive: true });
  }, 60_000);

  test('keeps the fleet, the audit log, the data and a backup', { timeout: 300_000 }, async () => {
    place = mkdtempSync(join(tmpdir(), 'sy-rel-'));
    const backup = join(place, 'orders.backup');
    const released = releasedCommand();
    await run('lab up --hosts 2', released);
    await run('cluster create orders --hosts host-1', released);
    await run(`kv put config/limits ${VALUE}`, released);
    await run(`cluster backup orders --to ${backup}`, released);
    copyState('before');

    await withConsole(builtCommand, place, async (call) => {
      const today = async (line: string) => JSON.stringify(await call(line));
      expect(await today('host list')).toMatch(/host-1.*host-2/);
      expect(await today('audit')).toContain('config/limits');
      expect(await today('kv get config/limits')).toContain(btoa(VALUE));
      await call('cluster apply orders --yes');
      await call('cluster plan orders');
      expect(await today('kv get config/limits')).toContain(btoa(VALUE));
      await call(`cluster restore ${backup} --name copy --hosts host-2`);
      expect(await today('kv get config/limits --cluster copy')).toContain(btoa(VALUE));
      await call('kv put config/since upgrade --cluster orders');
    });
  });

  test('can be taken back by the release before, with what was written since', { timeout: 300_000 }, async () => {
    previous = releasedCommand(PREVIOUS_RELEASE);
    // As in the runbook: that release may refuse the converted state folder, so it gets the copy.
    const back = (line: string) => run(line, previous, 'before');
    await back('cluster adopt --host host-1 --cluster orders --yes');
    expect(await back('cluster apply orders --yes')).toContain('"state":"succeeded"');
    expect(await back('cluster plan orders')).toContain('"changes":0');
    expect(await back('kv get config/since')).toContain(btoa('upgrade'));
    // This release opens what that one has stored.
    expect(await run('kv get config/since', undefined, 'before')).toContain(btoa('upgrade'));
  });

  test('continues a restore in which the release before was killed', { timeout: 300_000 }, async () => {
    const restore = `cluster restore ${join(place, 'orders.backup')} --into orders --yes`;
    const killed = startSynod(['--state', join(place, 'before'), '--json', ...restore.split(' ')], {}, previous);
    killed.process.stderr?.on('data', () => killed.said().includes('Stop node') && killed.process.kill('SIGKILL'));
    await killed.exited;
    const today = (line: string) => run(line, undefined, 'before');
    expect(await today('cluster status orders'), killed.said()).toContain('"kind":"continueChange"');
    await today(restore);
    expect(JSON.parse(await today('kv list --flat'))).toMatchObject({ entries: [{ key: 'config/limits' }] });
    await run('lab down --yes');
  });

  test.for(UPGRADED_RELEASES)(
    'reads all that %s has stored, and replaces its nodes in turn',
    {
      timeout: 300_000,
    },
    async (release) => {
      const folder = join(place, release);
      // The tests above have upgraded hosts with the real runtime.
      const light = copyWithSmallRuntime(join(releasedCommand(release), '../..'), join(folder, 'dist'));
      writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
      await run('lab up --hosts 3', releasedCommand(), `${release}/state`);
      const values = { folder, recipient: await prepareFiles(folder) };
      writeFileSync(join(folder, 'shop.yaml'), filledIn(SHOP, values));
      writeFileSync(join(folder, 'short.yaml'), 'name: short\nsteps:\n - wait: 100 ms\n');
      const reads = READS.map((line) => filledIn(line, values));
      const readAll = async (call: Call) => {
        const results: Record<string, object> = {};
        for (const line of reads) results[line] = await call(line);
        return results;
      };

      const stored = await withConsole(light, folder, async (call) => {
        for (const line of WRITES) await call(line);
        writeFileSync(join(folder, 'written.yaml'), filledIn('{text}', await call('cluster file shop')));
        const results = await readAll(call);
        // The nodes go on adding backups and segments.
        const listing = `backup list --from ${folder}`;
        const { backups } = results[listing] as { backups: object[] };
        expect(backups).not.toEqual([]);
        return { ...results, [listing]: { backups: expect.arrayContaining(backups) as unknown, unknown: [] } };
      });

      await withConsole(lightCommand, folder, async (call) => {
        expect(await readAll(call)).toMatchObject(stored);
        expect(await call('cluster apply shop --yes')).toMatchObject({ operation: { state: 'succeeded' } });
        expect(await readAll(call)).toMatchObject(stored);
        expect(await call('kv get config/limits')).toMatchObject({ found: { value: btoa(VALUE) } });
        expect(await call('auth status')).toMatchObject({ users: [{ name: 'app' }] });
        expect(await call('alert list shop')).toMatchObject({ silences: [{ host: null }] });
        // Exit code 0 says that there is nothing to do.
        await call('cluster plan --file shop.yaml');
        await call('cluster plan --file written.yaml');
        expect(await call('kv import shop.json --yes')).toMatchObject({ tallies: { same: 1 } });
        const scheduled = filledIn('{backups.0.path}', await call(`backup list --from ${folder}`));
        await call(`backup verify ${scheduled} --identity age.key`);
        await call('cluster undo-restore shop --yes');
        await call('kv get config/set-aside');
        if (release === COMMIT_OF['0.3.0']) await beginRecording(call);
        await call('lab down --yes');
      });
    },
  );
});

async function beginRecording(call: Call): Promise<void> {
  await call('cluster configure shop --record-changes on');
  expect(await call('cluster apply shop --yes')).toMatchObject({ operation: { state: 'succeeded' } });
  await call('kv del config/set-aside --yes --why upgraded');
  expect(await call('kv versions config/set-aside')).toMatchObject({
    versions: [{ stamp: { author: { kind: 'console', why: 'upgraded' } } }, { stamp: null }],
  });
  // The earlier release's file does not name the setting, and leaves it on.
  await call('cluster plan --file written.yaml');
}

/** Returns the result of a command, which must succeed. */
type Call = (line: string) => Promise<object>;

/** All commands share one engine of `script`, which saves connecting to the hosts for each. */
async function withConsole<T>(script: string, folder: string, work: (call: Call) => Promise<T>): Promise<T> {
  const synod = new Synod(script, folder);
  const engine = synod.start(['serve']);
  const call: Call = async (line) => {
    const { exitCode, stdout, stderr } = await synod.callQuickly(['--json', ...line.split(' ')]);
    expect(exitCode, `${line}: ${stdout} ${stderr}`).toBe(0);
    return JSON.parse(stdout) as object;
  };
  try {
    await engine.printed;
    return await work(call);
  } finally {
    synod.close();
    await engine.stop();
  }
}
