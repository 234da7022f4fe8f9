/** Two nodes with different uids archive to the kernel's NFS server, which squashes root. Each has a mount of its own. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { serializeDuties } from '../../../cluster-node/shared/contract/services/duties.ts';
import { copyPatchedRuntime } from '../../../electron/build/patched-runtime.ts';
import { nodeBundle, hostRuntime } from '../../fixtures/built.ts';
import { createTestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';
import { GUEST_MS } from './machine.ts';
import { serverOfFile } from './server.ts';

const server = serverOfFile();
const MOUNT = 'mount -t nfs4 -o nosharecache 127.0.0.1:/ /mnt';

it('an archive on NFS that two nodes with different uids have written passes verification', async () => {
  const cluster = await createTestCluster(2, {
    backupEveryMs: 7 * 86_400_000,
    recordChanges: true,
    heartbeatMs: 2000,
    electionTimeoutMs: 30_000,
  });
  onTestFinished(() => cluster.close());
  const { root, nodes } = cluster;
  const duties = { revision: 1, backups: { store: { kind: 'folder' as const, path: '/mnt/orders' } } };
  for (const { dir } of nodes) {
    writeFileSync(join(dir, 'duties.json'), serializeDuties({ duties, secrets: {} }));
    mkdirSync(join(dir, 'run'), 0o700);
  }
  copyPatchedRuntime(hostRuntime, join(root, 'node'), process.arch);
  copyFileSync(nodeBundle, join(root, 'node.cjs'));
  await server.copyIn(root);
  await server.sh(`chmod 755 ${root}; groupadd --gid 4000 backups; usermod -aG backups ops
    mkdir /srv/export; install -d -g 4000 -m 2770 /srv/export/orders
    echo '/srv/export 127.0.0.1(rw,root_squash,fsid=0,no_subtree_check)' >/etc/exports
    # Otherwise the first writes stall for the server's grace period.
    printf '[nfsd]\\ngrace-time=10\\n' >/etc/nfs.conf
    systemctl start nfs-server`);
  for (const {
    dir,
    configPath,
    member: { name, clientPort },
  } of nodes) {
    await server.sh(`useradd -G backups ${name}; chown -R ${name}: ${dir}
      systemd-run --unit ${name} unshare --mount sh -c \\
        '${MOUNT} && exec setpriv --reuid ${name} --regid ${name} --init-groups ${root}/node ${root}/node.cjs run --config ${configPath}'`);
    await server.expose(join(dir, 'run/admin.sock'));
    await server.expose(clientPort);
  }

  // Each node leads once while the log is archived, and sends one backup.
  let revision = 0;
  for (const node of nodes) {
    await until(
      `${node.member.name} to lead`,
      async () => {
        const leader = await cluster.leader();
        if (leader !== node)
          await leader.admin('transferLeadership', { target: node.member.memberSlot, timeoutMs: 4000 });
        return leader === node;
      },
      GUEST_MS,
    );
    const tested = await until(
      'a backup',
      async () => {
        const answer = await node.admin('testBackup', { testId: 'nfs', timeoutMs: 2000 });
        return answer.state !== 'running' && answer;
      },
      GUEST_MS,
    );
    expect(tested).toMatchObject({ state: 'taken', verifiedBy: expect.any(String) });
    const client = cluster.client(node);
    revision = await until(
      'a put',
      () => client.put(node.member.name, 'led', 60_000).then(async () => (await node.sample()).revision),
      GUEST_MS,
    );
    client.close();
    const isVerified = async () => {
      const { reading, problem } = (await node.sample()).backups?.verification ?? {};
      if (problem) throw new Error(problem.text);
      return reading?.isSecondHost && reading.chain.end.revision >= revision;
    };
    await until('the verification', isVerified, GUEST_MS);
  }

  const journal = await server.sh('journalctl -o cat -u node-1 -u node-2');
  await server.sh(`systemctl stop node-1 node-2; rm -r ${root}; ${MOUNT}`);
  await expect(server.sh('ls /mnt/orders')).rejects.toThrow('Permission denied');
  const files = await server.sh("find /srv/export -type f ! -name '*.part' -printf '%m %u:%g\\n' | sort -u");
  expect(files.trim().split('\n'), journal).toEqual(['640 node-1:backups', '640 node-2:backups']);
  expect(await server.synod('backup verify db:/mnt/orders')).toContain(`revision ${revision}`);
});
