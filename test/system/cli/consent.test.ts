/** Whatever stops writes, locks clients out or deletes data asks at a terminal, and needs its option in a script. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { synodArguments } from '../../fixtures/built.ts';
import { type AtTerminal, CTRL_C, noTerminals, synodAtTerminal } from './at-terminal.ts';
import { commandsIn } from '../../fixtures/cli/synod.ts';

it.for(noTerminals === '' ? [] : [noTerminals])('skipped: %s', (_reason, { skip }) => skip());

describe.runIf(noTerminals === '')('confirmation of risky commands', { timeout: 60_000 }, () => {
  let place: string;
  let commands: ReturnType<typeof commandsIn>;
  const environment = { SSH_AUTH_SOCK: '', DBUS_SESSION_BUS_ADDRESS: '' };
  const state = () => ['--state', join(place, 'state')];
  const at = (...args: string[]) => synodAtTerminal([...state(), ...args], environment);
  const asks = ([, verb]: readonly string[]) => (verb === 'destroy' ? 'Type orders to confirm: ' : 'Do it? [yes/no] ');
  const run = (...args: string[]) => commands.run(...args);

  async function expectExit(terminal: AtTerminal, code: number): Promise<void> {
    const ended = await terminal.ended;
    expect(ended.code, ended.shown).toBe(code);
  }

  beforeAll(async () => {
    place = mkdtempSync(join(tmpdir(), 'sy-agree-'));
    commands = commandsIn(place);
    expect(await run('lab', 'up', '--hosts', '1')).toMatchObject({ code: 0 });
    expect(await run('cluster', 'create', 'orders', '--hosts', 'host-1')).toMatchObject({ code: 0 });
    expect(await run('kv', 'put', 'motd', 'hello')).toMatchObject({ code: 0 });
  }, 60_000);
  afterAll(async () => {
    await run('lab', 'down', '--yes');
    commands.close();
    rmSync(place, { recursive: true });
  }, 60_000);

  it.each([
    ['no', 'no\r', 2],
    ['Ctrl-C', CTRL_C, 130],
  ])('a command changes nothing if its question is answered with %s', async (_name, typed, code) => {
    for (const words of [
      ['kv', 'del', 'motd'],
      ['node', 'stop', 'node-1'],
      ['cluster', 'restart', 'orders'],
      ['cluster', 'destroy', 'orders'],
      ['lab', 'down'],
    ]) {
      const asking = at(...words);
      await asking.answer(asks(words), typed);
      await expectExit(asking, code);
    }
    expect(await run('kv', 'get', 'motd')).toMatchObject({ code: 0 });
  });

  it('a command that would be refused anyway does not ask for confirmation first', async () => {
    const { code, said } = await run('host', 'remove', 'host-1', '--gone');
    expect({ code, said }).toEqual({ code: 1, said: expect.stringContaining('host-1 runs node-1') as string });
  });

  it('with stderr redirected, a typed command asks on the terminal, and a script only gets a warning', async () => {
    const program = [process.execPath, ...synodArguments()];
    const stop = [...state(), 'node', 'stop', 'node-1'];
    // As a shell for people does: each command is a job of its own.
    const typed = ['sh', '-c', 'set -m; "$@" 2>/dev/null', 'sh', ...program];
    const asking = synodAtTerminal(stop, environment, typed);
    await asking.answer('1 is needed. Do it? [yes/no] ', 'no\r');
    await expectExit(asking, 2);
    const log = join(place, 'log');
    const script = ['sh', '-c', `"$@" 2>'${log}'`, 'sh', ...program];
    await expectExit(synodAtTerminal(stop, environment, script), 0);
    expect(readFileSync(log, 'utf8')).toContain('warning: Writes stop: ');
    await run('node', 'start', 'node-1');
  }, 120_000);

  it('"apply --plan" and a repeated "create" ask before they restart the only voter, and only warn when run from a script', async () => {
    const creating = ['cluster', 'create', 'orders', '--hosts', 'host-1'];
    const choose = (heartbeat: string) =>
      run('cluster', 'configure', 'orders', '--heartbeat', heartbeat, '--election-timeout', '900');
    await choose('90');
    const { plan } = (await run('cluster', 'plan', 'orders')).result as { plan: { hash: string } };
    const applying = ['cluster', 'apply', 'orders', '--plan', plan.hash];
    for (const words of [applying, creating]) {
      const asking = at(...words);
      await asking.answer('Do it? [yes/no] ', 'no\r');
      await expectExit(asking, 2);
    }
    const warned = { code: 0, said: expect.stringContaining('warning: Writes to orders stop while') as string };
    expect(await run(...applying)).toMatchObject(warned);
    await choose('80');
    expect(await run(...creating)).toMatchObject(warned);
    // Nothing is left to restart.
    expect(await run(...creating)).toMatchObject({
      code: 0,
      said: expect.not.stringContaining('warning:') as string,
    });
  }, 180_000);

  it('move-node with only --yes changes nothing if writes would stop, and advises a command that works', async () => {
    const folder = join(place, 'moved');
    mkdirSync(folder);
    const move = ['cluster', 'move-node', 'orders', 'node-1', '--data-dir', folder, '--yes'];
    const { code, said } = await run(...move);
    expect({ code, files: readdirSync(folder) }).toEqual({ code: 2, files: [] });
    expect(said).toContain(`${move.join(' ')} --accept-outage`);
    expect(await run(...move, '--accept-outage')).toMatchObject({ code: 0 });
    expect(readdirSync(folder)).not.toEqual([]);
  }, 120_000);

  it('a CA rotation keeps trusting the old and the new CA, even through a certificate renewal, until --finish is confirmed', async () => {
    const stateAfter = async (...options: string[]) => {
      const { code } = await run('cluster', 'rotate-certificates', 'orders', ...options);
      const { clusters } = (await run('cluster', 'status', 'orders')).result as { clusters: ClusterView[] };
      return [code, clusters[0]?.keys?.replacement ?? null];
    };
    expect(await stateAfter('--authority', '--yes')).toEqual([0, 'paused']);
    expect(await stateAfter('--yes')).toEqual([0, 'paused']);
    expect(await stateAfter('--finish')).toEqual([2, 'paused']);
    expect(await stateAfter('--finish', '--yes')).toEqual([0, null]);
    expect(await stateAfter('--authority', '--finish')).toEqual([0, null]);
  }, 180_000);

  it('a risky command runs once its confirmation prompt is answered with yes or with the requested name', async () => {
    for (const [typed, ...words] of [
      ['yes\r', 'kv', 'del', 'motd'],
      ['yes\r', 'node', 'stop', 'node-1'],
      ['orders\r', 'cluster', 'destroy', 'orders'],
    ] as const) {
      const asking = at(...words);
      await asking.answer(asks(words), typed);
      await expectExit(asking, 0);
    }
  });
});
