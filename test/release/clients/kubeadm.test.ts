/**
 * kubeadm's checks accept a node as an external etcd. Both run in their own network namespace, and kubeadm finds no
 * other program, so it cannot change anything.
 */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { issueCertificate, operatorLeafRequest } from '../../../electron/engine/state/certificates/certificates.ts';
import { createTestCluster } from '../../fixtures/test-cluster.ts';
import { condaFolder } from '../../run/setup/places.ts';
import { documented, skipWithout, WAIT_MS } from './client-site.ts';

const run = promisify(execFile);

/** Follows the documented lines. The machine is no Kubernetes host, so failed checks are warnings. */
const restOfConfig = (dir: string) => `
kubernetesVersion: v1.34.0
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 192.0.2.1}
nodeRegistration: {name: localhost, criSocket: "unix://${dir}/absent.sock", ignorePreflightErrors: [all]}
`;

test('kubeadm init phase preflight finds nothing wrong with the external etcd', {
  timeout: WAIT_MS,
}, async (context) => {
  skipWithout('kubeadm', context);
  const canIsolate = await run('unshare', ['-rn', 'ip', 'link']).catch(() => null);
  context.skip(canIsolate === null, 'this user cannot make a network namespace');
  const cluster = await createTestCluster(1);
  context.onTestFinished(() => cluster.close());
  const [dir, node] = [cluster.root, cluster.node(1)];
  node.startsWith = ['unshare', '-rn', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];
  await cluster.begin(WAIT_MS);
  const { certificate, key } = await issueCertificate(cluster.authority, operatorLeafRequest(), Date.now());
  const files = { 'ca.pem': cluster.authority.certificate, 'client.pem': certificate, 'client.key': key };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
  const endpoint = `127.0.0.1:${node.member.clientPort}`;
  const lines = documented('kubeadm', [endpoint, endpoint, endpoint]).replaceAll('/etc/kubernetes/pki/synod', dir);
  const preflight = async (config: string) => {
    writeFileSync(join(dir, 'kubeadm.yaml'), config + restOfConfig(dir));
    const enter = ['--target', String(node.pid), '--user', '--net', '--preserve-credentials'];
    const env = ['env', '-i', `PATH=${dir}`, `HOME=${dir}`, `KUBEADM_INIT_DRYRUN_DIR=${dir}`];
    const kubeadm = [join(condaFolder, 'bin/kubeadm'), 'init', 'phase', 'preflight', '--dry-run', '-v=1'];
    const { stdout, stderr } = await run('nsenter', [...enter, ...env, ...kubeadm, `--config=${dir}/kubeadm.yaml`]);
    return stdout + stderr;
  };

  const output = await preflight(lines);
  expect(output).toContain('validating the external etcd version');
  expect(output).not.toContain('WARNING ExternalEtcd');
  // This shows that the words above are those of a failed check.
  expect(await preflight(lines.replace('ca.pem', 'absent.pem'))).toContain('WARNING ExternalEtcdVersion');
});
