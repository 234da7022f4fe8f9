/** An operator's first day on Windows and on a Mac, as far as Linux can imitate them. The hosts are those of the lab. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { labDown, labUp } from '../../../electron/engine/hosts/lab/lab.ts';
import type { LabState } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { hostRuntimes } from '../../../electron/engine/state/computer/host-runtime.ts';
import { launchBrowser } from '../../fixtures/console/browser.ts';
import { dist, root } from '../../fixtures/built.ts';
import { Company } from '../../fixtures/company-ca.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { expectDrillPassed } from '../../fixtures/measured.ts';
import { until } from '../../fixtures/until.ts';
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
])('the command line on $name', ({ open, way }) => {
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

  /** A folder that is removed with the computer. */
  const own = (name = '') => join(computer.home, '.ssh/my files', name);
  const typed = (name: string) => computer.pathOf(own(name));

  async function roles() {
    const [{ leader, nodes }] = JSON.parse(await synod('--json status')).clusters as [ClusterView];
    const { leads = [], follows = [] } = Object.groupBy(nodes, ({ nodeId }) =>
      nodeId === leader?.nodeId ? 'leads' : 'follows',
    );
    return { leader: leads[0]?.name, follower: follows[0]?.name };
  }

  it('refuses `demo` and `lab up`, which need Linux, and names an alternative', async () => {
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

  it('downloads the runtime for the hosts, and creates a cluster under an intermediate CA', async () => {
    new Company(own()).make('root').make('corp', { by: 'root' });
    await synod('ca import corp', ...['corp.pem', 'corp.key', 'root.pem'].map(typed));
    const [peer, client] = await freePorts(2);
    const ports = `--peer-port ${peer} --client-port ${client}`;
    await synod(`cluster create orders --hosts host-1,host-2,host-3 ${ports} --ca corp --yes`);
    const { name, version } = hostRuntimes.x64;
    expect(existsSync(join(computer.cacheDir, `runtimes/${name}-${version}/bin/node`))).toBe(true);
  });

  it('moves the leader, and runs a drill', async () => {
    const { follower } = await roles();
    await synod(`failover ${follower}`);
    expect((await roles()).leader).toBe(follower);
    const { stdout } = await attempt('--json', 'drill', 'run', 'leader-alone', '--yes');
    expectDrillPassed(JSON.parse(stdout).report);
  });

  it('backs up a cluster, and restores a deleted key from that backup', async () => {
    const file = typed('a backup');
    await synod('kv put greeting hello');
    await synod('cluster backup orders --to', file);
    await synod('kv del greeting --yes');
    await synod('cluster restore --into orders --confirm orders --yes', file);
    expect(await synod('kv get greeting')).toBe('hello');
  });

  it('applies a cluster file with local paths, and the nodes send alerts to its webhook', async () => {
    const called: unknown[] = [];
    const receiver = createServer((request, response) => response.end(() => called.push(request.url)));
    await once(receiver.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void receiver.close());
    const origin = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
    writeFileSync(own('chat url'), `${origin}/token\r\n`);
    const entries = parse(await synod('cluster file orders'));
    entries.hosts[0].key = ['..', 'key'].join(computer.separator);
    entries['client-cas'] = [['~', '.ssh', 'my files', 'root.pem'].join(computer.separator)];
    entries.alerts = { receivers: [{ webhook: `${origin}/...`, 'secret-file': typed('chat url') }] };
    writeFileSync(own('orders.yaml'), stringify(entries).replaceAll('\n', '\r\n'));
    await synod('cluster apply --yes --file', typed('orders.yaml'));
    expect(parse(await synod('cluster file orders')).hosts[0].key).toBe('~/.ssh/key');
    await synod('alert test orders');
    expect(called).toContain('/token');
  });

  it('reads an encrypted scheduled backup from a host and from a folder of this computer', async () => {
    const identity = await generateX25519Identity();
    writeFileSync(own('age key'), identity);
    await synod('backup configure orders --encrypt-to', await identityToRecipient(identity));
    await synod('backup test orders');
    const newest = async (...words: string[]): Promise<string> =>
      JSON.parse(await synod('--json backup list', ...words)).backups[0].path;
    const onHost = await newest('orders');
    await synod('backup verify', onHost, '--identity', typed('age key'));
    cpSync(dirname(onHost.replace(/^[^:]+:/, '')), own('store'), { recursive: true });
    expect(await newest('--from', typed('store'))).toContain(basename(onHost));
    await synod('backup save', typed(`store/${basename(onHost)}`), '--to', typed('saved'));
    await synod('backup verify', typed('saved'), '--identity', typed('age key'));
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
