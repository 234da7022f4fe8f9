/** The programs that a comparison runs: this tree first, then etcd, and other builds of Synod. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import * as z from 'zod';
import { nodeBundle, root } from '../../fixtures/built.ts';
import { COMMIT_OF, releasedCommand } from '../../fixtures/released-bundle.ts';
import { LOOPBACK, type TestHost } from '../../fixtures/test-cluster.ts';
import { type BenchCluster, startEtcdCluster, startSynodCluster } from '../node/clusters.ts';
import { peerName } from '../peer-etcd.ts';

const CLUSTER = { hasClientTls: true, hasOwnSessions: true };

export interface Contestant {
  readonly title: string;
  readonly start: () => Promise<BenchCluster>;
}

/** Applies `--alone` and `--beside`. Each cluster has a node on each of the hosts. */
export function contestantsOf(
  { alone, beside = [] }: { readonly alone?: boolean; readonly beside?: readonly string[] },
  hosts: readonly TestHost[] = [LOOPBACK, LOOPBACK, LOOPBACK],
): [Contestant, ...Contestant[]] {
  const packageJson: unknown = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const { version } = z.object({ version: z.string() }).parse(packageJson);
  const etcd = () => ({ title: peerName(), start: () => startEtcdCluster(hosts.length, { ...CLUSTER, hosts }) });
  const others = beside.map((other) => {
    const commit = new Map(Object.entries(COMMIT_OF)).get(other);
    if (commit === undefined) return synodIn(other, basename(resolve(other)), hosts);
    return synodIn(join(releasedCommand(commit), '../../..'), `Synod ${other}`, hosts);
  });
  return [synodIn(root, `Synod ${version}`, hosts), ...(alone ? [] : [etcd()]), ...others];
}

function synodIn(checkout: string, title: string, hosts: readonly TestHost[]): Contestant {
  const bundle = resolve(checkout, relative(root, nodeBundle));
  if (!existsSync(bundle)) throw new Error(`${bundle} is missing. Run "npm run build" in ${checkout}.`);
  return { title, start: () => startSynodCluster(hosts.length, { ...CLUSTER, hosts, isRecording: true, bundle }) };
}
