/** An operator's first day on Windows and on a Mac, as far as Linux can imitate them. The hosts are those of the lab. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import type { ClusterView } from '../../electron/contract/model.ts';
import { hostRuntimes } from '../../electron/engine/computer/host-runtime.ts';
import { labDown, labUp } from '../../electron/engine/lab/lab.ts';
import type { LabState } from '../../electron/engine/lab/lab-state.ts';
import { launchBrowser } from '../e2e/browser.ts';
import { dist, root } from '../fixtures/built.ts';
import { freePorts } from '../fixtures/free-ports.ts';
import { until } from '../fixtures/until.ts';
import { type Computer, mac } from './computer.ts';
import { windows } from './wine.ts';

const folder = mkdtempSync(join(tmpdir(), 'sy-'));
let packageFile = '';

beforeAll(() => {
  const words = ['pack', '--silent', '--pack-destination', folder];
  packageFile = join(folder, execFileSync('npm', words, { cwd: root, encoding: 'utf8' }).trim());
  return () => rmSync(folder, { recursive: true, force: true });
});

describe.for([
  { name: 'Windows, under Wine', open: windows, way: /WSL/ },
  { name: "a Node that takes a Mac's branches", open: mac, way: /Linux machine/ },
])('$name', ({ open, way }) => {
  let computer: Computer;
  let lab: LabState;

  beforeAll(async () => {
    computer = open(packageFile);
    const server = { execPath: process.execPath, script: join(dist, 'lab/server.js') };
    lab = await labUp({ root: join(folder, 'lab'), hosts: 3, server });
    return async () => {
      computer.close();
      await labDown(lab.root);
    };
  });

  async function attempt(...words: string[]) {
    const { child, stdout, stderr } = computer.start(words);
    const [exitCode] = await once(child, 'close');
    return { exitCode, stdout: stdout().trim(), stderr: stderr() };
  }

  async function synod(command: string, ...more: string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await attempt(...command.split(' '), ...more);
    expect(exitCode, `synod ${command}: ${stdout} ${stderr}`).toBe(0);
    return stdout;
  }

  async function roles() {
    const [{ leader, nodes }] = JSON.parse(await synod('--json status')).clusters as [ClusterView];
    const { leads = [], follows = [] } = Object.groupBy(nodes, ({ nodeId }) =>
      nodeId === leader?.nodeId ? 'leads' : 'follows',
    );
    return { leader: leads[0]?.name, follower: follows[0]?.name };
  }

  it('says at once that it cannot be a host, and what to do', async () => {
    for (const words of [['demo'], ['lab', 'up']])
      expect(await attempt(...words)).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(way) });
  });

  it('adds the hosts of an ssh_config with Include', async () => {
    const { home, pathOf, separator } = computer;
    const ssh = join(home, '.ssh');
    mkdirSync(join(ssh, 'more hosts'), { recursive: true });
    copyFileSync(lab.clientKeyPath, join(ssh, 'key'));
    copyFileSync(lab.knownHostsPath, join(ssh, 'known_hosts'));
    const all = [`Include "${pathOf(join(ssh, 'more hosts/*.conf'))}"`, 'Match exec "exit 0"', `User ${lab.user}`];
    writeFileSync(join(ssh, 'config'), [...all, `IdentityFile ${['~', '.ssh', 'key'].join(separator)}`].join('\r\n'));
    for (const { name, address, sshPort } of lab.hosts)
      writeFileSync(join(ssh, `more hosts/${name}.conf`), `Host ${name}\nHostName ${address}\nPort ${sshPort}\n`);
    await synod('host import --all');
    expect(JSON.parse(await synod('--json host list')).hosts).toHaveLength(3);
  });

  it('downloads the runtime for the hosts, and creates a cluster', async () => {
    const [peer, client] = await freePorts(2);
    await synod(`cluster create orders --hosts host-1,host-2,host-3 --peer-port ${peer} --client-port ${client} --yes`);
    const { name, version } = hostRuntimes.x64;
    expect(existsSync(join(computer.cacheDir, `runtimes/${name}-${version}/bin/node`))).toBe(true);
  });

  it('moves the leader, and runs a drill', async () => {
    const { follower } = await roles();
    await synod(`failover ${follower}`);
    expect((await roles()).leader).toBe(follower);
    await synod('drill run leader-alone --yes');
  });

  it('backs up and restores', async () => {
    const file = computer.pathOf(join(computer.home, '.ssh/a backup'));
    await synod('kv put greeting hello');
    await synod('cluster backup orders --to', file);
    await synod('kv del greeting --yes');
    await synod('cluster restore --into orders --confirm orders --yes', file);
    expect(await synod('kv get greeting')).toBe('hello');
  });

  it('serves the console to Chromium, and shares its engine with commands', async () => {
    const served = computer.start(['--json', 'serve']);
    const browser = await launchBrowser();
    try {
      const { url } = await until('the address', () => JSON.parse(served.stdout()), 120_000);
      const page = await browser.newPage();
      await page.goto(url);
      await page
        .getByRole('link', { name: /orders/ })
        .first()
        .waitFor();
      await synod('cluster destroy orders --confirm orders');
      await page.getByRole('region', { name: 'No cluster yet' }).waitFor();
    } finally {
      await browser.close();
      served.child.kill();
    }
  });
});
