/** Clients of one real node, each with a certificate of the test's cluster. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { onTestFinished } from 'vitest';
import { issue, userLeaf } from '../../electron/engine/state/certificates/certificates.ts';
import { endpointOf } from '../../electron/engine/state/store/records.ts';
import type { TestCluster, TestNode } from '../fixtures/test-cluster.ts';
import { AnyClient } from './any-call.ts';
import { ETCDCTL } from './real-etcd.ts';

async function tlsOf({ authority }: TestCluster, commonName: string) {
  const { certificate, key } = await issue(authority, userLeaf(commonName), Date.now());
  return { ca: authority.certificate, cert: certificate, key };
}

export async function clientOf(cluster: TestCluster, node: TestNode, commonName = 'operator'): Promise<AnyClient> {
  const client = new AnyClient({ endpoint: endpointOf(node.member), tls: await tlsOf(cluster, commonName) });
  onTestFinished(() => client.close());
  return client;
}

/** The function takes etcdctl's arguments, separated by spaces, and returns its output. */
export async function etcdctlOf(cluster: TestCluster, node: TestNode): Promise<(words: string) => Promise<string>> {
  const { ca, cert, key } = await tlsOf(cluster, 'operator');
  const flags = [`--endpoints=${endpointOf(node.member)}`, '--command-timeout=30s', '--dial-timeout=30s'];
  for (const [name, text] of Object.entries({ cacert: ca, cert, key })) {
    writeFileSync(join(node.dir, name), text);
    flags.push(`--${name}=${join(node.dir, name)}`);
  }
  return async (words) => (await promisify(execFile)(ETCDCTL, [...flags, ...words.split(' ')])).stdout.trim();
}
