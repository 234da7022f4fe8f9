/**
 * The command line, mostly without a running engine: each command starts its own, and they share the state directory.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import type { SlotDetail } from '../../../electron/contract/monitoring/slots.ts';
import { labStatus } from '../../../electron/engine/hosts/lab/lab.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { until } from '../../fixtures/until.ts';
import { CTRL_D, noTerminals, synodAtTerminal } from './at-terminal.ts';
import { commandsIn, isBuilt, root, startSynod } from '../../fixtures/cli/synod.ts';

describe.skipIf(!isBuilt)('the synod command line', () => {
  const folder = mkdtempSync(join(tmpdir(), 'synod-cli-'));
  const stateDir = join(folder, 'state');

  const { run: synod, close } = commandsIn(folder);
  async function succeeds(...args: string[]): Promise<Record<string, unknown>> {
    const { code, result, said } = await synod(...args);
    expect(code, said).toBe(0);
    expect(result).toMatchObject({ ok: true });
    return result;
  }
  interface ClusterStatus {
    readonly leader: { readonly nodeId: string } | null;
    readonly nodes: readonly { readonly nodeId: string; readonly name: string; readonly condition: string }[];
  }
  async function status(): Promise<ClusterStatus> {
    const { clusters } = (await succeeds('cluster', 'status', 'orders')) as unknown as { clusters: ClusterStatus[] };
    return clusters[0] as ClusterStatus;
  }
  const leaderOf = (cluster: ClusterStatus) =>
    cluster.nodes.find((node) => node.nodeId === cluster.leader?.nodeId)?.name;

  /** For tests of what commands say. They join this engine instead of each connecting to the hosts. */
  async function openConsole(): Promise<void> {
    const serving = startSynod(['--state', stateDir, '--json', 'serve']);
    onTestFinished(async () => {
      serving.process.kill('SIGINT');
      await serving.exited;
    });
    await serving.firstObject;
  }

  afterAll(async () => {
    await synod('lab', 'down', '--confirm', 'lab');
    close();
    rmSync(folder, { recursive: true });
  }, 60_000);

  it('creates local test hosts and a cluster on them', async () => {
    await succeeds('lab', 'up', '--hosts', '3');
    expect((await succeeds('host', 'list'))['hosts']).toHaveLength(3);
    // The limit on a sync follows from the timeout, and other tests write to the same disk.
    expect(await succeeds('host', 'check', 'host-2', '--election-timeout', '60000')).toMatchObject({ ok: true });
    const created = await succeeds('cluster', 'create', 'orders', '--hosts', 'host-1,host-2,host-3');
    expect(created['endpoints']).toHaveLength(3);
  }, 90_000);

  it('changes nothing when the cluster is created a second time', async () => {
    const { code, said } = await synod('cluster', 'create', 'orders', '--hosts', 'host-1,host-2,host-3');
    expect(code, said).toBe(0);
    expect(said).toMatch(/Runtime: unchanged/);
    expect(said).not.toMatch(/(Runtime|Node program|Certificates|Configuration|Start node): succeeded/);
  }, 60_000);

  it('fails over, kills and isolates the leader, and heals the fault', async () => {
    const first = leaderOf(await status());
    const target = first === 'node-1' ? 'node-2' : 'node-1';
    // A leader whose disk hangs for a second hands over by itself, and all hosts here share one with other tests.
    let leader = first;
    for (let attempt = 0; attempt < 3 && leader !== target; attempt++) {
      await succeeds('failover', target);
      leader = leaderOf(await status());
    }
    expect(leader).toBe(target);
    await succeeds('node', 'kill', target);
    await succeeds('fault', 'inject', '--isolate', target, '--ttl', '60');
    await expect
      .poll(async () => (await status()).nodes.find((node) => node.name === target)?.condition)
      .toBe('minority');
    expect((await succeeds('fault', 'list'))['faults']).toMatchObject([{ state: 'active' }]);
    await succeeds('fault', 'heal');
    expect((await status()).nodes.every((node) => ['leader', 'follower'].includes(node.condition))).toBe(true);
  }, 90_000);

  it('injects network delays on the links that a named partition pattern would cut', async () => {
    await openConsole();
    await succeeds('fault', 'inject', 'slow-links', '--partition', 'chain', '--delay', '5', '--yes');
    const [slow] = (await succeeds('fault', 'list'))['faults'] as unknown[];
    expect(slow).toMatchObject({ title: 'node-1 → node-3, node-3 → node-1 (slow links, 5 ms)' });
    await succeeds('fault', 'heal');
  }, 90_000);

  it('waits for slow hosts, and names them', async () => {
    const { serverPid } = await labStatus(labRootFor(stateDir));
    process.kill(serverPid as number, 'SIGSTOP');
    const command = startSynod(['--state', stateDir, 'cluster', 'status', 'orders', '--exit-code']);
    await until('who is waited for', () => command.said().includes('Waiting for host-1, host-2, host-3.')).finally(() =>
      process.kill(serverPid as number, 'SIGCONT'),
    );
    expect(await command.exited, command.said()).toBe(0);
  }, 60_000);

  it('writes, reads and deletes a key, and overwrites it only at the revision given by --seen', async () => {
    const written = await succeeds('kv', 'put', 'config/motd', 'hello', '--why', 'ticket 4711');
    await openConsole();
    const revision = Number(written['revision']);
    const next = (words: string) => expect.stringContaining(`synod --state ${stateDir} --json kv ${words}`) as string;
    expect((await synod('kv', 'put', 'config/motd', 'again')).result).toMatchObject({
      error: { kind: 'changedSince', nextStep: expect.stringContaining(`the same command with --seen ${revision}`) },
    });
    expect(await synod('kv', 'del', 'config/motd')).toMatchObject({
      code: 2,
      result: { error: { kind: 'usage', message: next('del config/motd --yes') } },
    });
    expect(await succeeds('kv', 'get', 'config/motd')).toMatchObject({
      found: { modRevision: revision, valueBytes: 5 },
    });
    expect(await succeeds('kv', 'list')).toMatchObject({ entries: [{ kind: 'folder', prefix: 'config/', keys: 1 }] });
    const confirmed = ['--seen', String(revision), '--confirm'];
    expect((await synod('kv', 'del', 'config/motd', ...confirmed, 'config')).code).toBe(2);
    // What was seen is compared before anybody is asked to agree.
    expect(await synod('kv', 'del', 'config/motd', '--seen', String(revision + 1))).toMatchObject({
      code: 1,
      result: { error: { kind: 'changedSince', nextStep: next(`del config/motd --seen ${revision}`) } },
    });
    await succeeds('kv', 'del', 'config/motd', ...confirmed, 'config/motd');
    expect(await synod('kv', 'get', 'config/motd')).toMatchObject({ code: 1, result: { error: { kind: 'notFound' } } });
    await succeeds('kv', 'put', 'config/motd', 'for one option');
    await succeeds('kv', 'del', 'config/motd', '--yes');
  }, 60_000);

  it.skipIf(noTerminals !== '')(
    'accepts a value typed at a terminal, without its final newline',
    async () => {
      const putting = synodAtTerminal(['--state', stateDir, 'kv', 'put', 'typed'], {});
      await putting.answer('Type the value of typed', `100\n${CTRL_D}`);
      const { code, shown } = await putting.ended;
      expect(code, shown).toBe(0);
      expect(await succeeds('kv', 'get', 'typed')).toMatchObject({ found: { valueBytes: 3 } });
      await succeeds('kv', 'del', 'typed', '--yes');
    },
    60_000,
  );

  it('stops a node, shows it as stopped at once, ignores a second stop, and starts it', async () => {
    await succeeds('node', 'stop', 'node-3');
    expect((await status()).nodes.find((node) => node.name === 'node-3')?.condition).toBe('stopped');
    expect((await synod('cluster', 'status', '--exit-code')).code).toBe(3);
    expect(await succeeds('node', 'stop', 'node-3')).toMatchObject({
      operation: { steps: [], outcome: expect.stringContaining('nothing to do') },
    });
    // Its disk cannot be asked; the others are.
    const { acceptors, row } = (await succeeds('slots', '1')) as unknown as SlotDetail;
    expect(acceptors.map(({ frontiers }) => frontiers !== null)).toEqual([true, true, false]);
    expect(acceptors[2]?.reason).toMatch(/./);
    expect(row.cells[2]).toEqual({ slot: 1, state: 'unknown' });
    await succeeds('node', 'start', 'node-3');
    const { lines } = await succeeds('node', 'log', 'node-3', '--lines', '5');
    expect(lines).toHaveLength(5);
  }, 60_000);

  it('watches the status during other commands, and signals by exit code that the cluster accepts no writes', async () => {
    const watching = startSynod(['--state', stateDir, 'cluster', 'status', 'orders', '--watch']);
    let told = '';
    watching.process.stdout?.on('data', (text: Buffer) => (told += text));
    await until('the first line', () => told.includes('3 of 3 nodes work'), 30_000);
    const harmless = await synod('node', 'stop', 'node-1');
    expect(harmless).toMatchObject({ code: 0, said: expect.not.stringContaining('warning:') });
    // Scripts of before go on.
    const stopping = await synod('node', 'stop', 'node-2');
    expect(stopping).toMatchObject({ code: 0, said: expect.stringContaining('warning: Writes stop: ') });
    await until('writes that have stopped', () => told.includes('Writes have stopped'));
    watching.process.kill('SIGINT');
    expect(await watching.exited, watching.said()).toBe(0);
    expect((await synod('cluster', 'status', '--exit-code')).code).toBe(4);
    expect((await synod('cluster', 'status')).code).toBe(0);
    const starting = expect.stringContaining('node start node-1 --cluster orders') as string;
    expect((await synod('kv', 'put', 'a', 'b')).result).toMatchObject({ ok: false, error: { nextStep: starting } });
    expect((await synod('cluster', 'status', '--exit-code', '--watch')).code).toBe(2);
    await succeeds('node', 'start', 'node-1');
    await succeeds('node', 'start', 'node-2');
  }, 90_000);

  it('watches the status through a running console server, and reports when that server stops', async () => {
    const serving = startSynod(['--state', stateDir, '--json', 'serve']);
    await serving.firstObject;
    const watch = async () => {
      const watching = startSynod(['--state', stateDir, '--json', 'cluster', 'status', '--watch']);
      await watching.firstObject;
      return watching;
    };
    const left = await watch();
    left.process.kill('SIGINT');
    expect(await left.exited, left.said()).toBe(0);
    const deserted = await watch();
    serving.process.kill('SIGINT');
    expect(await deserted.exited).toBe(1);
    expect(deserted.said()).toContain('synod: The console that this command was using has stopped.');
    await serving.exited;
  }, 60_000);

  it('says at Ctrl-C whether an operation has stopped or continues, and what to run next', async () => {
    const interrupted = async () => {
      const restarting = startSynod(['--state', stateDir, '--json', 'cluster', 'restart', 'orders']);
      await until('the first step', () => restarting.said().includes('Lock: succeeded'), 30_000);
      restarting.process.kill('SIGINT');
      await restarting.exited;
      expect(restarting.process.signalCode).toBe('SIGINT');
      return await restarting.firstObject;
    };
    const error = (message: RegExp, nextStep: string) => ({
      ok: false,
      error: {
        kind: 'interrupted',
        message: expect.stringMatching(message),
        nextStep: expect.stringContaining(nextStep),
      },
    });
    expect(await interrupted()).toMatchObject(error(/^"Restart orders.*" was stopped/, 'cluster restart orders'));
    await openConsole();
    expect(await interrupted()).toMatchObject(error(/continues in the running console/, 'cluster stop-operation c-'));
    const stop = () => succeeds('cluster', 'stop-operation', 'orders', '--why', 'too slow');
    expect(await stop()).toMatchObject({ operation: { kind: 'clusterRestart', state: 'unknown' } });
    expect((await succeeds('audit'))['entries']).toContainEqual(
      expect.objectContaining({ kind: 'operationStop', cluster: 'orders', why: 'too slow' }),
    );
    expect(await stop()).toMatchObject({ operation: null });
    await succeeds('cluster', 'restart', 'orders');
  }, 90_000);

  it('distinguishes usage errors from failures by exit code, and lists valid choices', async () => {
    await openConsole();
    for (const args of [
      ['cluster', 'destroy', 'orders'],
      ['failover', 'node-9'],
      ['cluster', 'status', 'payments'],
      ['fault', 'inject'],
      ['fault', 'inject', '--cut', 'node-1|node-1'],
      ['fault', 'inject', 'kill'],
      ['fault', 'inject', 'kill', 'follower', '--loss', '5'],
      ['host', 'add'],
      ['lab', 'up', '--hosts', '0'],
      ['cluster', 'create', 'Orders_2', '--hosts', 'host-1'],
      ['cluster', 'create', 'twice', '--hosts', 'host-1,host-1'],
      ['no-such-word'],
      ['kv'],
      ['fault', 'heal', 'everything'],
      ['host', 'add', 'x', '--via', 'a;b'],
      ['cluster', 'adopt'],
      ['--state', '', 'host', 'list'],
      ['cluster', 'backup', 'orders', '--to='],
    ]) {
      const { code, said, result } = await synod(...args);
      expect(code, args.join(' ')).toBe(2);
      expect(said).not.toBe('');
      // A rule is told in words, not as the pattern that checks it.
      expect(said).not.toMatch(/pattern|\/\^/);
      expect(result, args.join(' ')).toMatchObject({ ok: false, error: { message: expect.stringMatching(/./) } });
    }
    // Whatever works with hosts may have to become root there.
    for (const words of [['status'], ['node', 'restart', 'node-1'], ['cluster', 'restart', 'orders']]) {
      const command = startSynod(['--state', stateDir, '--json', ...words, '--sudo-password-stdin']);
      await command.exited;
      expect(command.said()).toContain('stdin was empty');
    }
    expect((await synod('cluster', 'status', 'payments')).said).toContain('Available clusters: orders');
    expect((await synod('node', 'stop')).said).toContain('usage: synod node stop [options] <node>');
    expect((await synod('stop', 'node-1')).said).toContain('Did you mean synod node stop NODE?');
    // For this command, exit code 2 would mean that changes are pending.
    expect((await synod('cluster', 'plan', '-o', 'yaml')).code).toBe(64);
    expect(await succeeds('cluster', 'list')).toMatchObject({
      clusters: [{ name: 'orders', versions: [expect.stringMatching(/^\d+\.\d+\.\d+$/)] }],
    });
    const dead = await synod('host', 'add', 'dead', '--address', '127.0.0.99', '--port', '9', '--user', 'nobody');
    expect(dead.code).toBe(1);
    expect(dead.result).toMatchObject({ ok: false, error: { nextStep: expect.stringMatching(/./) } });
    expect((await succeeds('host', 'list'))['hosts']).toHaveLength(3);
  }, 90_000);

  it('prints a JSON object with --json, even for help and the version', async () => {
    const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
    expect(await succeeds('--version')).toMatchObject({ text: version });
    expect(await succeeds('cluster', 'remove-node', '--help')).toMatchObject({
      text: expect.stringContaining('--yes'),
    });
    expect(await succeeds('help', 'exit-codes')).toMatchObject({ text: expect.stringContaining('usage error') });
    expect(await succeeds('help', 'kv', 'put')).toMatchObject({ text: expect.stringContaining('synod kv put') });
    expect((await synod('help', 'everything')).code).toBe(2);
  }, 30_000);

  it('removes a node with --yes, but not if --confirm names another node', async () => {
    const remove = ['cluster', 'remove-node', 'orders', 'node-3'];
    const shown = await synod(...remove);
    expect(shown).toMatchObject({ code: 2, result: { ok: true }, said: expect.stringMatching(/node-3 --yes$/m) });
    for (const words of [remove, ['host', 'remove', 'host-3']])
      expect(await synod(...words, '--yes', '--confirm', 'node-2')).toMatchObject({
        code: 2,
        result: { error: { message: expect.stringMatching(/^--confirm "node-2" does not match "(node|host)-3"/) } },
      });
    expect((await status()).nodes).toHaveLength(3);
    await succeeds(...remove, '--yes');
    expect((await status()).nodes).toHaveLength(2);
  }, 60_000);

  it('removes the cluster from its hosts, and then removes the local test hosts', async () => {
    await succeeds('cluster', 'destroy', 'orders', '--confirm', 'orders');
    for (const host of ['host-1', 'host-2', 'host-3'])
      expect(readdirSync(join(stateDir, 'lab', host)).filter((name) => name === '.synod')).toEqual([]);
    // Where there is no cluster, nothing is known to be well.
    expect((await synod('cluster', 'status', '--exit-code')).code).toBe(5);
    expect(await succeeds('lab', 'down', '--confirm', 'lab')).toMatchObject({ residue: [] });
  }, 60_000);
});

if (!isBuilt) it('skipped: needs a build (npm run build)', ({ skip }) => skip());
