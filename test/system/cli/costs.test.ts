/** What a command loads, and to which hosts it connects. These tests count, so they also work on a busy machine. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, statSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { builtCommand } from '../../fixtures/built.ts';
import type { Counts } from '../../fixtures/cli/counting.ts';
import { commandsIn, root, startSynod } from '../../fixtures/cli/synod.ts';

const folder = mkdtempSync(join(tmpdir(), 'costs-'));
const launcher = join(root, 'electron/cli/launch.js');
let started = 0;

const countingTo = (file: string) => ({
  NODE_OPTIONS: `--import ${join(root, 'test/fixtures/cli/counting.ts')}`,
  SYNOD_TEST_COUNTS: file,
});
/** One for each process or thread, in the order in which they ended. */
const countsIn = (file: string) =>
  readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Counts);

function start(line: string, env: NodeJS.ProcessEnv = {}) {
  const file = join(folder, `counts-${started++}.json`);
  const command = startSynod(['--state', join(folder, 'state'), '--json', ...line.split(' ')], {
    ...countingTo(file),
    ...env,
  });
  const counts = () => countsIn(file).at(-1)!;
  const stop = () => (command.process.kill('SIGINT'), command.exited);
  onTestFinished(async () => void (await stop()));
  return { ...command, counts, stop };
}

async function run(line: string) {
  const command = start(line);
  expect(await command.exited, command.said()).toBe(0);
  return { ...command.counts(), said: command.said() };
}

function expectLight({ files, schemas }: Counts, maxFiles: number): void {
  expect(files.length).toBeGreaterThan(0);
  expect(files.length).toBeLessThanOrEqual(maxFiles);
  expect(files.reduce((bytes, url) => bytes + statSync(new URL(url)).size, 0)).toBeLessThan(2_000_000);
  expect(schemas).toBeLessThan(50);
}

it.for([0, 70, 101, 250])(
  'the launcher script prints the same help as the main program, at %s columns (0: no terminal)',
  (columns) => {
    const terminal = `data:text/javascript,Object.assign(process.stdout,{isTTY:${columns > 0},columns:${columns}})`;
    const env = { ...process.env, NODE_OPTIONS: `--import ${terminal}` };
    const helpOf = (script: string) => execFileSync(process.execPath, [script, '--help'], { env, encoding: 'utf8' });
    expect(helpOf(launcher)).toBe(helpOf(builtCommand));
  },
);

it('--help starts only one process, and loads only the small launcher instead of the main program', () => {
  const file = join(folder, 'help.json');
  execFileSync(process.execPath, [launcher, '--help'], { env: { ...process.env, ...countingTo(file) } });
  expect(countsIn(file).map(({ files }) => files.length)).toEqual([3]);
});

it("a command's --help loads neither the management engine, nor the schemas, nor the connection code", async () => {
  const counts = await run('kv get --help');
  expectLight(counts, 24);
  expect(counts.builtins).toContain('fs');
  for (const name of ['crypto', 'tls', 'http', 'child_process', 'sqlite']) expect(counts.builtins).not.toContain(name);
});

describe("the CLI's SSH connections and loaded code, with two clusters", () => {
  const synod = commandsIn(folder);
  let hosts: { name: string; address: string; port: number }[] = [];
  const sshTo = ({ connections }: Counts) =>
    connections.flatMap((to) => hosts.find(({ address, port }) => to === `${address}:${port}`)?.name ?? []).sort();

  beforeAll(async () => {
    hosts = (await synod.run('lab', 'up', '--hosts', '2')).result['hosts'] as typeof hosts;
    for (const line of [
      'cluster create a --hosts host-1 --yes',
      'cluster create b --hosts host-2 --yes',
      'kv put k v --cluster a',
    ])
      expect(await synod.run(...line.split(' '))).toMatchObject({ code: 0 });
  });

  afterAll(async () => {
    await synod.run('lab', 'down', '--yes');
    synod.close();
  });

  it.for([
    'status a',
    'kv get k --cluster a',
    'incident list --cluster a',
    'incident explain --cluster a',
    'history query a',
    'cluster plan a',
    'node restart node-1 --cluster a --yes',
    'host maintenance exit host-1',
  ])('"%s" connects once, to the host of that cluster', async (line) => {
    expect(sshTo(await run(line))).toEqual(['host-1']);
  });

  it('the status of all clusters connects once to each host', async () => {
    const counts = await run('status');
    expect(sshTo(counts)).toEqual(['host-1', 'host-2']);
    expect(counts.schemas).toBeGreaterThan(1000);
  });

  it.for(['status b', 'history status'])(
    '"%s" reuses the background process of a running command, which then connects to more hosts',
    async (line) => {
      const first = start('status a --watch');
      await first.firstObject;
      expect(sshTo(await run(line))).toEqual([]);
      await first.stop();
      expect(sshTo(first.counts())).toEqual(['host-1', 'host-2']);
    },
  );

  it("a command that goes through a running console server loads little code, and ignores another cluster's dead host", async () => {
    const { address } = hosts[1]!;
    const dead = createServer((socket) => socket.destroy()).listen(0, address);
    onTestFinished(() => void dead.close());
    await once(dead, 'listening');
    const port = String((dead.address() as AddressInfo).port);
    await start('serve', { SYNOD_TEST_DEAD: address, SYNOD_TEST_DEAD_PORT: port }).firstObject;
    expect((await run('status b')).said).toContain('note: host-2');
    for (const line of ['status a', 'kv get k --cluster a', 'incident list --cluster a']) {
      const counts = await run(line);
      expect(counts.said).not.toContain('host-2');
      expect(counts.connections).toEqual([]);
      expectLight(counts, 34);
    }
  });
});
