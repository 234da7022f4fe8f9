/**
 * The runbook for a reinstalled host, and the advice for a changed account, on hosts with their own users, systemd and
 * host keys. Commands that a message names are taken from that message.
 * The branches that need no real host are in test/system/simulation/core/stories/reinstalled.ts.
 */
import { copyFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { dist } from '../../fixtures/built.ts';
import { makeStateDir } from '../../fixtures/engine/engine-under-test.ts';
import { copyWithSmallRuntime } from '../../fixtures/light.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import { sectionsOf } from '../../fixtures/runbooks/page.ts';
import { until } from '../../fixtures/until.ts';
import { run } from '../../lab/command.ts';
import type { LabHost } from '../../lab/host.ts';
import { NODE_ON_HOSTS } from '../../lab/host-files.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

const obstacle = labObstacle();
const ROOT_COMMAND = /`([^`]+)` as root/;

/** Ends a user's processes inside a lab host. */
const logOut = (user: string) =>
  `loginctl disable-linger ${user}; loginctl terminate-user ${user}; while pkill -KILL -u ${user}; do sleep 0.1; done`;

const NEW_IDENTITY = `rm /etc/ssh/ssh_host_ed25519_key*; ssh-keygen -q -N '' -t ed25519 -f /etc/ssh/ssh_host_ed25519_key
umount /etc/machine-id 2>/dev/null; tr -d - < /proc/sys/kernel/random/uuid > /etc/machine-id; systemctl restart ssh`;

/** Another account takes the ID of the user `synod`. `kept`: /var/lib is on a disk of its own. */
const withoutSystem = (kept: boolean) => `cd /etc/systemd/system
systemctl stop 'synod*'; rm -f synod* */synod*; systemctl daemon-reload; ${logOut('ops')}; pkill -KILL -f '^[^ ]*node /opt/synod'
rm -rf /opt/synod /etc/synod /run/synod* ${kept ? '' : '/var/lib/synod'}
id=$(id -u synod); userdel synod; useradd --system --uid $id other$id; ${NEW_IDENTITY}`;

describe.skipIf(obstacle !== null)(`CLI advice repairs a cluster (skipped: ${obstacle})`, { timeout: 400_000 }, () => {
  const dir = makeStateDir();
  const key = join(dir, 'key');
  const written: string[] = [];
  let lab: Lab;
  let program: Synod;
  let access: string[];

  beforeAll(async () => {
    lab = await startLab({ hosts: 3 });
    program = new Synod(copyWithSmallRuntime(dist, join(dir, 'dist')), dir);
    writeFileSync(join(dir, 'dist/runtime/bin/node'), `#!/bin/sh\nexec ${NODE_ON_HOSTS} "$@"\n`);
    copyFileSync(lab.keyPath, key);
    for (const { number, address, fingerprints } of lab.hosts)
      await synod(`host add db${number} --address ${address} --user ops --key ${key} --fingerprint ${fingerprints[0]}`);
  }, 15 * 60_000);
  afterAll(async () => {
    program.close();
    await lab.down();
    rmSync(dir, { recursive: true, force: true });
  });

  async function synod(line: string, exitCode = 0): Promise<string> {
    const ran = await program.callQuickly(line.split(' '));
    expect(ran.exitCode, `${line}\n${ran.stdout}${ran.stderr}`).toBe(exitCode);
    return `${ran.stdout}${ran.stderr}`;
  }

  const etcdctl = (...words: string[]) =>
    until(`etcdctl ${words.join(' ')}`, () => run(['etcdctl', ...access, ...words]));
  const named = (said: string, command: RegExp) => command.exec(said)?.[1] ?? expect.fail(`no command in: ${said}`);

  async function create(options: string): Promise<void> {
    await synod(`cluster create orders --hosts db1,db2,db3 ${options}`);
    const { endpoints, tls } = JSON.parse(await synod('--json cluster access orders'));
    access = [`--endpoints=${endpoints.join()}`, `--cacert=${tls.ca}`, `--cert=${tls.cert}`, `--key=${tls.key}`];
    written.length = 0;
    await expectAllKeys();
  }

  /** Each call adds a key, with the files that the client had at first. */
  async function expectAllKeys(): Promise<void> {
    written.push(`key-${written.length}`);
    await etcdctl('put', written.at(-1) ?? '', 'kept');
    expect((await etcdctl('get', 'key-', '--prefix', '--keys-only')).split(/\s+/).filter(Boolean)).toEqual(written);
  }

  /** `host`: the one that db1 stands for. */
  async function follow(heading: string, host = lab.host(1)): Promise<string> {
    const { commands = [] } = sectionsOf('host-reinstalled').find((one) => one.heading === heading) ?? {};
    expect(commands).not.toEqual([]);
    const fingerprint = (await host.root('ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub')).split(' ')[1] ?? '';
    let said = '';
    for (const { line, exitCode } of commands) {
      const typed = line.replace(/ +#.*/, '').replace('db1', `db${host.number}`).replace('FINGERPRINT', fingerprint);
      const [name, ...words] = typed.split(' ');
      said += await (name === 'synod'
        ? synod(words.join(' '), exitCode)
        : etcdctl(...words.map((word) => word.replaceAll('"', ''))));
    }
    return said;
  }

  async function reinstall(hosts: readonly LabHost[], lines: string): Promise<void> {
    await Promise.all(hosts.map((host) => host.root(lines)));
    for (const host of hosts) {
      const said = await follow('Symptoms', host);
      expect(said).toContain('synod runbook host-reinstalled');
      await run(['sh', '-c', named(said, /\((ssh-keygen -R [^)]+)\)/)]);
      await follow('Trust the new host key', host);
    }
  }

  async function expectWhole(): Promise<void> {
    expect(await follow('Verify the result')).toContain(written.at(-1));
    await expectAllKeys();
    await until('all nodes', async () => /3 of 3 nodes/.test(await synod('cluster status orders')), 60_000);
  }

  describe('that is installed system-wide', () => {
    beforeAll(() => create('--place system --data-dir db1=/srv/data --data-dir db2=/srv/data'), 400_000);
    afterAll(() => synod('cluster destroy orders --confirm orders'), 400_000);
    const reinstallOthers = async () => {
      await reinstall([lab.host(2)], withoutSystem(false));
      await reinstall([lab.host(3)], withoutSystem(true));
    };

    it('after all hosts are reinstalled, one of them with its data in /var/lib', async () => {
      await reinstall([lab.host(1)], withoutSystem(false));
      expect(await synod('cluster status orders')).toContain('synod cluster apply orders');
      await reinstallOthers();
      await follow('Reinstall the nodes');
      await expectWhole();
    });

    it('after all hosts are reinstalled, and one has lost its data', async () => {
      await reinstall([lab.host(1)], withoutSystem(false));
      await reinstallOthers();
      await lab.host(2).root('rm -r /srv/data/synod');
      expect(await synod('cluster apply orders --yes', 3)).toContain('synod cluster recover orders');
      expect(await synod('cluster recover orders', 2)).toContain('Not read yet');
      expect((await lab.host(1).tryRoot('test -e /opt/synod')).exitCode).toBe(1);
      await follow('If too few nodes have their data');
      await expectWhole();
    });
  });

  describe('that is installed in home directories', () => {
    beforeAll(async () => {
      await lab.host(1).root('chmod 1777 /srv/data');
      await create('--data-dir db1=/srv/data');
    }, 400_000);

    it('after a host is reinstalled with another account', async () => {
      const account = `useradd -m -s /bin/bash admin; cp -r /home/ops/.ssh /home/admin; chown -R admin: /home/admin; userdel -r ops`;
      // The key is trusted, and then the login fails.
      await expect(reinstall([lab.host(1)], `${logOut('ops')}; ${account}; ${NEW_IDENTITY}`)).rejects.toThrow(
        'synod host change db1 --user USER',
      );
      await synod('host change db1 --user admin --yes');
      await lab.host(1).root(named(await synod('cluster apply orders --yes', 3), ROOT_COMMAND));
      await follow('Reinstall the nodes');
      await expectWhole();
    });

    it('after a host is reinstalled with /home kept', async () => {
      await reinstall([lab.host(2)], `${logOut('ops')}; ${NEW_IDENTITY}`);
      await lab.host(2).root('loginctl enable-linger ops');
      await expectWhole();
    });

    it('after an account is renamed with its home directory', async () => {
      await lab.host(2).root(`${logOut('ops')}; usermod -l renamed -d /home/renamed -m ops`);
      expect(await synod('cluster status orders')).toContain('synod host change db2 --user USER');
      await synod('host change db2 --user renamed --yes');
      await expectWhole();
    });

    it('after an account is replaced by another', async () => {
      await lab.host(2).root(`${logOut('renamed')}; userdel renamed`);
      await lab.host(2).root(named(await synod('host change db2 --user deploy --yes', 1), ROOT_COMMAND));
      await synod('host change db2 --user deploy --yes');
      await expectWhole();
    });

    it('after a home directory is moved', async () => {
      await lab.host(3).root(`${logOut('ops')}; usermod -d /srv/ops -m ops; loginctl enable-linger ops`);
      expect(await synod('cluster status orders')).toContain('synod cluster apply orders');
      expect(await synod('node start node-3', 1)).toContain('synod cluster apply orders');
      await synod('cluster apply orders --yes');
      await expectWhole();
    });

    it('after the SSH key file is moved', async () => {
      renameSync(key, `${key}.moved`);
      const said = await synod('cluster status orders');
      for (const { number } of lab.hosts) {
        expect(said).toContain(`synod host change db${number} --key FILE`);
        await synod(`host change db${number} --key ${key}.moved --yes`);
      }
      await expectWhole();
    });
  });
});
